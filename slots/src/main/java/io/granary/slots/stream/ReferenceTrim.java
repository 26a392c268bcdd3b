package io.granary.slots.stream;

import io.granary.slots.stream.DeletionOptions.References;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Trims a stream depending on the groups that refer to its entries. Therefore it examines each entry, even if a whole node will
 * be removed.
 */
final class ReferenceTrim {

    private final StreamValue stream;
    private final NodeWriter writer;
    private final StreamTrim trim;
    private final ConsumerGroups groups;
    private final EntryCursor entry;
    private final @Nullable OlderEffects older;
    /** Whether an earlier entry has stayed. */
    private boolean skipped;
    private long removed;
    private @Nullable StreamId lastRemoved;

    ReferenceTrim(StreamValue stream, StreamTrim trim, @Nullable OlderEffects older) {
        this.stream = stream;
        this.writer = new NodeWriter(stream.tree());
        this.trim = trim;
        this.older = older;
        this.groups = stream.consumerGroups();
        this.entry = stream.entries();
    }

    void run() {
        boolean more = entry.range(StreamId.MIN, StreamId.MAX).next();
        while (more && !(trim.byLength() && stream.length() <= trim.length())) {
            long entries = stream.tree().entries();
            if (trim.limit() > 0 && removed + entries > trim.limit()) {
                return;
            }
            boolean whole = writer.coversNode(trim);
            List<StreamId> node = node(entries);
            node.forEach(this::remove);
            more = whole && !node.getLast().equals(StreamId.MAX) && entry.range(node.getLast().next(), StreamId.MAX).next();
        }
    }

    /** The last ID that was removed, or null. It is also right after memory has run out. */
    @Nullable StreamId lastRemoved() {
        return lastRemoved;
    }

    /** Whether an entry has stayed because a group refers to it. As in Redis, the borders of nodes then decide where MAXLEN stops. */
    boolean hasSkipped() {
        return skipped;
    }

    /** The IDs of the entries in a node. The cursor must be at the first of them. */
    private List<StreamId> node(long entries) {
        List<StreamId> ids = new ArrayList<>();
        do {
            ids.add(entry.id());
        } while (ids.size() < entries && entry.next());
        return ids;
    }

    private void remove(StreamId id) {
        boolean stays = trim.byLength() ? stream.length() <= trim.length() : !trim.isBefore(id.ms(), id.sequence());
        if (stays) {
            return;
        }
        if (trim.references() == References.ACKED && groups.refersTo(id)) {
            skipped = true;
            return;
        }
        if (trim.references() == References.DELREF) {
            groups.forget(id, older);
        }
        if (skipped && older != null) {
            older.beginGap(stream);
        }
        if (entry.find(id.ms(), id.sequence())) {
            writer.delete(entry);
            removed++;
            lastRemoved = id;
            if (skipped && older != null) {
                older.deleted(id);
            }
        }
    }
}
