package io.granary.tools.following;

import io.granary.slots.tier.EachOldServer;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Applications move from one cluster to another while they write. Meanwhile, slots of the old cluster move, and one of its primaries fails.
 */
@Tag("soak")
class MoveFromClusterTest {

    private static final int WAIT_MS_MAX = 1000;
    private static final int KEYS = 5000;
    private static final int MANY_KEYS = Integer.getInteger("granary.keys", 1_000_000);
    /** The last slots of the first primary. They have the keys of two applications. */
    private static final int SLOTS = 300;
    private static final long PACE_NANOS = 20_000_000;
    private static final int HOME_OF_LINKS = 0;
    private static final int ROUNDS = 3;

    private final long seed = Long.getLong("granary.seed", 1);

    @TempDir
    private Path folder;

    @EachOldServer
    @Tag("seeded")
    void allWritesArriveOnceWhileTheOldClusterMovesSlotsAndFailsOver(OldServer program) throws IOException {
        System.out.println("seed " + seed);
        try (ClusterMove move = new ClusterMove(program, folder, 0)) {
            move.fill(KEYS);
            move.startWriters(seed, PACE_NANOS);
            move.follow();
            move.applications().awaitWrites(100);
            move.moveSlotsOfSource(SLOTS);
            move.applications().awaitWrites(20);
            move.failOverSource();
            move.applications().awaitWrites(100);
            move.takeOver(WAIT_MS_MAX);
        }
    }

    @EachOldServer
    void keysMoveWhileBothSidesFail(OldServer program) throws IOException {
        try (ClusterMove move = new ClusterMove(program, folder, 1)) {
            moveWhileBothSidesFail(move, KEYS, 1);
        }
    }

    @Test
    void keysMoveFromGranaryWhileBothSidesFail() throws IOException {
        try (ClusterMove move = new ClusterMove(folder, 1)) {
            moveWhileBothSidesFail(move, KEYS, 1);
        }
    }

    @EachOldServer
    @Tag("scale")
    void aMillionKeysMoveWhileBothSidesFail(OldServer program) throws IOException {
        try (ClusterMove move = new ClusterMove(program, folder, 1)) {
            moveWhileBothSidesFail(move, MANY_KEYS, ROUNDS);
        }
    }

    @Test
    @Tag("scale")
    void aMillionKeysMoveFromGranaryWhileBothSidesFail() throws IOException {
        try (ClusterMove move = new ClusterMove(folder, 1)) {
            moveWhileBothSidesFail(move, MANY_KEYS, ROUNDS);
        }
    }

    /** In turn, the line is cut, slots move in both clusters, and a primary of each fails. */
    private void moveWhileBothSidesFail(ClusterMove move, int keys, int rounds) throws IOException {
        System.out.println("seed " + seed);
        move.fill(keys);
        move.startWriters(seed, PACE_NANOS);
        move.follow();
        for (int round = 0; round < rounds; round++) {
            move.cutLine();
            move.applications().awaitWrites(100);
            move.mendLine();
            move.applications().awaitWrites(10);
            move.target().moveSlots(1000);
            move.moveSlotsOfSource(SLOTS);
            move.awaitChanges();
            move.target().cluster().failOver(HOME_OF_LINKS);
            TrialNode failed = move.failOverSource();
            move.applications().awaitWrites(20);
            move.awaitChanges();
            move.restart(failed);
        }
        move.takeOver(WAIT_MS_MAX);
    }
}
