package io.granary.tools.following;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.EachOldServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The source can no longer continue its replication log where the cluster is. So the cluster copies it again, under writes. */
@Tag("soak")
class FollowThroughBreaksTest {

    private static final int WAIT_MS_MAX = 1000;
    private static final long PACE_NANOS = 10_000_000;
    /**
     * The snapshot of so many keys is longer than the part that arrives before the break. The part is longer than what the command asks
     * for.
     */
    private static final int KEYS = 20_000;
    private static final int PART_BYTES = 300_000;

    @TempDir
    private Path folder;

    @EachOldServer
    @Tag("seeded")
    void everythingIsEqualAfterBreaksOfTheSnapshotTheLineAndTheSource(OldServer program) throws IOException {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        try (Move move = new Move(program, folder, 0, false, "--repl-backlog-size", Integer.toString(Move.BACKLOG_BYTES))) {
            move.fill(KEYS);
            move.startWriters(seed, PACE_NANOS);

            move.line().failOnceAfter(PART_BYTES);
            move.follow();
            assertThat(move.line().willFail()).isFalse();
            assertThat(move.copies()).isEqualTo(2);

            move.line().cut();
            move.applications().awaitWrites(20);
            move.fillBacklog();
            move.line().heal();
            move.awaitChanges();
            assertThat(move.copies()).isEqualTo(3);

            move.restartOldServer();
            move.allowNewCopy();
            move.applications().awaitWrites(20);
            move.awaitChanges();
            move.takeOver(WAIT_MS_MAX);
        }
    }

    /** The system property {@code granary.seconds} can name another time. */
    @Test
    @Tag("soak")
    void nothingIsMissingAfterTheLineWasDownForTenMinutes() throws IOException, InterruptedException {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        try (Move move = new Move(OldServer.REDIS_7, folder, 0, false)) {
            move.fill(KEYS);
            move.startWriters(seed, 5 * PACE_NANOS);
            move.follow();

            move.line().cut();
            TimeUnit.SECONDS.sleep(Integer.getInteger("granary.seconds", 600));
            move.line().heal();

            move.applications().awaitWrites(20);
            move.awaitChanges();
            move.takeOver(WAIT_MS_MAX);
        }
    }
}
