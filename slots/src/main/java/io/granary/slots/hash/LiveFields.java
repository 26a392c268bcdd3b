package io.granary.slots.hash;

import io.granary.resp.Request;
import io.granary.slots.command.SlotCall;
import org.jspecify.annotations.Nullable;

/**
 * Hides expired fields from clients. A command that accesses an expired field removes it, if this node may do so, and
 * replicates an HDEL.
 */
public final class LiveFields {

    private LiveFields() {}

    /** Finds the field in argument {@code arg}. An expired field is removed and not found. The hash may be empty afterwards. */
    public static boolean find(SlotCall call, HashValue hash, int arg) {
        return find(call, hash, arg, "hexpired");
    }

    /**
     * As {@link #find(SlotCall, HashValue, int)}, for a command that sets the field. It removes an expired field also while none may
     * expire. Replicas would otherwise find the old value.
     */
    public static boolean findToSet(SlotCall call, HashValue hash, int arg) {
        return find(call, hash, arg, "hexpired", true);
    }

    /** Removes the expired ones among these fields, with one event for all of them. The hash may be empty afterwards. */
    static void removeExpired(SlotCall call, HashValue hash, FieldArguments fields) {
        long before = hash.size();
        try {
            for (int i = 0; i < fields.count() && hash.size() > 0; i++) {
                find(call, hash, fields.field(i), null);
            }
        } finally {
            if (hash.size() < before) {
                call.alsoChanged(call.store(), 1, "hexpired");
            }
        }
    }

    /** As {@link #find(SlotCall, HashValue, int)}. {@code event} is published if the field has expired; null for none. */
    static boolean find(SlotCall call, HashValue hash, int arg, @Nullable String event) {
        return find(call, hash, arg, event, call.mayRemoveExpired());
    }

    private static boolean find(SlotCall call, HashValue hash, int arg, @Nullable String event, boolean removes) {
        Request request = call.request();
        if (!hash.find(request.bytes(), request.offset(arg), request.length(arg))) {
            return false;
        }
        if (!call.isPast(hash.expiryMs())) {
            return true;
        }
        if (removes) {
            if (call.recording()) {
                call.precede(3).arg("HDEL").arg(request, 1).arg(request, arg);
            }
            hash.remove(request.bytes(), request.offset(arg), request.length(arg));
            call.store().expiredField();
            call.field(arg);
            call.alsoChanged(call.store(), 1, event);
        }
        return false;
    }
}
