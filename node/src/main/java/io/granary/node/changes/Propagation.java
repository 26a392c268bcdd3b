package io.granary.node.changes;

import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.KeyHashes;
import io.granary.slots.keyspace.Keyspace;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Sends the changes of each unit to the replication log, and to the slot migrations that follow some slots. Each receiver gets
 * the changes of a slot in their order.
 *
 * <p>Commands see a single log. They read one plain field to find out whether the log has readers. The field changes only while
 * all locks are held. So a node without replicas and migrations pays only for that read.
 */
public final class Propagation implements UnitLog {

    private final UnitLog history;
    private final Consumer<Effects> toFollowers = this::passOn;
    private boolean active;
    private boolean silent;
    private SlotFollower[] followers = {};

    /** Receives the changes of some slots. */
    public interface SlotFollower {

        /** Whether this follower wants the changes of a slot. The lock of the slot is held. */
        boolean follows(int slot);

        /** What the receiver of the changes understands. */
        default FeatureLevel level() {
            return FeatureLevel.LATEST;
        }

        /** Receives changes of one slot, or a whole spilled unit, like {@link UnitLog#append}. It must neither wait nor do I/O. */
        void append(Effects unit);
    }

    /** @param history its owner tells with {@link #historyChanged} when its {@link UnitLog#active} changes */
    public Propagation(UnitLog history) {
        this.history = history;
        historyChanged();
    }

    @Override
    public boolean active() {
        return active;
    }

    /** Returns the offset in the replication log, even if a slot migration also receives the unit. */
    @Override
    public long append(Effects unit) {
        long offset = history.active() ? history.append(unit) : 0;
        if (followers.length > 0 && unit.isSpilled()) {
            Arrays.stream(followers).filter(each -> unit.changesAny(each::follows)).forEach(each -> each.append(unit));
        } else if (followers.length > 0) {
            // The target serves no client before it has all changes, so it may apply the parts one by one.
            unit.forEachPart(toFollowers);
        }
        return offset;
    }

    /** Whether each migration that follows a slot has a feature level. The lock of the slot is held. */
    public boolean followersHave(FeatureLevel level, int slot) {
        for (SlotFollower each : followers) {
            if (each.follows(slot) && !each.level().includes(level)) {
                return false;
            }
        }
        return true;
    }

    private void passOn(Effects part) {
        int slot = part.slot();
        for (SlotFollower each : followers) {
            if (slot != Effects.NO_SLOT && each.follows(slot)) {
                each.append(part);
            }
        }
    }

    /** A unit that a slot migration follows is appended alone. */
    @Override
    public boolean gather(Effects unit, UnitBatch batch) {
        return followers.length == 0 && history.active() && history.gather(unit, batch);
    }

    @Override
    public long append(UnitBatch batch) {
        return history.append(batch);
    }

    @Override
    public void require(FeatureLevel level, boolean streamed) {
        history.require(level, streamed);
    }

    @Override
    public void requireDatabase(int number, boolean streamed) {
        history.requireDatabase(number, streamed);
    }

    @Override
    public boolean hasReader(FeatureLevel level) {
        return history.hasReader(level);
    }

    @Override
    public boolean tracksChanges() {
        return history.tracksChanges();
    }

    @Override
    public long endOf(int slot) {
        return history.endOf(slot);
    }

    @Override
    public long endOf(int slot, KeyHashes keys) {
        return history.endOf(slot, keys);
    }

    @Override
    public void wake() {
        history.wake();
    }

    /** Reports that the replication log is now active, or no longer active. All locks are held. */
    public void historyChanged() {
        active = !silent && (history.active() || followers.length > 0);
    }

    /** Turns the propagation off for changes that are already in the log and run again. All locks are held until it is on again. */
    public void silent(boolean on) {
        silent = on;
        historyChanged();
    }

    /** Adds a follower that is told of changes from now on. All locks are held. */
    public void follow(SlotFollower follower) {
        followers = Arrays.copyOf(followers, followers.length + 1);
        followers[followers.length - 1] = follower;
        historyChanged();
    }

    /** Removes a follower, if it is still there. No lock is held. */
    public void leave(SlotFollower follower, Keyspace keyspace) {
        keyspace.lockAll();
        try {
            followers = Arrays.stream(followers).filter(each -> each != follower).toArray(SlotFollower[]::new);
            historyChanged();
        } finally {
            keyspace.unlockAll();
        }
    }
}
