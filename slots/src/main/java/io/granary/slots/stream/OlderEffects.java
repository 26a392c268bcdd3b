package io.granary.slots.stream;

import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.SlotCall;
import org.jspecify.annotations.Nullable;

/**
 * Replicates XDELEX, XACKDEL, and XADD and XTRIM with KEEPREF, DELREF or ACKED as commands of Redis 7. Valkey and Redis 7 lack these
 * commands and options, and a primary cannot tell such replicas from those of Redis 8.
 *
 * <p>Each change of an entry is recorded at once, as a request of its own. So no request grows with the number of IDs, and the effects
 * are complete if memory runs out in the middle of a command.
 */
final class OlderEffects {

    private static final int KEY = 1;

    private final SlotCall call;
    /** Whether a trim removes entries after one that stays. */
    private boolean hasGaps;

    private OlderEffects(SlotCall call) {
        this.call = call;
    }

    /** Returns null if all replicas understand the call itself. Call this method before anything has changed. */
    static @Nullable OlderEffects ifNeeded(SlotCall call) {
        return call.allows(FeatureLevel.V0_7_0) || !call.recording() ? null : new OlderEffects(call);
    }

    /** Replicates the new entry of XADD, without the trim. */
    void added(StreamId id, int firstFieldArg) {
        request("XADD", 3 + call.argc() - firstFieldArg).arg(id.toString()).args(call.request(), firstFieldArg, call.argc());
    }

    void acknowledged(ConsumerGroup group, StreamId id) {
        NumberedNames.Name name = group.name();
        request("XACK", 4).argCopy(name.memory(), name.offset(), name.length()).arg(id.toString());
    }

    void deleted(StreamId id) {
        request("XDEL", 3).arg(id.toString());
    }

    /**
     * Prepares a trim to remove an entry after one that stays. Only XDEL can replicate this. Unlike a trim, XDEL raises the greatest
     * deleted ID, so XSETID must restore it. But XSETID ignores 0-0. The stream then gets 0-1, which keeps the lag of its groups known.
     */
    void beginGap(StreamValue stream) {
        if (stream.maxDeletedId().equals(StreamId.MIN)) {
            stream.maxDeletedId(StreamId.MIN.next());
        }
        hasGaps = true;
    }

    /** Replicates the end of a trim. The gaps are already recorded, so the other removed entries are the oldest ones. */
    void trimmed(StreamValue stream, long removed) {
        if (hasGaps) {
            request("XSETID", 5).arg(stream.lastId().toString()).arg("MAXDELETEDID").arg(stream.maxDeletedId().toString());
        }
        if (removed > 0) {
            request("XTRIM", 4).arg("MAXLEN").arg(stream.length());
        }
    }

    private Effects request(String command, int argc) {
        return call.rewrite(argc).arg(command).arg(call.request(), KEY);
    }
}
