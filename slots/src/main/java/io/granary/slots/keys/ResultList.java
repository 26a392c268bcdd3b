package io.granary.slots.keys;

import io.granary.slots.command.GrowingResult;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.PackedValue;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.list.ListKind;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import org.jspecify.annotations.Nullable;

/** The list that SORT stores. A long one moves to the workbench part by part, where a compressed slot compresses it. */
final class ResultList implements AutoCloseable {
    /** Longer than any list with the encoding {@code listpack}. */
    private static final int PART_BYTES = 128 << 10;

    private final ListKind lists = new ListKind();
    private final SlotCall call;
    private final int keyArg;
    private final GrowingResult growth;
    private final NativeBytes part = new NativeBytes();
    private ListpackBuilder builder = new ListpackBuilder(part);
    private boolean inWorkbench;
    private long size;

    /** @param buffers what the command has gathered so far */
    ResultList(SlotCall call, int keyArg, GrowingResult buffers) {
        this.call = call;
        this.keyArg = keyArg;
        growth = call.store().dictionary() != null ? GrowingResult.inPlace(call) : buffers;
    }

    /** Null stands for an empty string. */
    void add(@Nullable PackedElement value) {
        growth.add(value == null ? 0 : value.length());
        if (value == null) {
            builder.add(part.segment(), 0, 0);
        } else {
            builder.add(value.bytes(), value.offset(), value.length());
        }
        size++;
        if (part.length() > PART_BYTES) {
            flush();
        }
    }

    long size() {
        return size;
    }

    private void flush() {
        builder.end();
        SlotStore workbench = call.workbench();
        if (!inWorkbench) {
            inWorkbench = true;
            put(workbench, SlotStore.NONE);
        } else if (builder.count() > 0) {
            lists.add(workbench, call.find(workbench, keyArg), call.hash(keyArg), part.segment(), 0, call.settings().limits());
        }
        builder = new ListpackBuilder(part);
    }

    /** Gives the list, which is not empty, to its key. Returns the record. */
    long store(long previous) {
        if (!inWorkbench) {
            builder.end();
            return put(call.store(), previous);
        }
        flush();
        return call.move(call.workbench(), call.find(call.workbench(), keyArg), call.store(), keyArg, SlotCall.NO_EXPIRY);
    }

    private long put(SlotStore store, long previous) {
        int kind = lists.encodingOf(Encoding.LISTPACK, part.segment(), 0, part.length(), call.settings().limits()).kind(ValueType.LIST);
        long record = call.put(store, keyArg, previous, part.segment(), 0, part.length(), kind, SlotCall.NO_EXPIRY);
        return part.length() > PackedValue.BYTES_MAX ? lists.grow(store, record, call.hash(keyArg)) : record;
    }

    @Override
    public void close() {
        part.close();
        long left = inWorkbench ? call.find(call.workbench(), keyArg) : SlotStore.NONE;
        if (left != SlotStore.NONE) {
            call.workbench().remove(left, call.hash(keyArg));
        }
    }
}
