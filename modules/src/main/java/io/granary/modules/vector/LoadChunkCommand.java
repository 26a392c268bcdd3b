package io.granary.modules.vector;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.modules.vector.graph.GraphIntake;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.tree.ElementTree;
import java.util.List;

/** VLOADCHUNK: a part of a vector set that has moved to the primary with its slot. */
public final class LoadChunkCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.VECTOR_SET,
        Command.of("VLOADCHUNK", "key data:string", LoadChunkCommand::load)
                .doc("8.0.0", "O(N*log(N)) where N is the number of elements in the chunk.",
                        "Adds elements with their links to a vector set. Only for the replication stream.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0));

    private LoadChunkCommand() {}

    private static void load(SlotCall call) {
        if (!call.settings().streamed()) {
            throw new CommandException("ERR VLOADCHUNK is only for the replication stream");
        }
        Request request = call.request();
        if (!Listpack.isValid(request.bytes(), request.offset(2), request.length(2))) {
            throw new CommandException("ERR received bad data");
        }
        SlotStore store = call.store();
        long record = call.lookupWrite(1);
        if (record != SlotStore.NONE && store.type(record) != ValueType.VECTOR_SET.code) {
            throw Errors.WRONG_TYPE;
        }
        ElementTree tree = call.trees().elements();
        if (record == SlotStore.NONE || !store.isLarge(record)) {
            call.attach(store, 1, tree.create(store), VectorSetValue.KIND, SlotCall.NO_EXPIRY);
        } else {
            store.keep(record);
            tree.open(store, store.head(record));
        }
        if (!new GraphIntake(tree).addAll(request.bytes(), request.offset(2))) {
            throw new CommandException("ERR received bad data");
        }
        call.changed(1, null);
        call.reply().ok();
    }
}
