package io.granary.slots.members;

import io.granary.slots.command.ElementExpiry;
import io.granary.slots.command.Errors;
import io.granary.slots.command.ExpiryConditions;
import io.granary.slots.command.SlotCall;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of SADDEX or ZADDEX behind the key, which may come in any order.
 *
 * @param condition {@code MNX}: no member may exist; {@code MXX}: all must exist; or null
 * @param expiryMs the expiry that the members get, or {@link ExpiringMembers#NO_EXPIRY}
 * @param keepsExpiries whether members that exist keep their expiry: KEEPTTL
 * @param first the first argument behind the number of members
 * @param count the number of members
 */
public record AdditionOptions(@Nullable String condition, long expiryMs, boolean keepsExpiries, int first, int count) {

    private static final int FIRST = 2;

    /** @param together the number of arguments for each member */
    public static AdditionOptions of(SlotCall call, int together) {
        String condition = null;
        long expiryMs = ExpiringMembers.NO_EXPIRY;
        boolean keepsExpiries = false;
        int first = 0;
        int count = 0;
        for (int arg = FIRST; arg < call.argc(); arg++) {
            if (call.is(arg, "MEMBERS")) {
                if (first > 0) {
                    throw Errors.err("MEMBERS keyword specified multiple times");
                }
                count = ExpiryConditions.elements(call, arg + 1, together, Errors.err("invalid number of members"));
                first = arg + 2;
                arg = first + (count * together) - 1;
            } else if (ElementExpiry.isOption(call, arg) || call.is(arg, "KEEPTTL")) {
                if (keepsExpiries || expiryMs != ExpiringMembers.NO_EXPIRY) {
                    throw Errors.err("Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified");
                }
                keepsExpiries = call.is(arg, "KEEPTTL");
                if (!keepsExpiries) {
                    expiryMs = ElementExpiry.ofOption(call, arg++);
                }
            } else if (call.is(arg, "MNX") || call.is(arg, "MXX")) {
                if (condition != null) {
                    throw Errors.err("Only one of MXX or MNX arguments can be specified");
                }
                condition = call.is(arg, "MNX") ? "MNX" : "MXX";
            } else {
                throw Errors.err("unknown argument: " + call.request().toText(arg));
            }
        }
        if (first == 0) {
            throw Errors.err("missing MEMBERS argument");
        }
        return new AdditionOptions(condition, expiryMs, keepsExpiries, first, count);
    }

    /** Whether the members get an expiry. */
    public boolean expires() {
        return expiryMs != ExpiringMembers.NO_EXPIRY;
    }

    /** Whether the expiry has passed, so that the members are removed. */
    public boolean isPast(SlotCall call) {
        return expires() && expiryMs <= call.nowMs() && call.mayRemoveExpired();
    }
}
