package io.granary.tools.sites.plays;

import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * One step of a random play.
 *
 * @param faults they strike one after the other, while the action runs
 * @param moment chooses when each fault strikes, and the node or slot of the action
 * @param lasting whether the damage stays for the next steps
 */
record Step(Action action, List<Fault> faults, int moment, int thenMs, boolean lasting) {

    private static final int FAULTS_MAX = 3;
    private static final int MOMENTS = 1000;
    private static final int THEN_MS_MAX = 2500;
    private static final List<Action> MIX = List.of(Action.NONE, Action.NONE, Action.NONE, Action.SWITCH, Action.SWITCH, Action.BLACKOUT,
            Action.SPLIT, Action.REJOIN, Action.SETTLE, Action.SHARE, Action.CALM, Action.LONG_CUT, Action.LEAVE, Action.SETBACK);

    enum Action {
        NONE,
        /** {@code take-over}. */
        SWITCH,
        /** The active site loses its power, and the other one takes over. */
        BLACKOUT,
        /** The line is cut, and the other site takes over. The old one goes on writing. */
        SPLIT,
        /** {@code rejoin}, if a site needs it. */
        REJOIN,
        /** All damage is repaired, and the standby catches up. */
        SETTLE,
        /** The active site gets a user, a function and an index. */
        SHARE,
        /** The line is cut for longer than a lifetime. Then the standby restarts from a snapshot, or moves a slot. */
        LONG_CUT,
        /** The active site saves, goes on writing, and loses its power. Without a quorum, it returns to an older state. */
        SETBACK,
        /** A node leaves its site with {@code del-node}. */
        LEAVE,
        /** The promises that hold only without faults. */
        CALM
    }

    static Step random(RandomGenerator random) {
        Action action = MIX.get(random.nextInt(MIX.size()));
        int faults = switch (action) {
            case SETTLE, CALM -> 0;
            case NONE -> random.nextInt(1, FAULTS_MAX + 1);
            default -> random.nextInt(FAULTS_MAX);
        };
        return new Step(action, Stream.generate(() -> Fault.random(random)).limit(faults).toList(), random.nextInt(MOMENTS),
                random.nextInt(1 + (THEN_MS_MAX >> (2 * random.nextInt(3)))), random.nextInt(3) == 0);
    }

    @Override
    public String toString() {
        return action + " " + faults + " at " + moment + ", then " + thenMs + " ms" + (lasting ? ", lasting" : "");
    }
}
