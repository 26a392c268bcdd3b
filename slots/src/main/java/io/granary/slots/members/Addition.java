package io.granary.slots.members;

import io.granary.resp.Request;
import io.granary.slots.command.Effects;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import org.jspecify.annotations.Nullable;

/** A call of SADDEX or ZADDEX, which adds members and sets their expiry. */
public abstract class Addition<T extends ExpiringMembers> {

    protected final SlotCall call;
    protected final Request request;
    protected final AdditionOptions options;
    private final MemberFamily family;
    private final int together;

    /** The argument that is the first member, and the one behind all members. */
    private final int first;

    private final int end;

    /** @param together the number of arguments for each member, of which the member itself is the last one */
    protected Addition(SlotCall call, MemberFamily family, int together) {
        this.call = call;
        this.request = call.request();
        this.options = AdditionOptions.of(call, together);
        this.family = family;
        this.together = together;
        first = options.first() + together - 1;
        end = first + options.count() * together;
    }

    /** The value to which members are added. {@code present} is null if the key does not exist; then this method creates it. */
    protected abstract T toGrow(@Nullable T present);

    /** Adds the member in an argument, or gives it its new data. */
    protected abstract void add(T members, int arg);

    /** Replicates a member that got only a part of its new data before memory ran out. */
    protected abstract void repeatPart(T members, int arg);

    /** Runs the call for the value of the first key, or for null if the key does not exist. */
    public final void run(@Nullable T members) {
        if (options.condition() != null && !isMet(members)) {
            call.reply().integer(0);
            return;
        }
        if (options.isPast(call)) {
            remove(members);
        } else {
            addAll(toGrow(members));
        }
        call.reply().integer(1);
    }

    private boolean isMet(@Nullable T members) {
        int present = 0;
        for (int arg = first; members != null && arg < end; arg += together) {
            present += MemberFamily.findLive(call, members, arg) ? 1 : 0;
        }
        return present == ("MXX".equals(options.condition()) ? options.count() : 0);
    }

    /** An expiry in the past removes the members that exist, and adds none. */
    private void remove(@Nullable T members) {
        for (int arg = first; members != null && arg < end; arg += together) {
            if (members.remove(request.bytes(), request.offset(arg), request.length(arg))) {
                call.changedMany(1);
                if (call.recording()) {
                    call.rewrite(3).arg(family.removalCommand()).arg(request, 1).arg(request, arg);
                }
            }
        }
        if (members != null && call.changes() > 0) {
            call.alsoChanged(call.store(), 1, family.removalEvent());
            MemberFamily.removeIfEmpty(call, 1, members);
        }
    }

    private void addAll(T members) {
        int arg = first;
        try {
            for (; arg < end; arg += together) {
                add(members, arg);
                call.changedMany(1);
            }
        } catch (MemoryExhaustedException full) {
            boolean present = MemberFamily.findLive(call, members, arg);
            report(members, arg);
            if (present) {
                repeatPart(members, arg);
            }
            throw full;
        }
        report(members, end);
    }

    /** Reports and replicates the members before an argument, which were added. */
    private void report(T members, int behind) {
        if (members.size() == 0) {
            call.store().remove(members.record(), call.hash(1));
            return;
        }
        int arguments = behind - first;
        if (arguments == 0) {
            return;
        }
        call.alsoChanged(call.store(), 1, family.event("add"));
        if (options.expires()) {
            call.alsoChanged(call.store(), 1, family.event("expire"));
        }
        if (call.recording()) {
            int option = options.expires() ? 2 : options.keepsExpiries() ? 1 : 0;
            Effects effects = call.rewrite(4 + option + arguments).arg(family.command("ADDEX")).arg(request, 1);
            if (options.expires()) {
                effects.arg("PXAT").arg(options.expiryMs());
            } else if (options.keepsExpiries()) {
                effects.arg("KEEPTTL");
            }
            effects.arg("MEMBERS").arg(arguments / together).args(request, options.first(), options.first() + arguments);
        }
    }
}
