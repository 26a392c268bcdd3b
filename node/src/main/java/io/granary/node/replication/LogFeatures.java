package io.granary.node.replication;

import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;

/**
 * Tracks the feature level that all replicas have, and the level that a replica needs to read the replication log from a given offset.
 *
 * <p>A command that needs a level first records the offset, and then reads the level of the replicas. A joining replica first lowers that
 * level, and then reads the offset. At least one of them therefore detects the other.
 */
public final class LogFeatures {

    private static final long NEVER = -1;

    /** The replica with the lowest level. */
    public record Reader(FeatureLevel level, String name) {

        /** The level of a log without replicas. */
        public static final Reader NONE = new Reader(FeatureLevel.LATEST, "");
    }

    private volatile Reader lowest = Reader.NONE;
    private volatile FeatureLevel highest = FeatureLevel.LATEST;
    private volatile Consumer<FeatureLevel> onTooNew = _ -> { };
    /** For each level, the log's offset before the latest unit that needs the level. */
    private final AtomicLongArray lastUse = new AtomicLongArray(FeatureLevel.LATEST.ordinal() + 1);

    LogFeatures() {
        for (int i = 0; i < lastUse.length(); i++) {
            lastUse.set(i, NEVER);
        }
    }

    /**
     * Begins a unit that needs a level. The locks of its slots are held.
     *
     * @param streamed whether the unit comes from this node's primary. It cannot be refused, so replicas that lack the level are
     *     disconnected
     * @throws CommandException if a replica lacks the level
     */
    void use(FeatureLevel level, boolean streamed, long offset) {
        if (!streamed) {
            requireAll(level);
        }
        lastUse.accumulateAndGet(level.ordinal(), offset, Math::max);
        if (!streamed) {
            requireAll(level);
        } else if (!lowest.level().includes(level)) {
            onTooNew.accept(level);
        }
    }

    /** Called after several units of a stream were appended at once. If one of them needed a level, it may have been the last one. */
    void appended(long from, long to) {
        for (int i = 0; i < lastUse.length(); i++) {
            if (lastUse.get(i) >= from) {
                lastUse.accumulateAndGet(i, to - 1, Math::max);
            }
        }
    }

    private void requireAll(FeatureLevel level) {
        Reader reader = lowest;
        if (!reader.level().includes(level)) {
            throw Errors.err("This command needs feature level " + level.number() + ", but replica " + reader.name() + " has level "
                    + reader.level().number() + ". Upgrade all replicas of this master first");
        }
    }

    /** The replica with the lowest level; {@link Reader#NONE} if there are no replicas. */
    public Reader lowest() {
        return lowest;
    }

    /** Sets the replica with the lowest level. */
    public void lowest(Reader reader) {
        lowest = reader;
    }

    /** The highest level of a replica; the latest one if there are no replicas. */
    FeatureLevel highest() {
        return highest;
    }

    public void highest(FeatureLevel level) {
        highest = level;
    }

    /** Sets the listener for commands from this node's primary with a level that not all replicas of this node have. */
    public void onTooNew(Consumer<FeatureLevel> task) {
        onTooNew = task;
    }

    /** Whether a replica of a level understands the log from an offset on. */
    public boolean readable(FeatureLevel level, long next) {
        for (int i = level.ordinal() + 1; i < lastUse.length(); i++) {
            if (next <= lastUse.get(i) + 1) {
                return false;
            }
        }
        return true;
    }
}
