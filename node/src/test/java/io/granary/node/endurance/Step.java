package io.granary.node.endurance;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * A change of the state of a node.
 *
 * @param node which node of a cluster it concerns, as any number
 * @param silence how the node falls silent, if the step is a silence
 * @param pauseMs how long after the beginning of this step the next one begins
 */
record Step(Kind kind, int node, Silence silence, int pauseMs) {

    private static final int PAUSE_MS_MAX = 200;
    /** The step after a long silence comes at most so long after the node timeout: before, during or after the election. */
    private static final int ELECTION_MS_MAX = 1500;
    private static final int NODES = 100;

    /** What happens, and how often compared with the others. */
    enum Kind {
        TURN_OFF(3), TURN_ON(4), TURN_OFF_AND_ON(2), REWRITE(5), BGSAVE(4), SAVE(1), FULL_SYNC(3), FOLLOW(3), FLUSHALL(1), LOAD_FUNCTION(2),
        FULL_DISK(2), BROKEN_SYNC(1), SLOW_DISK(2), KILL(3), POWER_LOSS(2), SHUTDOWN(3), FAILOVER(4), MOVE_SLOTS(3),
        MOVE_SLOTS_THERE_AND_BACK(2),
        /** A node is silent for less than the node timeout. */
        SHORT_SILENCE(4),
        /** A primary is silent until a replica has replaced it, and a little longer. */
        LONG_SILENCE(1);

        /** The steps of a node that is alone. */
        static final Set<Kind> OF_ONE_NODE =
                EnumSet.complementOf(EnumSet.of(FAILOVER, MOVE_SLOTS, MOVE_SLOTS_THERE_AND_BACK, SHORT_SILENCE, LONG_SILENCE));

        private final int weight;

        Kind(int weight) {
            this.weight = weight;
        }
    }

    /** A random sequence. Half of the pauses are so short that the steps overlap. */
    static List<Step> sequence(RandomGenerator random, Set<Kind> kinds, int length) {
        List<Kind> choices = new ArrayList<>();
        for (Kind kind : kinds) {
            for (int i = 0; i < kind.weight; i++) {
                choices.add(kind);
            }
        }
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < length; i++) {
            Kind kind = choices.get(random.nextInt(choices.size()));
            int pauseMs = kind == Kind.LONG_SILENCE ? TrialCluster.NODE_TIMEOUT_MS + random.nextInt(ELECTION_MS_MAX)
                    : random.nextBoolean() ? random.nextInt(4) : random.nextInt(PAUSE_MS_MAX + 1);
            steps.add(new Step(kind, random.nextInt(NODES), Silence.values()[random.nextInt(Silence.values().length)], pauseMs));
        }
        return steps;
    }

    @Override
    public String toString() {
        return kind + (kind == Kind.SHORT_SILENCE || kind == Kind.LONG_SILENCE ? " " + silence : "") + " " + node;
    }
}
