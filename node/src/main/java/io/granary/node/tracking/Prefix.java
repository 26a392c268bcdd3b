package io.granary.node.tracking;

import io.granary.node.client.ClientSession;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A prefix to which clients have subscribed, and the changed keys with this prefix that they have not been told about yet. */
final class Prefix {

    /** The highest memory for the names of changed keys. Beyond it the clients are told to drop all keys. */
    private static final long BYTES_MAX = 1 << 20;

    /** The approximate memory of a key on the heap, in bytes, beside its name. */
    private static final int KEY_BYTES = 80;

    private final byte[] text;
    private final MemorySegment segment;
    private final Set<TrackedClient> clients = new LinkedHashSet<>();
    /** The changed keys. Each has the ID of the client that has changed it last, or 0. */
    private final TreeMap<byte[], Long> changed = new TreeMap<>(Arrays::compareUnsigned);
    private long bytes;
    private boolean tooMany;

    Prefix(byte[] text) {
        this.text = text;
        segment = MemorySegment.ofArray(text);
    }

    byte[] text() {
        return text;
    }

    synchronized void add(TrackedClient client) {
        clients.add(client);
    }

    /** Returns whether no client is left. */
    synchronized boolean remove(TrackedClient client) {
        clients.remove(client);
        return clients.isEmpty();
    }

    synchronized @Nullable TrackedClient any() {
        return clients.isEmpty() ? null : clients.iterator().next();
    }

    boolean matches(MemorySegment key, long offset, int length) {
        return length >= text.length
                && MemorySegment.mismatch(key, offset, offset + text.length, segment, 0, text.length) < 0;
    }

    synchronized void changed(byte[] key, @Nullable ClientSession author) {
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
    void tell() {
        List<TrackedClient> told;
        List<Map.Entry<byte[], Long>> changes = new ArrayList<>();
        boolean all;
        synchronized (this) {
            all = tooMany;
            if (!all && changed.isEmpty()) {
                return;
            }
            told = List.copyOf(clients);
            changed.forEach((key, author) -> changes.add(Map.entry(key, author)));
            forget();
        }
        List<byte[]> names = all ? Invalidations.ALL : changes.stream().map(Map.Entry::getKey).toList();
        for (TrackedClient client : told) {
            client.tell(all || !client.options().noLoop() ? names : notBy(client.session().id(), changes));
        }
    }

    private static List<byte[]> notBy(long author, List<Map.Entry<byte[], Long>> changes) {
        return changes.stream().filter(change -> change.getValue() != author).map(Map.Entry::getKey).toList();
    }

    synchronized void forget() {
        changed.clear();
        bytes = 0;
        tooMany = false;
    }
}
