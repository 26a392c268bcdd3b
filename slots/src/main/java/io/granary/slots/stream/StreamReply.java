package io.granary.slots.stream;

import io.granary.slots.command.SlotCall;
import java.lang.foreign.MemorySegment;

/** Replies IDs and entries of streams. */
final class StreamReply {

    private StreamReply() {}

    /** Replies an ID as a bulk string. */
    static void id(SlotCall call, long ms, long sequence) {
        MemorySegment text = call.scratch(StreamId.TEXT_BYTES_MAX);
        call.reply().bulk(text, 0, StreamId.write(ms, sequence, text));
    }

    static void id(SlotCall call, StreamId id) {
        id(call, id.ms(), id.sequence());
    }

    /** Replies the name of a group or a consumer. */
    static void name(SlotCall call, NumberedNames.Name name) {
        call.reply().bulk(name.memory(), name.offset(), name.length());
    }

    /** Replies an entry: its ID, and an array of its fields and values. */
    static void entry(SlotCall call, EntryCursor entry) {
        call.reply().array(2);
        id(call, entry.ms(), entry.sequence());
        entry.replyFields(call.reply());
    }

    /**
     * Replies the entries of a cursor in one array.
     *
     * @param max the maximum number of entries; 0 for all
     * @return the number of replied entries
     */
    static long entries(SlotCall call, EntryCursor entries, long max) {
        return entries(call, entries, max, new ReplyLimit(call, Long.MAX_VALUE, Long.MAX_VALUE));
    }

    /** As the other method, for a part of a limited reply. */
    static long entries(SlotCall call, EntryCursor entries, long max, ReplyLimit limit) {
        long mark = call.reply().buffer().mark();
        long count = 0;
        while ((max == 0 || count < max) && !limit.isReached() && entries.next()) {
            long before = call.reply().buffer().mark();
            entry(call, entries);
            count += limit.admits(before) ? 1 : 0;
        }
        call.reply().arrayBefore(mark, count);
        return count;
    }
}
