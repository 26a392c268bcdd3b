package io.granary.slots.members;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.Effects;
import io.granary.slots.command.ElementExpiry;
import io.granary.slots.command.ExpiryConditions;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The commands that set, read and remove the expiries of members. They do the same in each family. */
public final class MemberExpiryCommands {

    private static final int TIME = 2;
    private static final int NO_MEMBER = -2;
    private static final int NO_EXPIRY = -1;
    private static final int CONDITION_NOT_MET = 0;
    private static final int DONE = 1;
    private static final int REMOVED = 2;

    private final MemberFamily family;

    public MemberExpiryCommands(MemberFamily family) {
        this.family = family;
    }

    public List<Command<SlotCall>> table() {
        String members = family.element() + "s";
        return Command.family(
                family.group(),
            setting("EXPIRE", "seconds", "Sets the expiry of " + members + " in seconds.", call -> expire(call, 1000, call.nowMs())),
            setting("PEXPIRE", "milliseconds", "Sets the expiry of " + members + " in milliseconds.",
                    call -> expire(call, 1, call.nowMs())),
            setting("EXPIREAT", "unix-time-seconds", "Sets the expiry of " + members + " to a Unix timestamp in seconds.",
                    call -> expire(call, 1000, 0)),
            setting("PEXPIREAT", "unix-time-milliseconds", "Sets the expiry of " + members + " to a Unix timestamp in milliseconds.",
                    call -> expire(call, 1, 0)),
            reading("TTL", "Returns the time to live of " + members + " in seconds.",
                    call -> tell(call, expiryMs -> (expiryMs + 999 - call.nowMs()) / 1000)),
            reading("PTTL", "Returns the time to live of " + members + " in milliseconds.",
                    call -> tell(call, expiryMs -> expiryMs - call.nowMs())),
            reading("EXPIRETIME", "Returns the expiry of " + members + " as a Unix timestamp in seconds.",
                    call -> tell(call, expiryMs -> (expiryMs + 999) / 1000)),
            reading("PEXPIRETIME", "Returns the expiry of " + members + " as a Unix timestamp in milliseconds.",
                    call -> tell(call, expiryMs -> expiryMs)),
            writing("PERSIST", "key", "Removes the expiry of " + members + ".", this::persist));
    }

    private Command<SlotCall> setting(String name, String time, String summary, Body<SlotCall> body) {
        Command<SlotCall> row = writing(name, "key " + time + " [NX | XX | GT | LT]", summary, body);
        // Redis does not give this flag to the commands for hashes
        return family.isHash() ? row : row.flags(DENYOOM);
    }

    private Command<SlotCall> writing(String name, String arguments, String summary, Body<SlotCall> body) {
        Command<SlotCall> row = command(name, arguments, summary, body).flags(WRITE, FAST).keys(RW, UPDATE);
        // Redis 7.4 has the commands only for hashes
        return family.isHash() ? row : row.since(FeatureLevel.V0_7_0);
    }

    private Command<SlotCall> reading(String name, String summary, Body<SlotCall> body) {
        return command(name, "key", summary, body).flags(READONLY, FAST).keys(RO, ACCESS);
    }

    /** @param arguments the synopsis before the members */
    private Command<SlotCall> command(String name, String arguments, String summary, Body<SlotCall> body) {
        String member = family.element();
        String synopsis = arguments + " " + family.keyword() + " <num" + member + "s " + member + " [" + member + " ...]>";
        return Command.of(family.command(name), synopsis, body)
                .doc(family.since(), "O(N) where N is the number of specified " + member + "s", summary);
    }

    // -- SEXPIRE

    /**
     * Sets expiries.
     *
     * @param unitMs the unit of the time in the request
     * @param baseMs the time from which it counts
     */
    private void expire(SlotCall call, long unitMs, long baseMs) {
        ExpiringMembers members = family.toWrite(call, 1);
        long expiryMs = ElementExpiry.ms(call, TIME, unitMs, baseMs);
        ExpiryConditions conditions = ExpiryConditions.of(call, family.element());
        call.reply().array(conditions.count());
        if (members == null) {
            for (int i = 0; i < conditions.count(); i++) {
                call.reply().integer(NO_MEMBER);
            }
            return;
        }
        family.prepare(members);
        int[] set = new int[conditions.count()];
        int count = 0;
        boolean removed = false;
        try {
            for (int arg = conditions.first(); arg < conditions.first() + conditions.count(); arg++) {
                int result = expire(call, members, arg, expiryMs, conditions);
                call.reply().integer(result);
                removed |= result == REMOVED;
                if (result == DONE) {
                    set[count++] = arg;
                }
            }
        } catch (MemoryExhaustedException full) {
            // the members so far keep their new expiries, also on replicas
            end(call, members, removed, expiryMs, conditions, set, count);
            throw full;
        }
        end(call, members, removed, expiryMs, conditions, set, count);
    }

