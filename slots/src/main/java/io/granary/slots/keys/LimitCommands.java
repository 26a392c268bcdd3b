package io.granary.slots.keys;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** LIMIT and GETLIMIT: a collection that stays at its size by itself. The server removes elements behind each command that adds some. */
public final class LimitCommands {

    private static final Set<ValueType> LIMITED =
            EnumSet.of(ValueType.LIST, ValueType.SET, ValueType.SORTED_SET, ValueType.STREAM);

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.GENERIC,
        Command.of("LIMIT", "key <MAXLEN length | MAXBYTES bytes | NONE>", LimitCommands::limit)
                .doc("Granary 0.1.0", "O(1), and the costs of removing the elements above the limit",
                        "Keeps a collection at a size: a list drops elements at the end where none are pushed, a stream the "
                                + "oldest entries, a sorted set the lowest scores, and a set random members. `MAXBYTES` counts what "
                                + "`MEMORY USAGE` returns. The limit ends with the key.")
                .flags(WRITE)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("GETLIMIT", "key", LimitCommands::get)
                .doc("Granary 0.1.0", "O(1)", "Returns the limit of a collection, or an empty array.")
                .flags(READONLY, FAST)
                .keys(RO));

    private LimitCommands() {}

    private static void limit(SlotCall call) {
        CollectionLimit limit = null;
        if (call.argc() == 4 && (call.is(2, "MAXLEN") || call.is(2, "MAXBYTES"))) {
            limit = new CollectionLimit(
                    call.is(2, "MAXBYTES"), Arguments.atLeast(1, call.request(), 3, "the limit must be greater than 0"));
        } else if (call.argc() != 3 || !call.is(2, "NONE")) {
            throw Errors.SYNTAX;
        }
        long record = call.lookupWrite(1);
        if (record == SlotStore.NONE) {
            throw Errors.NO_SUCH_KEY;
        }
        if (!LIMITED.contains(ValueType.of(call.store().type(record)))) {
            throw Errors.WRONG_TYPE;
        }
        call.store().notes().limit(record, limit);
        call.changed(1, null);
        call.reply().ok();
    }

    private static void get(SlotCall call) {
        long record = call.inspect(1);
        if (record == SlotStore.NONE) {
            throw Errors.NO_SUCH_KEY;
        }
        CollectionLimit limit = call.store().notes().limit(record);
        call.reply().array(limit == null ? 0 : 2);
        if (limit != null) {
            call.reply().bulk(limit.word());
            call.reply().integer(limit.most());
        }
    }
}
