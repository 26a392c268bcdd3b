package io.granary.modules;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.ByteKind;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.TreeGrowth;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.list.ListCursor;
import io.granary.slots.list.ListValue;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ByteTree;
import java.util.List;

/**
 * LOADPARTS: turns a list into the value whose bytes are its elements. In this way a slot move brings a large value of a type that is
 * {@linkplain ByteKind#isRepeatedWhole repeated as a whole}.
 *
 * <p>Replicas and the append-only file get the list element by element, and then this command. A snapshot between two elements contains an
 * ordinary list, to which the log adds the rest. It could not contain half a JSON document, because an RDB has no format for that.
 */
public final class LoadPartsCommand {

    public static final String NAME = "LOADPARTS";

    static final List<Command<SlotCall>> TABLE = Command.family(
            Group.GENERIC,
        Command.of(NAME, "key type:string", LoadPartsCommand::load)
                .doc("Granary 0.3.0", "O(N) where N is the length of the value.",
                        "Turns a list of parts into a value of another type. Only for the replication stream.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0));

    /** The list gives up so many parts at once, so that the value is never in memory twice. */
    private static final int PARTS_AT_ONCE = 256;

    private LoadPartsCommand() {}

    private static void load(SlotCall call) {
        if (!call.settings().streamed()) {
            throw Errors.err(NAME + " is only for the replication stream");
        }
        Request request = call.request();
        ByteKind kind = kind(request);
        SlotStore store = call.store();
        // no look-up, because the key keeps the access clock that it had at the source
        long record = call.find(store, 1);
        ListValue parts = ListValue.of(call, 1, record);
        if (parts == null) {
            throw Errors.NO_SUCH_KEY;
        }
        long expiryMs = store.expiry(record);
        ByteTree tree = store.newTrees().bytes();
        long head;
        try {
            head = TreeGrowth.create(tree, store, () -> {
                move(parts, tree);
                kind.requireValid(tree);
            });
        } catch (CommandException damaged) {
            discard(call, damaged);
            return;
        }
        DataTypes.KINDS.putTree(
                store, request.bytes(), request.offset(1), request.length(1), call.hash(1), head, Encoding.RAW.kind(kind.type()), expiryMs);
        call.changed(1, "restore");
        call.reply().ok();
    }

    /**
     * Removes the rest of a list whose parts are damaged. The command cannot be refused any more, because the list has lost elements that
     * the log contains. The error ends the move, or makes a replica ask for a full sync.
     */
    private static void discard(SlotCall call, CommandException damaged) {
        call.store().remove(call.find(call.store(), 1), call.hash(1));
        call.changed(1, "del");
        if (call.recording()) {
            call.rewriteAsDeletion(false);
        }
        call.reply().error(damaged.text());
    }

    private static ByteKind kind(Request request) {
        for (ValueType type : ValueType.values()) {
            if (DataTypes.KINDS.of(type) instanceof ByteKind kind && request.toText(2).equals(type.text())) {
                return kind;
            }
        }
        throw Errors.SYNTAX;
    }

    /** Appends all parts to the tree. The last ones also stay in the list, which must not be empty. */
    private static void move(ListValue parts, ByteTree tree) {
        while (true) {
            ListCursor cursor = parts.from(0, false);
            for (int i = 0; i < PARTS_AT_ONCE && cursor.next(); i++) {
                PackedElement part = cursor.element();
                tree.append(part.bytes(), part.offset(), part.length());
            }
            if (parts.size() <= PARTS_AT_ONCE) {
                return;
            }
            parts.remove(0, PARTS_AT_ONCE);
        }
    }
}
