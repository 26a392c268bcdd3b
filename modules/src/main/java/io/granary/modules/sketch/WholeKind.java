package io.granary.modules.sketch;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ByteTree;
import java.lang.foreign.MemorySegment;
import java.util.function.Function;

/**
 * A type of sketches for which Redis has no LOADCHUNK. Replicas get such a value as a whole, with a command that only the replication
 * stream may contain. Its argument is the value as it lies in memory. So append-only files depend on this layout.
 */
public class WholeKind extends SketchKind {

    private final String loadCommand;

    public WholeKind(ValueType type, Function<NativeBytes, Header> headers, String loadCommand) {
        super(type, FeatureLevel.V0_7_0, headers);
        this.loadCommand = loadCommand;
    }

    /** The row of the command that stores a value. An old value is replaced, and the key keeps its expiry. */
    public final Command<SlotCall> loadRow() {
        return Command.<SlotCall>of(loadCommand, "key data:string", this::load)
                .doc("8.0.0", "O(N) where N is the length of the data.", "Stores a whole value. Only for the replication stream.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0);
    }

    private void load(SlotCall call) {
        if (!call.settings().streamed()) {
            throw Errors.err(loadCommand + " is only for the replication stream");
        }
        Request request = call.request();
        if (!isValid(Header.source(request.bytes(), request.offset(2)), request.length(2))) {
            throw SketchValue.BAD_DATA;
        }
        long record = call.lookupWrite(1);
        NativeBytes value = call.buffer(SketchValue.HEADER_BUFFER);
        value.append(request.bytes(), request.offset(2), request.length(2));
        SketchValue.put(call, 1, call.isPresent(record, type()) ? record : SlotStore.NONE, type(), header(value));
        call.changed(1, null);
        call.reply().ok();
    }

    /** Records the request that stores a value under the key of a record. */
    public final void repeat(Effects effects, SlotStore store, long record, NativeBytes value) {
        effects.request(store, record, 3, loadCommand).argCopy(value.segment(), 0, value.length()).slot(store.slot());
    }

    @Override
    public final boolean isRepeatedWhole() {
        return true;
    }

    @Override
    public final void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        ByteTree tree = treeOf(store, record);
        if (isComplete(tree)) {
            try (NativeBytes value = new NativeBytes()) {
                tree.read(0, value.resize(tree.size()), 0, tree.size());
                repeat(effects, store, record, value);
                repeatExpiry(effects, store, record);
            }
        }
    }
}
