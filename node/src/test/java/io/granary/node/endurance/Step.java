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
 * @param pauseMs how long after the beginning of this step the next one begins; after a long silence, in addition to the node timeout
 * @param slot {@link #ANY_SLOT}, or in a simulation one of the slots that clients use, as any number. The node is then one of its shard
 * @param moment for which of the {@link Moments} of a simulation the step waits
 * @param promotes whether an operator orders a failover in the same shard soon. A replica shows what it has missed only as a primary
 */
record Step(Kind kind, int node, Silence silence, int pauseMs, int slot, Moment moment, boolean promotes) {

    static final int ANY_SLOT = -1;

    private static final int PAUSE_MS_MAX = 200;
    /** The step after a long silence comes at most so long after the node timeout: before, during or after the election. */
    private static final int ELECTION_MS_MAX = 1500;
    private static final int NODES = 100;
    /** Factors for the pauses. If steps come fast, they meet each other. If they come slowly, each one gets further. */
    private static final List<Integer> STRETCHES = List.of(1, 3, 8);
    private static final double SHARE_WITH_ANY_SLOT = 0.25;
    private static final double WAITING_SHARE_OF_SUDDEN = 0.75;
    private static final double WAITING_SHARE_OF_OTHERS = 0.2;
    private static final double SHARE_OF_KILLS_IN_FULL_SYNC = 0.2;
    private static final double PROMOTING_SHARE_OF_FAULTS = 0.25;
    private static final double SHARE_OF_KINDS = 0.6;
    private static final List<Integer> CHANGES_OF_VOTERS = List.of(0, 2, 6);

    /** What happens, and how often compared with the others. */
    enum Kind {
        TURN_OFF(3), TURN_ON(4), TURN_OFF_AND_ON(2), REWRITE(5), BGSAVE(4), SAVE(1), FULL_SYNC(3), FOLLOW(3), FLUSHALL(1), LOAD_FUNCTION(2),
        FULL_DISK(2), BROKEN_SYNC(1), SLOW_DISK(2), KILL(3), POWER_LOSS(2), SHUTDOWN(3), FAILOVER(4), MOVE_SLOTS(3),
        MOVE_SLOTS_THERE_AND_BACK(2),
        /** A node is silent for less than the node timeout. */
        SHORT_SILENCE(4),
        /** A primary is silent until a replica has replaced it, and a little longer. */
        LONG_SILENCE(1),
        RESET(2), SLOW_LINK(2), SLOW_THREADS(2), NO_NEW_CONNECTIONS(2),
        /** A node loses packets, so that its connections overtake each other. */
        LOSSY_LINK(3),
        /** A firewall rejects the connections between a running node and some others, or all. */
        REJECTION(3),
        /** All nodes lose their power at once. */
        BLACKOUT(1),
        /** The network divides the nodes into two groups. */
        SPLIT(2),
        /** A primary and a replica of another shard are cut off together. */
        LOST_MACHINE(2),
        /** A replica falls behind, and then its primary fails. */
        LAG(3),
        /** A primary falls silent, and an operator does not wait for the node timeout. */
        FORCED_FAILOVER(3),
        /** A disk finishes no sync, and perhaps no write, often for longer than the node timeout. */
        HANGING_DISK(2),
        JOIN(2), LEAVE(1),
        /** A node loses all files but nodes.conf. */
        LOST_DATA(2),
        /** The folder of a node is copied, and set back to the copy after some other steps. */
        OLDER_FOLDER(3),
        /** A node loses all files, and an operator adds it as a new node. */
        LOST_DISK(1),
        /** An operator asks for other voters. */
        VOTERS(1);

        /** The steps of a node that is alone. */
        static final Set<Kind> OF_ONE_NODE = EnumSet.range(TURN_OFF, SHUTDOWN);

        /** The faults whose effect depends most on their moment. */
        private static final Set<Kind> SUDDEN = EnumSet.of(KILL, POWER_LOSS, BLACKOUT, SHORT_SILENCE, RESET);

        private static final Set<Kind> OF_OPERATORS =
                EnumSet.of(REWRITE, BGSAVE, FAILOVER, MOVE_SLOTS, MOVE_SLOTS_THERE_AND_BACK, JOIN, LEAVE, VOTERS);

        private final int weight;

        Kind(int weight) {
            this.weight = weight;
        }

        boolean isFault() {
            return !OF_OPERATORS.contains(this);
        }

        private boolean hasSilence() {
            return this == SHORT_SILENCE || this == LONG_SILENCE || this == LAG || this == FORCED_FAILOVER;
        }
    }

    /** When a step begins. */
    enum Moment {
        NOW(""), RARE(" in a rare moment"), FULL_SYNC(" in the next full sync");

        private final String text;

        Moment(String text) {
            this.text = text;
        }

        static Moment random(Kind kind, RandomGenerator random) {
            if ((kind == Kind.KILL || kind == Kind.POWER_LOSS) && random.nextDouble() < SHARE_OF_KILLS_IN_FULL_SYNC) {
                return FULL_SYNC;
            }
            return random.nextDouble() < (Kind.SUDDEN.contains(kind) ? WAITING_SHARE_OF_SUDDEN : WAITING_SHARE_OF_OTHERS) ? RARE : NOW;
        }
    }

    /** A step that begins at once, at the node with this index. */
    static Step at(Kind kind, int node) {
        return new Step(kind, node, Silence.PAUSE, 0, ANY_SLOT, Moment.NOW, false);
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
            int pauseMs = kind == Kind.LONG_SILENCE ? random.nextInt(ELECTION_MS_MAX)
                    : random.nextBoolean() ? random.nextInt(4) : random.nextInt(PAUSE_MS_MAX + 1);
            int node = random.nextInt(NODES);
            Silence silence = Silence.values()[random.nextInt(Silence.values().length)];
            steps.add(new Step(kind, node, silence, pauseMs, ANY_SLOT, Moment.NOW, false));
        }
        return steps;
    }

    /**
     * A random sequence for a simulated cluster. It has only some of the kinds, so that these meet each other more often. For the same
     * reason, every second sequence has only one slot.
     */
    static List<Step> simulatedSequence(RandomGenerator random, Set<Kind> kinds, int length) {
        Set<Kind> some = EnumSet.noneOf(Kind.class);
        while (some.size() < 2) {
            kinds.stream().filter(_ -> random.nextDouble() < SHARE_OF_KINDS).forEach(some::add);
        }
        int stretch = STRETCHES.get(random.nextInt(STRETCHES.size()));
        int slots = random.nextBoolean() ? 1 : NODES;
        int firstSlot = random.nextInt(NODES);
        return sequence(random, some, length).stream().map(step -> new Step(step.kind, step.node, step.silence,
                step.kind == Kind.LONG_SILENCE ? step.pauseMs : stretch * step.pauseMs,
                random.nextDouble() < SHARE_WITH_ANY_SLOT ? ANY_SLOT : firstSlot + random.nextInt(slots),
                Moment.random(step.kind, random),
                step.kind.isFault() && random.nextDouble() < PROMOTING_SHARE_OF_FAULTS)).toList();
    }

    /** Puts changes of the voters between the steps of most sequences. */
    static List<Step> withChangesOfVoters(List<Step> steps, RandomGenerator random) {
        List<Step> all = new ArrayList<>(steps);
        for (Step change : sequence(random, Set.of(Kind.VOTERS), CHANGES_OF_VOTERS.get(random.nextInt(CHANGES_OF_VOTERS.size())))) {
            all.add(random.nextInt(all.size()), change);
        }
        return all;
    }

    @Override
    public String toString() {
        return kind + (kind.hasSilence() ? " " + silence : "") + " " + node
                + (slot == ANY_SLOT ? "" : " of shard " + slot) + moment.text + (promotes ? ", then a failover" : "");
    }
}
