package io.granary.slots.stream;

import io.granary.slots.command.SlotCall;

/** The limits for the whole reply of XREAD and XREADGROUP: MAXCOUNT and MAXSIZE. The first entry is always replied. */
final class ReplyLimit {

    /** About what a delivery takes beside the reply: its pending entry, and its request for replicas. */
    private static final long DELIVERY_BYTES = 400;

    private final SlotCall call;
    private final long entriesMax;
    private final long bytesMax;
    private final long begin;
    private long entries;
    private boolean reached;

    /** @param bytesMax the maximum length of the reply in bytes */
    ReplyLimit(SlotCall call, long entriesMax, long bytesMax) {
        this.call = call;
        this.entriesMax = entriesMax;
        this.bytesMax = bytesMax;
        this.begin = call.reply().buffer().mark();
    }

    /** Ends the reply before an entry for which there is no memory. A delivery cannot be taken back, so it must not fail later. */
    boolean mayDeliver(EntryCursor entry) {
        reached |= entries > 0 && !hasMemory(call, begin, entries, entry.bytes());
        return !reached;
    }

    /** Whether there is memory for a further entry after so many deliveries, whose reply has begun at a mark. */
    static boolean hasMemory(SlotCall call, long mark, long deliveries, long entryBytes) {
        return call.mayGrow(call.reply().buffer().mark() - mark + deliveries * DELIVERY_BYTES, entryBytes);
    }

    /** Whether no entry can follow. */
    boolean isReached() {
        return reached;
    }

    /** Decides on an entry that was written to the reply. Returns false if it is too much, and removes it from the reply. */
    boolean admits(long mark) {
        if (entries > 0 && call.reply().buffer().mark() - begin > bytesMax) {
            call.reply().buffer().rewind(mark);
            reached = true;
            return false;
        }
        entries++;
        reached = entries == entriesMax;
        return true;
    }
}
