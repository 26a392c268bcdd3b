package io.granary.slots.set;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;

/** The commands on the members of one set, and SMOVE. */
public final class SetCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SET,
        Command.of("SADD", "key member [member ...]", SetCommands::sadd)
                .doc("1.0.0", "O(1) for each element added, so O(N) to add N elements when the command is called with "
                        + "multiple arguments.", "Adds members to a set, which is created if the key is missing.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, INSERT)
                .history("2.4.0", "Accepts multiple `member` arguments."),
        Command.of("SREM", "key member [member ...]", SetMembers.FAMILY::remove)
                .doc("1.0.0", "O(N) where N is the number of members to be removed.",
                        "Removes members from a set, and the key with the last one.")
                .flags(WRITE, FAST)
                .keys(RW, DELETE)
                .history("2.4.0", "Accepts multiple `member` arguments."),
        Command.of("SMOVE", "source destination member", SetCommands::smove)
                .doc("1.0.0", "O(1)", "Moves a member from one set to another.")
                .flags(WRITE, FAST)
                .keys(RW, ACCESS, DELETE)
                .keys(RW, INSERT),
        Command.of("SISMEMBER", "key member", SetCommands::sismember).alsoWith(4)
                .doc("1.0.0", "O(1)", "Tells whether a set has a member. With a final `XX`, a missing key gives -1.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("SMISMEMBER", "key member [member ...]", SetCommands::smismember)
                .doc("6.2.0", "O(N) where N is the number of elements being checked for membership",
                        "Tells of each of several members whether a set has it.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("SMEMBERS", "key", SetCommands::smembers)
                .doc("1.0.0", "O(N) where N is the set cardinality.", "Returns all members of a set.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output_order"),
        Command.of("SCARD", "key", SetCommands::scard)
                .doc("1.0.0", "O(1)", "Returns the number of members in a set.")
                .flags(READONLY, FAST)
                .keys(RO));

    private SetCommands() {}

    private static void sadd(SlotCall call) {
        Request request = call.request();
        CollectionLimits limits = call.settings().limits();
        SetValue found = SetValue.toWrite(call, 1);
        SetValue set = found != null ? found : SetValue.create(call, 1, Arguments.isInteger(request, 2), call.argc() - 2L);
        set.expect(call.argc() - 2L, limits);
        int i = 2;
        try {
            for (; i < call.argc(); i++) {
                SetMembers.FAMILY.removeIfExpired(call, 1, set, i);
                if (set.add(request.bytes(), request.offset(i), request.length(i), limits)) {
                    call.changedMany(1);
                }
            }
        } catch (MemoryExhaustedException full) {
            call.keepPart(set.record(), set.size() == 0, i, "sadd");
            throw full;
        }
        if (call.changes() > 0) {
            call.alsoChanged(call.store(), 1, "sadd");
        }
        call.reply().integer(call.changes());
    }

    private static void smove(SlotCall call) {
        Request request = call.request();
        long from = call.lookupWrite(1);
        long to = call.lookupWrite(2);
        SetValue source = SetValue.of(call, 1, from);
        if (source == null) {
            call.reply().integer(0);
            return;
        }
        SetValue target = SetValue.of(call, 2, to);
        boolean present = source.contains(request.bytes(), request.offset(3), request.length(3));
        long expiryMs = source.expiryMs();
        if (from == to || !present) {
            call.reply().integer(present ? 1 : 0);
            return;
        }
        source.prepareRemoval(request.bytes(), request.offset(3), request.length(3));
        // the member is added to the target first, because memory may run out; but the event for a new target must follow that
        // for the removal
        SetValue grown = target != null ? target : createUnannounced(call);
        boolean added = addOrUndo(call, target == null, grown, expiryMs);
        source.remove(request.bytes(), request.offset(3), request.length(3));
        call.changed(1, "srem");
        if (source.size() == 0) {
            call.removeEmpty(1, source.record());
        }
        if (target == null) {
            call.store().announce(grown.record());
        }
        if (added) {
            call.changed(2, "sadd");
        }
        call.reply().integer(1);
    }

    private static SetValue createUnannounced(SlotCall call) {
        call.store().announcing(false);
        try {
            return SetValue.create(call, 2, Arguments.isInteger(call.request(), 3), 1);
        } finally {
            call.store().announcing(true);
        }
    }

    /** Adds the member with its expiry, which replaces that of a member of the target. Returns whether the target has changed. */
    private static boolean addOrUndo(SlotCall call, boolean created, SetValue target, long expiryMs) {
        Request request = call.request();
        CollectionLimits limits = call.settings().limits();
        try {
            SetMembers.FAMILY.removeIfExpired(call, 2, target, 3);
            boolean added = target.add(request.bytes(), request.offset(3), request.length(3), limits);
            target.find(request.bytes(), request.offset(3), request.length(3));
            boolean expiryChanges = target.expiryMs() != expiryMs;
            if (expiryChanges) {
                target.expire(request.bytes(), request.offset(3), request.length(3), expiryMs, limits);
            }
            return added || expiryChanges;
        } catch (MemoryExhaustedException full) {
            if (created) {
                call.store().remove(target.record(), call.hash(2));
            }
            throw full;
        }
    }

    /** With the option XX of Valkey 9.2, the reply tells whether the key is missing. */
    private static void sismember(SlotCall call) {
        boolean tellsMissing = call.argc() == 4;
        if (tellsMissing && !call.is(3, "XX")) {
            throw Errors.wrongArity("sismember");
        }
        Request request = call.request();
        SetValue set = SetValue.toRead(call, 1);
        if (set == null && tellsMissing) {
            call.reply().integer(-1);
            return;
        }
        boolean found = set != null && set.contains(request.bytes(), request.offset(2), request.length(2));
        call.reply().integer(found ? 1 : 0);
    }

    private static void smismember(SlotCall call) {
        Request request = call.request();
        SetValue set = SetValue.toRead(call, 1);
        call.reply().array(call.argc() - 2L);
        for (int i = 2; i < call.argc(); i++) {
            boolean found = set != null && set.contains(request.bytes(), request.offset(i), request.length(i));
            call.reply().integer(found ? 1 : 0);
        }
    }

    private static void smembers(SlotCall call) {
        SetValue set = SetValue.toRead(call, 1);
        call.reply().set(set == null ? 0 : set.visibleSize());
        if (set != null) {
            replyMembers(call, set);
        }
    }

    static void replyMembers(SlotCall call, SetValue set) {
        SetCursor cursor = new SetCursor(set);
        while (cursor.next()) {
            cursor.member().reply(call.reply());
        }
    }

    private static void scard(SlotCall call) {
        SetValue set = SetValue.toRead(call, 1);
        call.reply().integer(set == null ? 0 : set.size());
    }
}
