package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Simulated;
import io.granary.tools.granary.Run;
import java.util.Base64;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;

/** Following, a standby and a backup keep each node within its {@code memory-limit}, and lose no key. */
@Tag("system")
class TightSitesTest extends TwoSites {

    private static final long MB = 1 << 20;
    private static final int PAGE_BYTES = 16_000;
    private static final long LIMIT_BYTES = 8 * MB;

    private final SplittableRandom random = new SplittableRandom(1);

    private void start() {
        start(new Shape(1, 0), new Shape(1, 0), "--save", "", "--repl-backlog-size", "64kb", "--rdbcompression", "no");
    }

    private static void limit(Site site, long bytes) {
        assertThat(site.ask("CONFIG", "SET", "memory-limit", bytes)).isEqualTo("OK");
    }

    /** Gives the same keys new values, which the line to a standby cannot compress. */
    private void write(int mb) {
        byte[] noise = new byte[PAGE_BYTES / 4 * 3];
        for (int i = 0; i < mb * MB / PAGE_BYTES; i++) {
            random.nextBytes(noise);
            assertThat(eu.ask("SET", "{page}" + i, Base64.getEncoder().encodeToString(noise))).isEqualTo("OK");
        }
    }

    private void awaitEqualKeys() {
        soon(() -> assertThat(us.ask("DBSIZE")).isEqualTo(eu.ask("DBSIZE")));
        soon(() -> assertThat(us.contents()).isEqualTo(eu.contents()));
    }

    /** The changes arrive all at once. */
    private void outgrowTheFollower() {
        long limitBytes = us.sum("memory", "memory_limit_used") + 4 * MB;
        limit(us, limitBytes);
        line.cut();
        write(6);
        line.heal();
        soon(() -> assertThat(us.ask("PROBLEMS")).contains("OOM", "memory-full"));
        assertThat(us.sum("memory", "memory_limit_used")).isLessThan(limitBytes);
        assertThat(us.ask("PROBLEMS")).contains("used memory > 'memory-limit'");

        limit(us, 0);
        awaitEqualKeys();
    }

    @Simulated
    void aFollowerWaitsAtItsLimit() {
        start();
        granary("follow", eu.address(), us.address());
        outgrowTheFollower();
    }

    /** It may exceed its {@code maxmemory}. */
    @Simulated
    void aStandbyWaitsAtItsLimit() {
        start();
        granary("follow", eu.address(), us.address(), "--standby");
        outgrowTheFollower();
    }

    @Simulated
    void theChangesForASlowStandbyWaitOnDisk() {
        start();
        limit(eu, LIMIT_BYTES);
        write(5);
        granary("follow", eu.address(), us.address(), "--standby");
        line.bytesPerSecond(MB);
        write(5);
        assertThat(eu.sum("replication", "spool_disk_bytes")).isPositive();
        assertThat(eu.sum("memory", "memory_limit_used")).isLessThan(LIMIT_BYTES);
        awaitEqualKeys();
        assertThat(eu.sum("stats", "sync_full")).isOne();
    }

    @Simulated
    void aBackupOfAFullNodeHasItsMomentAlthoughAllKeysChange() throws Exception {
        start();
        limit(eu, LIMIT_BYTES);
        write(5);
        Map<String, String> saved = eu.contents();
        String backup = folder.resolve("backup").toString();
        line.bytesPerSecond(MB);
        FutureTask<Run> run = new FutureTask<>(() -> us.granary("backup", eu.address(), backup));
        Thread.startVirtualThread(run);
        soon(() -> assertThat(line.bytesFrom(eu)).isGreaterThan(MB / 8));
        write(5);
        assertThat(eu.sum("replication", "spool_written_bytes")).isPositive();
        assertThat(eu.sum("memory", "memory_limit_used")).isLessThan(LIMIT_BYTES);
        assertThat(run.get().code()).as(run.get().err()).isZero();

        limit(us, LIMIT_BYTES);
        granary("restore", us.address(), backup);
        assertThat(us.contents()).isEqualTo(saved);
    }
}
