package io.granary.slots.transcript;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.types.ValueKinds;
import org.jspecify.annotations.Nullable;

/**
 * Fails if a command has changed data and is then refused. Such a change would not get into the log: replicas would never have it, and
 * the node would lose it with a restart. A command that runs out of memory may keep a part of its changes, because it records this part.
 *
 * <p>The check compares the digests of all keys of the request, as far as they are not large, and looks at the changes that the call has
 * reported.
 */
final class RefusalCheck {

    /** Larger values are left out, so that tests with them do not take long. */
    private static final long VALUE_BYTES_MAX = 64 * 1024;

    private final SlotCall call;
    private final ValueKinds kinds;
    private @Nullable Command<SlotCall> command;
    private long before;

    RefusalCheck(SlotCall call, ValueKinds kinds) {
        this.kinds = kinds;
        this.call = call;
    }

    /** Notes the data before a body runs. The locks of its keys are held. Null turns the check off for one request. */
    void begin(@Nullable Command<SlotCall> next) {
        // a refused command may have removed expired elements, and replicas hear of that
        long dueMs = call.store().earliestFieldExpiryMs();
        // only a large value rounds its expiries up to a whole second
        boolean elementsExpire = (dueMs % 1000 == 0 ? dueMs - 1000 : dueMs) < call.nowMs();
        command = next != null && next.is(CommandFlag.WRITE) && !elementsExpire ? next : null;
        if (command != null) {
            before = digest();
        }
    }

    /** Looks at the data after a body has refused its request. The locks of its keys are held. */
    void refused(String error) {
        if (command != null && !error.equals(Errors.OUT_OF_MEMORY.text()) && (call.changes() > 0 || digest() != before)) {
            throw new AssertionError("a command was refused after it had changed data: " + words(call.request()) + ": " + error);
        }
    }

    private static String words(Request request) {
        StringBuilder words = new StringBuilder();
        for (int i = 0; i < request.count(); i++) {
            words.append(i == 0 ? "" : " ").append(request.toText(i, 100));
        }
        return words.toString();
    }

    private long digest() {
        long[] sum = {0};
        command.keys(call.request(), (argument, flags) -> {
            if ((flags & KeyFlag.NOT_KEY.bit()) == 0) {
                sum[0] = 31 * sum[0] + digest(call.store(), call.find(call.store(), argument));
            }
        });
        return sum[0];
    }

    private long digest(SlotStore store, long record) {
        if (record == SlotStore.NONE || call.hasExpired(store, record) || store.memoryUsage(record) > VALUE_BYTES_MAX) {
            return 0;
        }
        return ValueSum.of(kinds, store, record);
    }
}
