package io.granary.slots.keys;

import io.granary.slots.Slot;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;

/** The options of CLUSTERSCAN. It visits the keys of one slot after the other, and replies those that match. */
public final class SlotScan {

    /** The most keys that one call visits, whatever its COUNT. They are visited under the lock of a slot. */
    private static final int COUNT_MAX = 1000;
    private static final int FIRST_OPTION = 2;
    private static final int ANY_SLOT = -1;
    private static final CommandException INVALID_SLOT = Errors.err("Invalid or out of range slot");

    private final KeyFilter filter;
    private int left = 10;
    private int slot = ANY_SLOT;

    public SlotScan(SlotCall call) {
        filter = new KeyFilter(call);
        for (int i = FIRST_OPTION; i < call.argc(); i += 2) {
            if (i + 1 == call.argc()) {
                throw Errors.SYNTAX;
            }
            if (call.is(i, "COUNT")) {
                long count = call.integerArg(i + 1, 1, Errors.SYNTAX);
                left = (int) Math.min(count, COUNT_MAX);
            } else if (call.is(i, "MATCH")) {
                filter.match(i + 1);
            } else if (call.is(i, "TYPE")) {
                filter.type(i + 1);
                if (!filter.knowsType()) {
                    throw Errors.err("unknown type name '" + call.request().toText(i + 1) + "'");
                }
            } else if (call.is(i, "SLOT")) {
                slot(Arguments.integer(call.request(), i + 1, INVALID_SLOT));
            } else {
                throw Errors.SYNTAX;
            }
        }
    }

    private void slot(long number) {
        if (slot != ANY_SLOT) {
            throw Errors.err("SLOT option can only be specified once");
        }
        if (!Slot.isValid(number)) {
            throw INVALID_SLOT;
        }
        slot = (int) number;
    }

    /** The slot that SLOT names, or -1. */
    public int slot() {
        return slot;
    }

    /** The slot of all keys that the pattern can match, or -1 if there is no single one. */
    public int slotOfPattern() {
        return filter.onlySlot();
    }

    /** Whether this call has visited as many keys as it should. */
    public boolean isFull() {
        return left <= 0;
    }

    /** The number of keys in the reply. */
    public long replied() {
        return filter.replied();
    }

    /** Continues at a position of a slot, whose lock the caller holds. Returns the next position, 0 at the end. */
    public long visit(SlotStore store, long position) {
        return store.table().scan(position, left, record -> {
            left--;
            filter.visit(store, record);
        });
    }
}
