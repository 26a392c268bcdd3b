package io.granary.node.tracking;

import io.granary.node.client.ClientSession;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.roster.TableMemory;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The prefixes to which clients have subscribed with CLIENT TRACKING BCAST. It collects the keys that a command changes. A task
 * after the command sends all of them at once.
 */
final class Broadcasts {

    private final PrefixTable prefixes;
    private final HeapShare share;
    private final Map<Long, TrackedClient> clients = new ConcurrentHashMap<>();
    /** The prefixes with changes that were not sent yet, in the order in which Redis sends them. Guarded by itself. */
    private final SortedMap<byte[], PrefixChanges> untold = new TreeMap<>(Arrays::compareUnsigned);
    private final AtomicBoolean ordered = new AtomicBoolean();
    private final AtomicLong changes = new AtomicLong();
    /** The number of changes that were already sent to the clients. */
    private volatile long told;
    /** Sends the changes that no client has made. */
    private volatile @Nullable Executor loop;

    Broadcasts(TableMemory memory, HeapShare share) {
        this.share = share;
        prefixes = new PrefixTable(memory);
    }

    /** How many prefixes there are. */
    int size() {
        return prefixes.size();
    }

    /** Extends the prefixes of a client to these. If there is no memory, it throws and adds none. */
    synchronized void join(TrackedClient client, List<byte[]> wanted) {
        long id = client.session().id();
        List<byte[]> added = new ArrayList<>();
        long bytes = (wanted.size() - (clients.containsKey(id) ? client.options().prefixes().size() : 0)) * HeapLimit.AWAITED_NAME_BYTES;
        HeapRoom.take(share, bytes);
        try {
            for (byte[] prefix : wanted) {
                if (prefixes.add(prefix, id)) {
                    added.add(prefix);
                }
            }
        } catch (MemoryExhaustedException full) {
            added.forEach(prefix -> prefixes.remove(prefix, id));
            share.give(bytes);
            throw full;
        }
        clients.put(id, client);
        loop = client.session().channel().eventLoop();
    }

    synchronized void leave(TrackedClient client) {
        long id = client.session().id();
        for (byte[] prefix : client.options().prefixes()) {
            if (prefixes.remove(prefix, id)) {
                synchronized (untold) {
                    untold.remove(prefix);
                }
            }
        }
        if (clients.remove(id) != null) {
            share.give(client.options().prefixes().size() * HeapLimit.AWAITED_NAME_BYTES);
        }
    }

    /**
     * Records that a key has changed. The lock of the key is held.
     *
     * @param database the number of its database, as clients know it
     * @param author the client whose command has changed it, or null
     */
    void changed(int database, MemorySegment key, long offset, int length, @Nullable ClientSession author) {
        List<byte[]> matching = prefixes.matching(key, offset, length);
        Executor sender = author == null ? loop : author.channel().eventLoop();
        if (matching.isEmpty() || sender == null) {
            return;
        }
        byte[] name = Invalidations.name(key, offset, length);
        synchronized (untold) {
            for (byte[] prefix : matching) {
                untold.computeIfAbsent(prefix, _ -> new PrefixChanges()).add(database, name, author);
            }
        }
        changes.incrementAndGet();
        if (ordered.compareAndSet(false, true)) {
            sender.execute(this::tell);
        }
    }

    /** Sends all recorded changes at once, if there are any. */
    void tellNow() {
        if (told != changes.get()) {
            tell();
        }
    }

    private synchronized void tell() {
        ordered.set(false);
        long known = changes.get();
        SortedMap<byte[], PrefixChanges> taken;
        synchronized (untold) {
            taken = new TreeMap<>(untold);
            untold.clear();
        }
        taken.forEach((prefix, keys) -> keys.tell(prefixes.clients(prefix).stream().map(clients::get).filter(Objects::nonNull).toList()));
        told = known;
    }

    /** Drops all recorded changes, because the clients were told to drop all keys. */
    void forget() {
        synchronized (untold) {
            untold.clear();
        }
    }
}