    private void end(
            SlotCall call, ExpiringMembers members, boolean removed, long expiryMs, ExpiryConditions conditions, int[] set, int count) {
        call.repeatNothing();
        if (removed) {
            call.alsoChanged(call.store(), 1, family.removalEvent());
        }
        if (count > 0) {
            // a hash has one event, which names all fields
            if (!removed || !family.isHash()) {
                call.alsoChanged(call.store(), 1, family.event("expire"));
            }
            repeat(call, expiryMs, conditions.condition(), set, count);
        }
        MemberFamily.removeIfEmpty(call, 1, members);
    }

    private int expire(SlotCall call, ExpiringMembers members, int arg, long expiryMs, ExpiryConditions conditions) {
        Request request = call.request();
        if (!MemberFamily.findLive(call, members, arg)) {
            return NO_MEMBER;
        }
        if (!conditions.areMet(members.expiryMs(), expiryMs)) {
            return CONDITION_NOT_MET;
        }
        if (expiryMs > call.nowMs() || !call.mayRemoveExpired()) {
            members.expire(request.bytes(), request.offset(arg), request.length(arg), expiryMs, call.settings().limits());
            family.changed(call, 1, arg);
            return DONE;
        }
        members.remove(request.bytes(), request.offset(arg), request.length(arg));
        family.changed(call, 1, arg);
        if (call.recording()) {
            call.precede(3).arg(family.removalCommand()).arg(request, 1).arg(request, arg);
        }
        return REMOVED;
    }

    /** Replicates the new expiries of the members that have got one. */
    private void repeat(SlotCall call, long expiryMs, @Nullable String condition, int[] set, int count) {
        if (!call.recording()) {
            return;
        }
        Request request = call.request();
        Effects effects = call.rewrite((condition == null ? 5 : 6) + count).arg(family.command("PEXPIREAT")).arg(request, 1)
                .arg(expiryMs);
        if (condition != null) {
            effects.arg(condition);
        }
        effects.arg(family.keyword()).arg(count);
        for (int i = 0; i < count; i++) {
            effects.arg(request, set[i]);
        }
    }

    // -- STTL, SPERSIST

    /** Replies the expiries. {@code form} converts each from unix time in milliseconds to the number that the command replies. */
    private void tell(SlotCall call, LongUnaryOperator form) {
        ExpiringMembers members = family.toRead(call, 1);
        call.reply().array(family.count(call));
        for (int arg = 4; arg < call.argc(); arg++) {
            if (members == null || !MemberFamily.findLive(call, members, arg)) {
                call.reply().integer(NO_MEMBER);
            } else {
                long expiryMs = members.expiryMs();
                call.reply().integer(expiryMs == ExpiringMembers.NO_EXPIRY ? NO_EXPIRY : form.applyAsLong(expiryMs));
            }
        }
    }

    private void persist(SlotCall call) {
        ExpiringMembers members = family.toWrite(call, 1);
        call.reply().array(family.count(call));
        int arg = 4;
        try {
            for (; arg < call.argc(); arg++) {
                call.reply().integer(members == null ? NO_MEMBER : persist(call, members, arg));
            }
        } finally {
            // also if memory has run out: the members so far have lost their expiries
            if (members != null && call.changes() > 0) {
                endPersist(call, members, arg);
            }
        }
    }

    /** Reports the call for the members before an argument. Replicas do not get the expired ones, because they would keep them for ever. */
    private void endPersist(SlotCall call, ExpiringMembers members, int end) {
        call.alsoChanged(call.store(), 1, family.event("persist"));
        if (!call.recording() || (end == call.argc() && !members.mayHaveExpired(call.nowMs()))) {
            return;
        }
        Request request = call.request();
        int[] live = IntStream.range(4, end)
                .filter(arg -> !members.find(request.bytes(), request.offset(arg), request.length(arg)) || !call.isPast(members.expiryMs()))
                .toArray();
        Effects effects = call.rewrite(4 + live.length).arg(family.command("PERSIST")).arg(request, 1).arg(family.keyword())
                .arg(live.length);
        for (int arg : live) {
            effects.arg(request, arg);
        }
    }

    private int persist(SlotCall call, ExpiringMembers members, int arg) {
        Request request = call.request();
        if (!MemberFamily.findLive(call, members, arg)) {
            return NO_MEMBER;
        }
        if (members.expiryMs() == ExpiringMembers.NO_EXPIRY) {
            return NO_EXPIRY;
        }
        members.expire(request.bytes(), request.offset(arg), request.length(arg), ExpiringMembers.NO_EXPIRY,
                call.settings().limits());
        // all fields of a hash count as one change
        family.changed(call, family.isHash() && call.changes() > 0 ? 0 : 1, arg);
        return DONE;
    }
}
