package io.granary.node.replication;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.process.StartFailure;
import io.granary.persistence.disk.AtomicFile;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.DiskReason;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Lets a promotion without cluster mode outlast the process. While a primary's configuration still has a {@code replicaof}, a file beside
 * the RDB file names that address, and the next start ignores the directive. A directive with another address is a new decision of the
 * operator, and counts. A node without data files stores no promotion.
 */
public final class StoredPromotion {

    private static final String DIRECTIVE = "replicaof";

    private final Disk disk;
    private final Configuration configuration;
    private final Replication replication;
    private final NodeLog log;
    private final Path file;
    /** It may come from an argument, which CONFIG REWRITE does not change. */
    private final String primaryAtStart;

    public StoredPromotion(Disk disk, Configuration configuration, Replication replication, NodeLog log) {
        this.disk = disk;
        this.configuration = configuration;
        this.replication = replication;
        this.log = log;
        Path rdb = Objects.requireNonNull(configuration.path("dbfilename")).toAbsolutePath();
        file = rdb.resolveSibling(rdb.getFileName() + ".promoted");
        primaryAtStart = configuration.text(DIRECTIVE).raw();
    }

    /** Makes the node a replica as its configuration says, unless it was promoted since. */
    public void followAsConfigured() throws StartFailure {
        String primary = configuration.text(DIRECTIVE).value();
        if (primary.isEmpty()) {
            return;
        }
        try {
            if (configuration.writesDataFiles() && read().contains(primaryAtStart)) {
                log.warning("This node stays a primary although its configuration has 'replicaof " + primary + "', because it was promoted."
                        + " Remove the directive, or send REPLICAOF " + primary + " to replace the data of this node");
                configuration.note(DIRECTIVE, "");
                return;
            }
        } catch (IOException reason) {
            throw new StartFailure(file + " cannot be read: " + DiskReason.of(reason));
        }
        int space = primary.lastIndexOf(' ');
        replication.followAsConfigured(primary.substring(0, space), Integer.parseInt(primary.substring(space + 1)));
    }

    /** Stores each change of the role from now on, before its command replies. Call this when the node has locked its files. */
    public void start() {
        replication.onRoleChange(this::store);
        store();
    }

    /** A full disk must not prevent a failover. After a restart as a replica, {@link LastCopy} still protects the writes. */
    private synchronized void store() {
        List<String> ignored = replication.isReplica() || !configuration.writesDataFiles() ? List.of()
                : Stream.of(primaryAtStart, configuration.savedValue(DIRECTIVE)).filter(each -> !each.isEmpty()).distinct().toList();
        try {
            if (ignored.equals(read())) {
                return;
            }
            if (ignored.isEmpty()) {
                disk.delete(file);
                disk.syncDirectory(Objects.requireNonNull(file.getParent()));
            } else {
                new AtomicFile(disk, file).replace((String.join("\n", ignored) + "\n").getBytes(ISO_8859_1));
            }
        } catch (IOException reason) {
            log.warning("A restart may undo the change of this node's role, because " + file + " cannot be written: "
                    + DiskReason.of(reason));
        }
    }

    private List<String> read() throws IOException {
        return disk.exists(file) ? new String(disk.read(file), ISO_8859_1).lines().toList() : List.of();
    }
}
