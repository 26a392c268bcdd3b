package io.granary.node.tracking;

import io.granary.node.client.ClientSession;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The changed keys of one prefix that its clients have not been told about yet. */
final class PrefixChanges {

    /** The highest memory for the names of changed keys. Beyond it the clients are told to drop all keys. */
    private static final long BYTES_MAX = Invalidations.BYTES_MAX;

    /** The approximate memory of a key on the heap, in bytes, beside its name. */
    private static final int KEY_BYTES = 80;

    /** The changed keys. Each has the ID of the client that has changed it last, or 0. */
    private final TreeMap<byte[], Long> changed = new TreeMap<>(Arrays::compareUnsigned);
    private long bytes;
    private boolean tooMany;

    void add(byte[] key, @Nullable ClientSession author) {
        if (tooMany) {
            return;
        }
        // the expiry of a last field is followed by the removal of its key, which must not hide it
        long by = author == null || Long.valueOf(0).equals(changed.get(key)) ? 0 : author.id();
        if (changed.put(key, by) == null) {
            bytes += KEY_BYTES + (long) key.length;
            if (bytes > BYTES_MAX) {
                changed.clear();
                tooMany = true;
            }
        }
    }

    /** Sends the changed keys to the clients. Clients with NOLOOP do not get their own changes. */
    void tell(List<TrackedClient> clients) {
        List<byte[]> names = tooMany ? Invalidations.ALL : List.copyOf(changed.keySet());
        for (TrackedClient client : clients) {
            client.tell(tooMany || !client.options().noLoop() ? names : notBy(client.session().id()));
        }
    }

    private List<byte[]> notBy(long author) {
        return changed.entrySet().stream().filter(change -> change.getValue() != author).map(Map.Entry::getKey).toList();
    }
}
