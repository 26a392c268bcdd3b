package io.granary.slots.stream;

import io.granary.slots.command.SlotCall;

/**
 * The number of entries before an ID, if it can be derived without counting them. A stream knows how many entries it ever had, how many
 * it has now, and its greatest deleted ID. So the number is known if no entry after the ID was deleted. As in Redis 8, a group lacks all
 * entries if it has stopped before the first one, and none if there are none.
 */
final class ReadProgress {

    private final long length;
    private final long added;
    private final StreamId firstId;
    private final StreamId lastId;
    private final StreamId maxDeletedId;

    /** @param stream must not change while this object is used */
    ReadProgress(StreamValue stream) {
        length = stream.length();
        added = stream.entriesAdded();
        lastId = stream.lastId();
        maxDeletedId = stream.maxDeletedId();
        // the first node begins with its first entry, unless this was deleted; files of Redis 6 do not count such entries as added
        firstId = length > 0 && added == length && !stream.firstNodeHasDeleted() ? stream.firstNodeId() : stream.firstId();
    }

    /** Whether an entry with this or a greater ID may have been deleted. */
    private boolean hasDeletedFrom(StreamId id) {
        return length > 0 && !maxDeletedId.equals(StreamId.MIN) && !id.isAfter(maxDeletedId);
    }

    /**
     * The number of entries that a group has read after it has read this entry, or {@link ConsumerGroup#UNKNOWN}.
     *
     * @param before the last entry that the group had read before
     */
    long afterEntry(StreamId entry, StreamId before, long readBefore) {
        if (readBefore != ConsumerGroup.UNKNOWN && !firstId.isAfter(before) && !hasDeletedFrom(before)) {
            return readBefore + 1;
        }
        return added == 0 ? readBefore : upTo(entry);
    }

    /** The number of entries up to an ID that the stream ever had, or {@link ConsumerGroup#UNKNOWN}. */
    long upTo(StreamId id) {
        int toLast = id.compareTo(lastId);
        if (added == 0 || toLast == 0 || (length == 0 && toLast < 0)) {
            return added;
        }
        if (toLast < 0 && (maxDeletedId.equals(StreamId.MIN) || firstId.isAfter(maxDeletedId))) {
            int toFirst = id.compareTo(firstId);
            if (toFirst <= 0) {
                return toFirst < 0 ? added - length : added - length + 1;
            }
        }
        return ConsumerGroup.UNKNOWN;
    }

    /** Replies how many entries a group has not read yet, or null if this is unknown. */
    void replyLag(SlotCall call, ConsumerGroup group) {
        StreamId last = group.lastId();
        if (length == 0 || (firstId.isAfter(last) && firstId.isAfter(maxDeletedId))) {
            call.reply().integer(length);
            return;
        }
        boolean counted = group.entriesRead() != ConsumerGroup.UNKNOWN && !hasDeletedFrom(last);
        long read = counted ? group.entriesRead() : upTo(last);
        if (read == ConsumerGroup.UNKNOWN) {
            call.reply().nullBulk();
        } else {
            call.reply().integer(added - read);
        }
    }
}
