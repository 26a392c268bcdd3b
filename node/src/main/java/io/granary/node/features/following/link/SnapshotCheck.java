package io.granary.node.features.following.link;

import io.granary.persistence.RdbOrigin;
import io.granary.persistence.rdb.CrossSlotRules;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads a snapshot while it arrives, and records the names of its keys. No slot changes until it is certain that the snapshot is complete,
 * and that the owners can load it.
 */
final class SnapshotCheck implements RdbVisitor {

    private static final int SLOTS_CHARS_MAX = 100_000;

    private final Target target;
    private final LeftOut leftOut;
    private final SnapshotNames names;
    private final int databases;
    private final BooleanSupplier closed;
    private final CrossSlotRules rules = new CrossSlotRules();

    /** The last type of a module that is neither known nor left out. */
    private @Nullable String missingType;
    private SlotSet slots;

    /** @param databases how many the target has */
    SnapshotCheck(Target target, LeftOut leftOut, SnapshotNames names, int databases, BooleanSupplier closed) {
        this.target = target;
        // the active site names its slots unless it has none. Other servers may not name them
        slots = target.isStandby() ? SlotSet.EMPTY : SlotSet.ALL;
        this.leftOut = leftOut;
        this.names = names;
        this.databases = databases;
        this.closed = closed;
    }

    /**
     * Returns true when the whole snapshot has arrived, and false if the copy was abandoned before.
     *
     * @throws CopyFailure if the snapshot cannot be used. A later one may be usable, when the operator has deleted some keys
     */
    boolean run(ReceivedSnapshot snapshot) throws CopyFailure {
        try {
            snapshot.read(this);
            snapshot.awaitEnd();
            String crossing = rules.finding();
            if (crossing != null) {
                throw new CopyFailure("the source has " + crossing + ". " + LeftOut.advice(target, CrossSlotRules.LEAVE_OUT));
            }
            return true;
        } catch (IOException failure) {
            if (closed.getAsBoolean()) {
                return false;
            }
            throw new CopyFailure((failure instanceof RdbException unreadable ? unreadable.reason() : failure.getMessage())
                    + (missingType == null ? "" : ". " + LeftOut.advice(target, missingType)));
        }
    }

    /**
     * The slots whose keys the snapshot may replace. The runner learns of a move a moment later, and the snapshot lacks the keys of a slot
     * that has left meanwhile.
     */
    SlotSet slots() {
        return slots;
    }

    @Override
    public void auxiliary(String name, NativeBytes value) throws IOException {
        if (target.isPart() && name.equals(RdbOrigin.OWNED_SLOTS)) {
            try {
                slots = SlotSet.parse(value.text(SLOTS_CHARS_MAX));
            } catch (IllegalArgumentException malformed) {
                throw new IOException("the slots that the snapshot names cannot be read", malformed);
            }
        }
    }

    @Override
    public void value(RdbEntry entry) throws IOException {
        requireDatabase(entry.database());
        // a standby has the slots of its active site, so it loses no rule that works there
        if (target.isCluster() && !target.isStandby() && !leftOut.hasType(CrossSlotRules.LEAVE_OUT)
                && !leftOut.hasType(ValueType.TIME_SERIES.text())) {
            rules.add(entry);
        }
        if (!LeftOut.hasKey(entry.key().segment(), entry.key().length())) {
            names.add(target.slotOf(entry.database(), entry.key()), entry.database(), entry.key());
        }
    }

    private void requireDatabase(int database) throws IOException {
        if (target.hasStandalone(database)) {
            return;
        }
        if (StandaloneDatabases.isInFile(database)) {
            throw new IOException("the source has keys " + LogSteps.IN_STANDALONE_SERVER);
        }
        if (database >= databases) {
            throw new IOException("the source has keys " + inMissingDatabase(database));
        }
    }

    static String inMissingDatabase(int database) {
        return "in database " + database + ", which the cluster does not have. Delete them there, or raise cluster-databases";
    }

    @Override
    public boolean leavesOut(String moduleType) {
        boolean leaves = leftOut.hasType(moduleType);
        missingType = leaves ? null : moduleType;
        return leaves;
    }
}
