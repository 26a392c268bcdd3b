package io.granary.slots.hash;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.MemberFamily;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;

/** The commands that set, read and remove fields of a hash by their names. */
public final class HashCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.HASH,
        Command.of("HSET", "key field value [field value ...]", HashCommands::hset)
                .doc("2.0.0", "O(1) for each field/value pair added, so O(N) to add N field/value pairs when the command is "
                        + "called with multiple field/value pairs.", "Sets fields of a hash, which is created if the key is "
                        + "missing.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, UPDATE)
                .history("4.0.0", "Accepts multiple `field` and `value` arguments."),
        Command.of("HMSET", "key field value [field value ...]", HashCommands::hmset)
                .doc("2.0.0", "O(N) where N is the number of fields being set.", "Sets fields of a hash.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, UPDATE)
                .deprecated("4.0.0", "`HSET` with multiple field-value pairs"),
        Command.of("HSETNX", "key field value", HashCommands::hsetnx)
                .doc("2.0.0", "O(1)", "Sets a field of a hash only when the field doesn't exist.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, INSERT),
        Command.of("HGET", "key field", HashCommands::hget)
                .doc("2.0.0", "O(1)", "Returns the value of a field in a hash.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("HMGET", "key field [field ...]", HashCommands::hmget)
                .doc("2.0.0", "O(N) where N is the number of fields being requested.",
                        "Returns the values of several fields of a hash.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("HDEL", "key field [field ...]", HashFields.FAMILY::remove)
                .doc("2.0.0", "O(N) where N is the number of fields to be removed.",
                        "Removes fields of a hash, and the key with the last one.")
                .flags(WRITE, FAST)
                .keys(RW, DELETE)
                .history("2.4.0", "Accepts multiple `field` arguments."),
        Command.of("HLEN", "key", HashCommands::hlen)
                .doc("2.0.0", "O(1)", "Returns the number of fields in a hash.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("HEXISTS", "key field", HashCommands::hexists)
                .doc("2.0.0", "O(1)", "Tells whether a hash has a field.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("HSTRLEN", "key field", HashCommands::hstrlen)
                .doc("3.2.0", "O(1)", "Returns the length of the value of a field.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("HGETALL", "key", (SlotCall call) -> replyAll(call, true, true))
                .doc("2.0.0", "O(N) where N is the size of the hash.", "Returns all fields and values in a hash.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output_order"),
        Command.of("HKEYS", "key", (SlotCall call) -> replyAll(call, true, false))
                .doc("2.0.0", "O(N) where N is the size of the hash.", "Returns all fields in a hash.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output_order"),
        Command.of("HVALS", "key", (SlotCall call) -> replyAll(call, false, true))
                .doc("2.0.0", "O(N) where N is the size of the hash.", "Returns all values in a hash.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output_order"));

    private HashCommands() {}

    // -- writing

    private static void hset(SlotCall call) {
        call.reply().integer(setAll(call, "hset"));
    }

    private static void hmset(SlotCall call) {
        setAll(call, "hmset");
        call.reply().ok();
    }

    /** Sets all fields in the arguments. Returns the number of new fields. */
    private static long setAll(SlotCall call, String fullName) {
        Arguments.requirePairs(call.request(), 2, fullName);
        Request request = call.request();
        CollectionLimits limits = call.settings().limits();
        HashValue hash = HashValue.toWriteOrCreate(call, 1);
        hash.expect((call.argc() - 2L) / 2, longest(request, 2), limits);
        long added = 0;
        int i = 2;
        try {
            for (; i < call.argc(); i += 2) {
                added += put(call, hash, i, i + 1, HashValue.NO_EXPIRY) ? 1 : 0;
                call.changedMany(1);
                call.field(i);
            }
        } catch (MemoryExhaustedException full) {
            call.keepPart(hash.record(), hash.size() == 0, i, "hset");
            throw full;
        }
        call.alsoChanged(call.store(), 1, "hset");
        return added;
    }

    static long longest(Request request, int from) {
        long longest = 0;
        for (int i = from; i < request.count(); i++) {
            longest = Math.max(longest, request.length(i));
        }
        return longest;
    }

    /** Sets the field in one argument to the value in another. */
    static boolean put(SlotCall call, HashValue hash, int fieldArg, int valueArg, long expiryMs) {
        Request request = call.request();
        return hash.put(request.bytes(), request.offset(fieldArg), request.length(fieldArg),
                request.bytes(), request.offset(valueArg), request.length(valueArg), expiryMs, call.settings().limits());
    }

    private static void hsetnx(SlotCall call) {
        HashValue hash = HashValue.toWriteOrCreate(call, 1);
        boolean created = hash.size() == 0;
        if (LiveFields.findToSet(call, hash, 2)) {
            call.reply().integer(0);
            return;
        }
        hash.expect(1, longest(call.request(), 2), call.settings().limits());
        try {
            put(call, hash, 2, 3, HashValue.NO_EXPIRY);
        } catch (MemoryExhaustedException full) {
            hash.removeIfLeftEmpty(call, created);
            throw full;
        }
        call.field(2);
        call.changed(1, "hset");
        call.reply().integer(1);
    }

    // -- reading

    private static void hget(SlotCall call) {
        HashValue hash = HashValue.toRead(call, 1);
        if (hash == null) {
            call.reply().nullBulk();
        } else {
            replyValue(call, hash, 2);
            MemberFamily.removeIfEmpty(call, 1, hash);
        }
    }

    /** Replies the value of a field, or null if the field does not exist. */
    static void replyValue(SlotCall call, HashValue hash, int arg) {
        if (LiveFields.find(call, hash, arg)) {
            hash.value().reply(call.reply());
        } else {
            call.reply().nullBulk();
        }
    }

    private static void hmget(SlotCall call) {
        HashValue hash = HashValue.toRead(call, 1);
        call.reply().array(call.argc() - 2L);
        long before = hash == null ? 0 : hash.size();
        for (int i = 2; i < call.argc(); i++) {
            if (hash != null && LiveFields.find(call, hash, i, null)) {
                hash.value().reply(call.reply());
            } else {
                call.reply().nullBulk();
            }
        }
        if (hash != null && hash.size() < before) {
            // as in Redis, there is one event for all expired fields
            call.alsoChanged(call.store(), 1, "hexpired");
            MemberFamily.removeIfEmpty(call, 1, hash);
        }
    }

    private static void hlen(SlotCall call) {
        HashValue hash = HashValue.toRead(call, 1);
        call.reply().integer(hash == null ? 0 : hash.size());
    }

    private static void hexists(SlotCall call) {
        HashValue hash = HashValue.toRead(call, 1);
        boolean found = hash != null && LiveFields.find(call, hash, 2);
        call.reply().integer(found ? 1 : 0);
        if (hash != null) {
            MemberFamily.removeIfEmpty(call, 1, hash);
        }
    }

    private static void hstrlen(SlotCall call) {
        HashValue hash = HashValue.toRead(call, 1);
        call.reply().integer(hash != null && LiveFields.find(call, hash, 2) ? hash.value().length() : 0);
        if (hash != null) {
            MemberFamily.removeIfEmpty(call, 1, hash);
        }
    }

    private static void replyAll(SlotCall call, boolean fields, boolean values) {
        HashValue hash = HashValue.toRead(call, 1);
        long mark = call.reply().buffer().mark();
        long count = 0;
        if (hash != null) {
            HashCursor cursor = hash.cursor();
            while (cursor.next()) {
                if (call.isPast(cursor.expiryMs())) {
                    continue;
                }
                if (fields) {
                    cursor.field().reply(call.reply());
                }
                if (values) {
                    cursor.value().reply(call.reply());
                }
                count++;
            }
        }
        if (fields && values) {
            call.reply().mapBefore(mark, count);
        } else {
            call.reply().arrayBefore(mark, count);
        }
    }
}
