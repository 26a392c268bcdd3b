package io.granary.node.endurance;

import static io.granary.node.endurance.Step.Kind.BGSAVE;
import static io.granary.node.endurance.Step.Kind.BLACKOUT;
import static io.granary.node.endurance.Step.Kind.FAILOVER;
import static io.granary.node.endurance.Step.Kind.FORCED_FAILOVER;
import static io.granary.node.endurance.Step.Kind.FULL_DISK;
import static io.granary.node.endurance.Step.Kind.HANGING_DISK;
import static io.granary.node.endurance.Step.Kind.JOIN;
import static io.granary.node.endurance.Step.Kind.KILL;
import static io.granary.node.endurance.Step.Kind.LAG;
import static io.granary.node.endurance.Step.Kind.LEAVE;
import static io.granary.node.endurance.Step.Kind.LONG_SILENCE;
import static io.granary.node.endurance.Step.Kind.LOSSY_LINK;
import static io.granary.node.endurance.Step.Kind.LOST_DATA;
import static io.granary.node.endurance.Step.Kind.LOST_DISK;
import static io.granary.node.endurance.Step.Kind.LOST_MACHINE;
import static io.granary.node.endurance.Step.Kind.MOVE_SLOTS;
import static io.granary.node.endurance.Step.Kind.MOVE_SLOTS_THERE_AND_BACK;
import static io.granary.node.endurance.Step.Kind.NO_NEW_CONNECTIONS;
import static io.granary.node.endurance.Step.Kind.OLDER_FOLDER;
import static io.granary.node.endurance.Step.Kind.POWER_LOSS;
import static io.granary.node.endurance.Step.Kind.REJECTION;
import static io.granary.node.endurance.Step.Kind.RESET;
import static io.granary.node.endurance.Step.Kind.REWRITE;
import static io.granary.node.endurance.Step.Kind.SHORT_SILENCE;
import static io.granary.node.endurance.Step.Kind.SLOW_DISK;
import static io.granary.node.endurance.Step.Kind.SLOW_LINK;
import static io.granary.node.endurance.Step.Kind.SLOW_THREADS;
import static io.granary.node.endurance.Step.Kind.SPLIT;
import static io.granary.node.endurance.Step.Kind.TURN_OFF;
import static io.granary.node.endurance.Step.Kind.TURN_ON;

import io.granary.node.endurance.feature.Safety;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** What may happen to a cluster during a story, and with which settings. docs/operating/consistency.md says what the cluster then keeps. */
public enum Course {

    /** All faults, with a quorum. The nodes always have an append-only file, and find all writes in it. */
    WITH_FILES(REWRITE, BGSAVE, FULL_DISK, SLOW_DISK, KILL, POWER_LOSS, FAILOVER, MOVE_SLOTS, MOVE_SLOTS_THERE_AND_BACK, SHORT_SILENCE,
            LONG_SILENCE),

    /** The same, and one replica runs the last release. */
    WITH_LAST_RELEASE(WITH_FILES),

    /** As {@link #WITH_FILES}, and nodes join, leave, return to older folders, and have disks that hang or are lost. */
    WITH_CHANGING_NODES(WITH_FILES, JOIN, LEAVE, LOST_DATA, OLDER_FOLDER, HANGING_DISK, LOST_DISK),

    /**
     * The nodes may turn their append-only files off. Then only their memory has all writes, and no node is killed before the cluster is
     * whole again.
     */
    WITHOUT_FILES(TURN_OFF, TURN_ON, REWRITE, BGSAVE, SLOW_DISK, KILL, FAILOVER, MOVE_SLOTS, MOVE_SLOTS_THERE_AND_BACK, SHORT_SILENCE,
            LONG_SILENCE),

    /** All faults, with append-only files but no quorum. No slot moves, because a replica that is down would miss its keys. */
    WITHOUT_QUORUM(REWRITE, BGSAVE, FULL_DISK, SLOW_DISK, KILL, POWER_LOSS, FAILOVER, SHORT_SILENCE, LONG_SILENCE),

    /** Snapshots and asynchronous replication, as Redis has by default, and one fault at a time. */
    WITH_REDIS_DEFAULTS(BGSAVE, KILL, POWER_LOSS, FAILOVER, MOVE_SLOTS, MOVE_SLOTS_THERE_AND_BACK, SHORT_SILENCE, LONG_SILENCE),

    /** What operators do while all is well. Some clients notice nothing. */
    PLANNED(REWRITE, BGSAVE, FAILOVER, MOVE_SLOTS, MOVE_SLOTS_THERE_AND_BACK),

    /** The same with the defaults of Redis, and nodes join and leave. */
    PLANNED_WITH_REDIS_DEFAULTS(PLANNED, JOIN, LEAVE);

    @SuppressWarnings("ImmutableEnumChecker") // only the constructors change it
    private final Set<Step.Kind> steps = EnumSet.noneOf(Step.Kind.class);

    Course(Step.Kind... steps) {
        this.steps.addAll(List.of(steps));
    }

    Course(Course base, Step.Kind... further) {
        this(further);
        steps.addAll(base.steps);
    }

    Set<Step.Kind> steps() {
        return EnumSet.copyOf(steps);
    }

    /** A simulation has further faults. */
    Set<Step.Kind> simulatedSteps() {
        Set<Step.Kind> all = steps();
        if (!isPlanned()) {
            all.addAll(EnumSet.of(RESET, SLOW_LINK, LOSSY_LINK, SLOW_THREADS, NO_NEW_CONNECTIONS, REJECTION, SPLIT, LOST_MACHINE, LAG,
                    FORCED_FAILOVER));
        }
        if (steps.contains(POWER_LOSS) && !hasRedisDefaults()) {
            all.add(BLACKOUT);
        }
        if (steps.contains(LEAVE)) {
            // the order would be safe only as long as no further replica joins
            all.remove(FORCED_FAILOVER);
        }
        return all;
    }

    boolean isPlanned() {
        return this == PLANNED || this == PLANNED_WITH_REDIS_DEFAULTS;
    }

    boolean hasRedisDefaults() {
        return this == WITH_REDIS_DEFAULTS || this == PLANNED_WITH_REDIS_DEFAULTS;
    }

    boolean hasQuorum() {
        return !hasRedisDefaults() && this != WITHOUT_QUORUM;
    }

    /** Whether a node that ends loses writes that only the other nodes of its shard can bring back. */
    boolean reliesOnMemory() {
        return this == WITHOUT_FILES || this == WITH_REDIS_DEFAULTS;
    }

    /** Which writes the cluster has to keep. */
    Safety safety() {
        return this == WITH_REDIS_DEFAULTS ? Safety.ON_ALL_NODES : this == WITHOUT_QUORUM ? Safety.ON_ALL_DISKS : Safety.ACKNOWLEDGED;
    }

    List<String> directives() {
        if (hasRedisDefaults()) {
            return List.of("--save", "3600 1 300 100 60 10000", "--repl-diskless-sync-delay", "5", "--appendonly", "no",
                    "--cluster-promise", "off");
        }
        // an embedded node has no files by default
        return hasQuorum() ? List.of("--appendonly", "yes")
                : List.of("--appendonly", "yes", "--appendfsync", "everysec", "--cluster-promise", "off");
    }
}
