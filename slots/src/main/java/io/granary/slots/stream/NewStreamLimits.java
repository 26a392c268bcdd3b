package io.granary.slots.stream;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.memory.MemoryExhaustedException;

/**
 * The limits for {@link IdempotentIds} that a new stream gets from {@code stream-idmp-duration} and {@code stream-idmp-maxsize}.
 *
 * <p>The stream keeps them, so a later change of the directives does not affect it. Replicas and the append-only file get them as
 * an XCFGSET behind the request that creates the stream, because other values may be configured where this request is repeated. A
 * stream with the default values stores and repeats nothing.
 */
final class NewStreamLimits {

    private NewStreamLimits() {}

    /** Sets the limits of a stream that the call has just created. Returns whether the call must {@link #repeat} them. */
    static boolean set(SlotCall call, StreamValue stream) {
        CollectionLimits limits = call.settings().limits();
        boolean areDefault = limits.idempotentSeconds() == IdempotentIds.DEFAULT_SECONDS
                && limits.idempotentEntries() == IdempotentIds.DEFAULT_MAXIMUM;
        // An older replica cannot have such limits. The directives must not keep clients from adding entries during an upgrade.
        if (areDefault || call.settings().streamed() || !call.allows(FeatureLevel.V0_7_0)) {
            return false;
        }
        try {
            new IdempotentIds(stream).configure(limits.idempotentSeconds(), limits.idempotentEntries());
        } catch (MemoryExhaustedException _) {
            // the entry matters more than its limits
            return false;
        }
        call.store().encoding(stream.record(), Encoding.STREAM_IDEMPOTENT.code);
        return true;
    }

    /** Replicates the limits after the request that creates the stream, and before its first idempotent ID. */
    static void repeat(SlotCall call, int keyArg) {
        if (call.recording()) {
            CollectionLimits limits = call.settings().limits();
            call.follow(6).arg("XCFGSET").arg(call.request(), keyArg)
                    .arg("IDMP-DURATION").arg(limits.idempotentSeconds()).arg("IDMP-MAXSIZE").arg(limits.idempotentEntries());
        }
    }
}
