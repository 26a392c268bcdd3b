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
 * @param events 0, or in a simulation the number of log lines for which the step waits. It then concerns the node of the last line. So it
 *     hits a node in the middle of a change, in a moment that chance alone would hardly find
 */
record Step(Kind kind, int node, Silence silence, int pauseMs, int events) {

    private static final int PAUSE_MS_MAX = 200;
    /** The step after a long silence comes at most so long after the node timeout: before, during or after the election. */
    private static final int ELECTION_MS_MAX = 1500;
    private static final int NODES = 100;
    /** About as many lines as a slot move or a failover logs. */
    private static final int EVENTS_MAX = 24;
    private static final int STEPS_PER_WAITING_STEP = 3;
    private static final double SHARE_OF_KINDS = 0.6;

    /** What happens, and how often compared with the others. */
    enum Kind {
        TURN_OFF(3), TURN_ON(4), TURN_OFF_AND_ON(2), REWRITE(5), BGSAVE(4), SAVE(1), FULL_SYNC(3), FOLLOW(3), FLUSHALL(1), LOAD_FUNCTION(2),
        FULL_DISK(2), BROKEN_SYNC(1), SLOW_DISK(2), KILL(3), POWER_LOSS(2), SHUTDOWN(3), FAILOVER(4), MOVE_SLOTS(3),
        MOVE_SLOTS_THERE_AND_BACK(2),
        /** A node is silent for less than the node timeout. */
        SHORT_SILENCE(4),
        /** A primary is silent until a replica has replaced it, and a little longer. */
        LONG_SILENCE(1),
        RESET(2), SLOW_LINK(2),
        /** All nodes lose their power at once. */
        BLACKOUT(1);

        /** The steps of a node that is alone. */
        static final Set<Kind> OF_ONE_NODE = EnumSet.range(TURN_OFF, SHUTDOWN);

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
            steps.add(new Step(kind, random.nextInt(NODES), Silence.values()[random.nextInt(Silence.values().length)], pauseMs, 0));
        }
        return steps;
    }

    /** A random sequence for a simulated cluster. It has only some of the kinds, so that these meet each other more often. */
    static List<Step> simulatedSequence(RandomGenerator random, Set<Kind> kinds, int length) {
        Set<Kind> some = EnumSet.noneOf(Kind.class);
        while (some.size() < 2) {
            kinds.stream().filter(_ -> random.nextDouble() < SHARE_OF_KINDS).forEach(some::add);
        }
        return sequence(random, some, length).stream().map(step -> random.nextInt(STEPS_PER_WAITING_STEP) > 0 ? step
                : new Step(step.kind, step.node, step.silence, step.pauseMs, random.nextInt(EVENTS_MAX) + 1)).toList();
    }

    @Override
    public String toString() {
        return kind + (kind == Kind.SHORT_SILENCE || kind == Kind.LONG_SILENCE ? " " + silence : "") + " " + node
                + (events > 0 ? " after " + events + " lines" : "");
    }
}
