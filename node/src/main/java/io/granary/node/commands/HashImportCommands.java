package io.granary.node.commands;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.OW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.node.commands.FieldSets.FieldSet;
import io.granary.node.dispatch.NodeCall;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.Reach;
import io.granary.slots.hash.ReplacementHash;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.HeapShare;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** HIMPORT of Redis 8.10: a client names a set of fields once, and then sends only the values of many hashes with these fields. */
public final class HashImportCommands {

    private final HeapShare share = new HeapShare(HeapLimit.FIELD_SETS);

    public List<Command<NodeCall>> table() {
        return Command.family(Group.HASH,
                Command.<NodeCall>container("HIMPORT")
                        .doc("8.10.0", "Depends on subcommand.", "A container for commands that import hashes."),
                Command.of("HIMPORT PREPARE", "fieldset:string field [field ...]", this::prepare)
                        .reach(Reach.REQUEST)
                        .doc("8.10.0", "O(N*log(N)) where N is the number of fields.",
                                "Names a set of fields for the other commands of this connection.")
                        .flags(FAST),
                Command.of("HIMPORT SET", "key fieldset:string value [value ...]", this::set)
                        .doc("8.10.0", "O(N) where N is the number of fields.",
                                "Replaces a hash by one with the prepared fields and these values.")
                        .flags(WRITE, DENYOOM)
                        .keys(OW, UPDATE),
                Command.of("HIMPORT DISCARD", "fieldset:string", this::discard)
                        .reach(Reach.REQUEST)
                        .doc("8.10.0", "O(1)", "Forgets a set of fields.")
                        .flags(FAST),
                Command.of("HIMPORT DISCARDALL", "", this::discardAll)
                        .reach(Reach.REQUEST)
                        .doc("8.10.0", "O(N) where N is the number of prepared field sets.", "Forgets all sets of fields.")
                        .flags(FAST));
    }

    private FieldSets prepared(NodeCall call) {
        return FieldSets.of(call.session().channel(), share);
    }

    private void prepare(NodeCall call) {
        Request request = call.request();
        int first = 3;
        byte[][] fields = new byte[request.count() - first][];
        Set<ByteBuffer> names = new HashSet<>();
        for (int i = 0; i < fields.length; i++) {
            fields[i] = HeapRoom.copy(request, first + i);
            if (!names.add(ByteBuffer.wrap(fields[i]))) {
                throw Errors.err("duplicate field name in fieldset");
            }
        }
        // as in Redis, the fields of such a hash are sorted by length, and then by bytes
        int[] arguments = IntStream.range(0, fields.length).boxed()
                .sorted(Comparator.<Integer>comparingInt(i -> fields[i].length)
                        .thenComparing(i -> fields[i], Arrays::compareUnsigned))
                .mapToInt(i -> i).toArray();
        prepared(call).put(request.toBytes(2), new FieldSet(request, first, arguments));
        call.reply().ok();
    }

    private void set(NodeCall call) {
        try (ReplacementHash hash = new ReplacementHash(call, 2)) {
            FieldSet fields = prepared(call).get(call.request().toBytes(3));
            if (fields == null) {
                throw Errors.err("no such fieldset");
            }
            int firstValue = 4;
            if (call.argc() - firstValue != fields.size()) {
                throw Errors.err("value count does not match fieldset field count");
            }
            for (int i = 0; i < fields.size(); i++) {
                hash.put(fields.field(i), firstValue + fields.argument(i));
            }
            hash.store();
        }
        call.reply().ok();
    }

    private void discard(NodeCall call) {
        call.reply().integer(prepared(call).remove(call.request().toBytes(2)) ? 1 : 0);
    }

    private void discardAll(NodeCall call) {
        call.reply().integer(prepared(call).clear());
    }
}
