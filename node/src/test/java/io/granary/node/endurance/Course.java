package io.granary.node.endurance;

import java.util.EnumSet;
import java.util.Set;

/** What may happen to a cluster during a story. */
public enum Course {

    /** All faults. The nodes always have an append-only file, and find all writes in it. */
    WITH_FILES(EnumSet.of(Step.Kind.REWRITE, Step.Kind.BGSAVE, Step.Kind.FULL_DISK, Step.Kind.SLOW_DISK, Step.Kind.KILL,
            Step.Kind.POWER_LOSS, Step.Kind.FAILOVER, Step.Kind.MOVE_SLOTS, Step.Kind.MOVE_SLOTS_THERE_AND_BACK, Step.Kind.SHORT_SILENCE,
            Step.Kind.LONG_SILENCE)),

    /** The same, and one replica runs the last release. */
    WITH_LAST_RELEASE(WITH_FILES.steps),

    /**
     * The nodes may turn their append-only files off. Then only their memory has all writes, and no node is killed before the cluster is
     * whole again.
     */
    WITHOUT_FILES(EnumSet.of(Step.Kind.TURN_OFF, Step.Kind.TURN_ON, Step.Kind.REWRITE, Step.Kind.BGSAVE, Step.Kind.SLOW_DISK,
            Step.Kind.KILL, Step.Kind.FAILOVER, Step.Kind.MOVE_SLOTS, Step.Kind.MOVE_SLOTS_THERE_AND_BACK, Step.Kind.SHORT_SILENCE,
            Step.Kind.LONG_SILENCE)),

    /** What operators do while all is well. Some clients notice nothing. */
    PLANNED(EnumSet.of(Step.Kind.REWRITE, Step.Kind.BGSAVE, Step.Kind.FAILOVER, Step.Kind.MOVE_SLOTS,
            Step.Kind.MOVE_SLOTS_THERE_AND_BACK));

    private final Set<Step.Kind> steps;

    Course(Set<Step.Kind> steps) {
        this.steps = steps;
    }

    Set<Step.Kind> steps() {
        return steps;
    }

    /** A simulation has further faults. */
    Set<Step.Kind> simulatedSteps() {
        Set<Step.Kind> all = EnumSet.copyOf(steps);
        if (this != PLANNED) {
            all.addAll(EnumSet.of(Step.Kind.RESET, Step.Kind.SLOW_LINK, Step.Kind.SLOW_THREADS, Step.Kind.NO_NEW_CONNECTIONS));
        }
        if (steps.contains(Step.Kind.POWER_LOSS)) {
            all.add(Step.Kind.BLACKOUT);
        }
        return all;
    }
}
