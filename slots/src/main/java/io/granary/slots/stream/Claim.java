package io.granary.slots.stream;

import io.granary.slots.command.SlotCall;
import java.util.ArrayList;
import java.util.List;

/** Assigns pending entries to the consumer that XCLAIM or XAUTOCLAIM names, and replies them one by one. */
final class Claim {

    private static final int KEY = 1;
    private static final int GROUP = 2;
    private static final int CONSUMER = 3;

    /** Released entries have small numbers in place of delivery times; see {@link ConsumerGroup#release}. */
    private static final long RELEASED_MS_MAX = 1L << 40;

    private final SlotCall call;
    private final ConsumerGroup group;
    private final ClaimOptions options;
    private final PendingEntries pending;
    private final EntryCursor entries;
    private final GroupEffects effects;
    private final boolean isNewConsumer;
    /** Whether a master has released the entry by XNACK. */
    private final boolean releases;
    private final Consumer consumer;
    private final List<StreamId> deleted = new ArrayList<>();
    private long claimed;

    /** Looks up the consumer, and creates it if it does not exist. */
    Claim(SlotCall call, StreamValue stream, ConsumerGroup group, ClaimOptions options) {
        this.call = call;
        this.group = group;
        this.options = options;
        this.pending = group.pending();
        this.entries = stream.entries();
        this.effects = new GroupEffects(call, KEY, GROUP);
        call.store().keep(stream.record());
        call.repeatNothing();
        Consumer found = GroupArguments.consumer(call, group, CONSUMER);
        this.isNewConsumer = found == null;
        this.releases = call.settings().streamed() && call.request().length(CONSUMER) == 0
                && options.deliveredMs() < RELEASED_MS_MAX && (found == null || found.isReleaseList());
        if (options.deliveredMs() < group.deliveredSinceMs()) {
            group.deliveredSinceMs(options.deliveredMs());
        }
        this.consumer = found != null ? found : GroupArguments.createConsumer(call, group, KEY, CONSUMER);
    }

    GroupEffects effects() {
        return effects;
    }

    /** The number of claimed entries. */
    long claimed() {
        return claimed;
    }

    /** The IDs of pending entries that were already deleted from the stream. They are no longer pending. */
    List<StreamId> deleted() {
        return deleted;
    }

    /** Whether a replicated request already contains the last ID of the group. */
    boolean isRepeated() {
        return claimed > 0 || !deleted.isEmpty();
    }

    /** The length of the stream's entry for the present pending one; 0 if it is deleted. */
    static long entryBytes(EntryCursor entries, PendingEntries pending) {
        return entries.find(pending.ms(), pending.sequence()) ? entries.bytes() : 0;
    }

    /** Whether there is memory to claim the present pending entry, too. The reply has begun at the mark. */
    boolean hasMemory(long mark) {
        return ReplyLimit.hasMemory(call, mark, claimed + deleted.size(), options.justId() ? 0 : entryBytes(entries, pending));
    }

    /** Claims the present pending entry if its last delivery was at least {@code minIdleMs} ago. */
    void pending(long minIdleMs) {
        if (!repeatsRelease() && !entries.find(pending.ms(), pending.sequence())) {
            effects.dropped(pending, group);
            deleted.add(pending.id());
            pending.remove();
            call.changedMany(1);
        } else if (minIdleMs == 0 || call.nowMs() - pending.deliveredMs() >= minIdleMs) {
            claim(pending.ms(), pending.sequence(), pending.deliveries());
        }
    }

    /**
     * Whether the request repeats an XNACK of the present entry, which stays pending even if it is deleted. XNACK gives the entry a new
     * number. A request with the number that it already has means that the primary has dropped it: see {@link GroupEffects#dropped}.
     */
    private boolean repeatsRelease() {
        return releases && options.justId()
                && (pending.consumer() != consumer.number() || pending.deliveredMs() != options.deliveredMs());
    }

    /**
     * Makes an entry pending that was not pending, if it exists in the stream. A primary leaves out JUSTID only for a deleted entry that is
     * pending in a moved stream. Older versions and Redis ignore that request.
     */
    void missing(StreamId id) {
        if (entries.find(id.ms(), id.sequence())) {
            claim(id.ms(), id.sequence(), 1);
        } else if (call.settings().streamed() && !options.justId()) {
            pending.put(group.number(), id.ms(), id.sequence(), consumer.number(), options.deliveredMs(), options.deliveriesAfter(1));
            call.changedMany(1);
            call.repeatPart(call.argc());
        }
    }

    private void claim(long ms, long sequence, long deliveriesBefore) {
        pending.put(group.number(), ms, sequence, consumer.number(),
                options.deliveredMs(), options.deliveriesAfter(deliveriesBefore));
        effects.claimed(pending, CONSUMER, group.lastId());
        call.changedMany(1);
        claimed++;
        if (options.justId()) {
            StreamReply.id(call, ms, sequence);
        } else {
            StreamReply.entry(call, entries);
        }
    }

    /** Updates the time when the consumer was last seen. */
    void end() {
        if (releases) {
            consumer.times(0, Math.max(options.deliveredMs(), consumer.activeMs()));
            return;
        }
        consumer.times(call.nowMs(), claimed > 0 ? call.nowMs() : consumer.activeMs());
        if (isNewConsumer && claimed == 0) {
            effects.consumerCreated(CONSUMER);
        }
    }
}
