package io.granary.node.tracking;

import io.granary.node.acl.PushedKeys;
import io.granary.node.client.ClientSession;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** The changed keys of one prefix that its clients have not been told about yet. */
final class PrefixChanges {

    /** The highest memory for the names of changed keys. Beyond it the clients are told to drop all keys. */
    private static final long BYTES_MAX = Invalidations.BYTES_MAX;

    /** The approximate memory of a key on the heap, in bytes, beside its name. */
    private static final int KEY_BYTES = 80;

    /**
     * The changes of one name.
     *
     * @param author the ID of the client that has changed it last, or 0
     * @param elsewhere the changes in further databases
     */
    private record Change(long author, int database, @Nullable Change elsewhere) {

        boolean isIn(IntPredicate databases) {
            return databases.test(database) || (elsewhere != null && elsewhere.isIn(databases));
        }
    }

    private final TreeMap<byte[], Change> changed = new TreeMap<>(Arrays::compareUnsigned);
    private long bytes;
    private boolean tooMany;

    void add(int database, byte[] key, @Nullable ClientSession author) {
        if (tooMany) {
            return;
        }
        Change before = changed.get(key);
        // the expiry of a last field is followed by the removal of its key, which must not hide it
        long by = author == null || (before != null && before.author == 0) ? 0 : author.id();
        if (before != null && before.isIn(known -> known == database)) {
            changed.put(key, new Change(by, before.database, before.elsewhere));
        } else {
            changed.put(key, new Change(by, database, before));
            bytes += KEY_BYTES + (long) key.length;
            if (bytes > BYTES_MAX) {
                changed.clear();
                tooMany = true;
            }
        }
    }

    /** Sends the changed keys to the clients. A client gets only keys that it may read, and with NOLOOP not its own changes. */
    void tell(List<TrackedClient> clients) {
        List<byte[]> names = tooMany ? Invalidations.ALL : List.copyOf(changed.keySet());
        for (TrackedClient client : clients) {
            PushedKeys readable = client.session().pushedKeys();
            client.tell(tooMany || (readable.isAll() && !client.options().noLoop()) ? names : namesFor(client, readable));
        }
    }

    private List<byte[]> namesFor(TrackedClient client, PushedKeys readable) {
        return changed.entrySet().stream()
                .filter(change -> !client.options().noLoop() || change.getValue().author != client.session().id())
                .filter(change -> change.getValue().isIn(database -> readable.contains(database, change.getKey())))
                .map(Map.Entry::getKey).toList();
    }
}
