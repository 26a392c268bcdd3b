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

    ReferenceTrim(StreamValue stream, NodeWriter writer, StreamTrim trim, @Nullable OlderEffects older) {
        this.stream = stream;
        this.writer = writer;
        this.trim = trim;
        this.older = older;
        this.groups = stream.consumerGroups();
        this.entry = stream.entries();
    }

    /** Returns the last ID that was removed, or null. */
    @Nullable StreamId run() {
        boolean more = entry.range(StreamId.MIN, StreamId.MAX).next();
        while (more && !(trim.byLength() && stream.length() <= trim.length())) {
            long entries = stream.tree().entries();
            if (trim.limit() > 0 && removed + entries > trim.limit()) {
                return lastRemoved;
            }
            boolean whole = writer.coversNode(trim);
            List<StreamId> node = node(entries);
            node.forEach(this::remove);
            more = whole && entry.range(node.getLast().next(), StreamId.MAX).next();
        }
        return lastRemoved;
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
        if (stays || trim.references() == References.ACKED && groups.refersTo(id)) {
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
