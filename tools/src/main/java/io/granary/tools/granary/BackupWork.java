package io.granary.tools.granary;

import io.granary.tools.backup.Backup;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.granary.ProgressLine.Amount;
import io.granary.tools.granary.ProgressLine.Work;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * How much of a backup is done. The length of a snapshot is not known before its end, so the primaries tell how many keys it has so far.
 */
final class BackupWork implements Supplier<Work> {

    private static final long PERIOD_NS = TimeUnit.SECONDS.toNanos(1);

    private final Backup backup;
    private final Survey cluster;
    private final Access access;
    /** The keys in the snapshots by the IDs of their primaries. */
    private final Map<String, Long> keys = new ConcurrentHashMap<>();
    private long askedNs = System.nanoTime();

    BackupWork(Backup backup, Survey cluster, Access access) {
        this.backup = backup;
        this.cluster = cluster;
        this.access = access;
    }

    void finished(NodeReport primary) {
        keys.put(primary.id(), Long.MAX_VALUE);
    }

    @Override
    public synchronized Work get() {
        if (System.nanoTime() - askedNs >= PERIOD_NS) {
            cluster.primaries().forEach(this::ask);
            askedNs = System.nanoTime();
        }
        long all = 0;
        long done = 0;
        for (NodeReport primary : cluster.primaries()) {
            all += primary.keys();
            done += Math.min(primary.keys(), keys.getOrDefault(primary.id(), 0L));
        }
        return new Work(all == 0 ? 0 : (double) done / all, Amount.bytes(backup.bytesReceived()));
    }

    private void ask(NodeReport primary) {
        if (keys.getOrDefault(primary.id(), 0L) == Long.MAX_VALUE) {
            return;
        }
        try (Connection connection = Connection.open(primary.address(), access)) {
            long saved = InfoText.parse(connection.text("INFO", "persistence")).number("current_save_keys_processed");
            keys.computeIfPresent(primary.id(), (_, before) -> Math.max(before, saved));
            keys.putIfAbsent(primary.id(), Math.max(0, saved));
        } catch (IOException _) {
            // the backup itself tells what is wrong with the node
        }
    }
}
