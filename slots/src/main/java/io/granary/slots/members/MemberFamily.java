package io.granary.slots.members;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Errors;
import io.granary.slots.command.ExpiringValue;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** One of the types whose members expire. The names of its commands begin with its letter. The members of a hash are its fields. */
public abstract class MemberFamily {

    private final String letter;
    private final String eventLetter;
    private final String removalCommand;
    private final String removalEvent;
    private final String element;
    private final String keyword;
    private final String countRefusal;
    private final Group group;
    private final String since;

    /**
     * @param letter an uppercase letter
     * @param removal the name of the command that removes members, without the letter
     * @param element what the commands call a member
     * @param since the version of Redis that brought the commands
     */
    protected MemberFamily(String letter, String removal, String element, Group group, String since) {
        this.letter = letter;
        this.eventLetter = letter.toLowerCase(Locale.ROOT);
        this.removalCommand = letter + removal;
        this.removalEvent = removalCommand.toLowerCase(Locale.ROOT);
        this.element = element;
        this.keyword = element.toUpperCase(Locale.ROOT) + "S";
        this.countRefusal = "Number of " + element + "s must be a positive integer";
        this.group = group;
        this.since = since;
    }

    /** The value of a key for a command that only reads it, or null if the key does not exist. */
    protected abstract @Nullable ExpiringMembers toRead(SlotCall call, int keyArg);

    /** The value of a key for a command that changes it, or null if the key does not exist. */
    protected abstract @Nullable ExpiringMembers toWrite(SlotCall call, int keyArg);

    /** Called before members get an expiry. */
    protected void prepare(ExpiringMembers members) {
        // Overridden if an expiry needs room.
    }

    final Group group() {
        return group;
    }

    /** The version that brought the commands, as in {@link io.granary.slots.command.CommandDoc}. */
    public final String since() {
        return since;
    }

    /** The name of a command of this family. */
    final String command(String withoutLetter) {
        return letter + withoutLetter;
    }

    /** The name of an event in keyspace notifications. */
    final String event(String withoutLetter) {
        return eventLetter + withoutLetter;
    }

    final String removalCommand() {
        return removalCommand;
    }

    final String removalEvent() {
        return removalEvent;
    }

    final String element() {
        return element;
    }

    /** The word before the members in a request: {@code FIELDS} or {@code MEMBERS}. */
    final String keyword() {
        return keyword;
    }

    /** The number of members in a request without conditions, such as {@code HTTL key FIELDS 2 a b}. */
    public final int count(SlotCall call) {
        if (!call.is(2, keyword)) {
            throw Errors.err("Mandatory argument " + keyword + " is missing or not at the right position");
        }
        long count = Arguments.atLeast(1, call.request(), 3, countRefusal);
        if (count != call.argc() - 4) {
            throw Errors.err("The `num" + element + "s` parameter must match the number of arguments");
        }
        return (int) count;
    }

    /** Hashes follow Redis in details in which the other types differ. For example, their events name the fields that have changed. */
    final boolean isHash() {
        return group == Group.HASH;
    }

    /** Runs HDEL, SREM or ZREM. */
    public final void remove(SlotCall call) {
        ExpiringMembers members = toWrite(call, 1);
        if (members != null) {
            remove(call, members);
        }
        call.reply().integer(call.changes());
    }

    private void remove(SlotCall call, ExpiringMembers members) {
        Request request = call.request();
        int arg = 2;
        try {
            for (; arg < call.argc() && members.size() > 0; arg++) {
                // HDEL counts an expired field as removed
                if (!isHash()) {
                    removeIfExpired(call, 1, members, arg);
                }
                if (members.remove(request.bytes(), request.offset(arg), request.length(arg))) {
                    changed(call, 1, arg);
                }
            }
        } catch (MemoryExhaustedException full) {
            call.keepPart(members.record(), false, arg, removalEvent);
            throw full;
        }
        if (call.changes() > 0) {
            call.alsoChanged(call.store(), 1, removalEvent);
        }
        removeIfEmpty(call, 1, members);
    }

    /** Notes changes of the member in an argument. */
    final void changed(SlotCall call, int changes, int arg) {
        call.changedMany(changes);
        if (isHash()) {
            call.field(arg);
        }
    }

    // -- expired members, which only a primary removes

    /** Finds the member in an argument, unless it has expired. */
    public static boolean findLive(SlotCall call, ExpiringMembers members, int arg) {
        Request request = call.request();
        return members.find(request.bytes(), request.offset(arg), request.length(arg)) && !call.isPast(members.expiryMs());
    }

    /**
     * Removes the member in an argument if it has expired, also on replicas. A command that adds members calls this method first,
     * because it would otherwise find the old member there.
     */
    public final void removeIfExpired(SlotCall call, int keyArg, ExpiringMembers members, int memberArg) {
        Request request = call.request();
        if (members.mayHaveExpired(call.nowMs())
                && members.find(request.bytes(), request.offset(memberArg), request.length(memberArg))
                && call.isPast(members.expiryMs())) {
            if (call.recording()) {
                call.precede(3).arg(removalCommand).arg(request, keyArg).arg(request, memberArg);
            }
            members.remove(request.bytes(), request.offset(memberArg), request.length(memberArg));
            call.store().expiredField();
            call.alsoChanged(call.store(), keyArg, event("expired"));
        }
    }

    /**
     * Removes all expired members, if this node may do so. Commands that need all members call this method first.
     *
     * @return whether no member is left, so that the key was removed
     */
    public final boolean removeExpired(SlotCall call, int keyArg, ExpiringMembers members) {
        return call.mayRemoveExpired() && replaceExpired(call, keyArg, members);
    }

    /**
     * As {@link #removeExpired}, for a command that changes the value. It removes the members also on a replica with clients that write.
     * Only for commands of the primary, expired members remain.
     */
    public final boolean replaceExpired(SlotCall call, int keyArg, ExpiringMembers members) {
        if (call.visibleFromMs() == 0 || !members.mayHaveExpired(call.nowMs())) {
            return false;
        }
        int removed;
        do {
            removed = members.expire(call.nowMs(), ExpiringValue.REMOVED_AT_ONCE, member -> {
                if (call.recording()) {
                    call.precede(3).arg(removalCommand).arg(call.request(), keyArg).argCopy(member);
                }
                call.store().expiredField();
                if (isHash()) {
                    call.field(member.bytes(), member.offset(), member.length());
                }
            });
            if (removed > 0) {
                call.alsoChanged(call.store(), keyArg, event("expired"));
            }
            if (members.isEmpty()) {
                return removeIfEmpty(call, keyArg, members);
            }
            if (removed == ExpiringValue.REMOVED_AT_ONCE) {
                call.beginAgain();
            }
        } while (removed == ExpiringValue.REMOVED_AT_ONCE);
        return false;
    }

    /** Removes the key if no member is left. Returns whether it did. */
    public static boolean removeIfEmpty(SlotCall call, int keyArg, ExpiringMembers members) {
        if (members.size() > 0) {
            return false;
        }
        call.removeEmpty(keyArg, members.record());
        return true;
    }
}
