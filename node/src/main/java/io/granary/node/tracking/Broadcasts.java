package io.granary.node.tracking;

import io.granary.node.client.ClientSession;
import io.granary.slots.command.LiteralIndex;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The prefixes to which clients have subscribed with CLIENT TRACKING BCAST. It collects the keys that a command changes. A task
 * after the command sends all of them at once.
 */
final class Broadcasts {

    private final Map<byte[], Prefix> prefixes = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private final LiteralIndex<Prefix> index = new LiteralIndex<>();
    /** The prefixes with changes that were not sent yet, in the order in which Redis sends them. */
    private final Set<byte[]> untold = new ConcurrentSkipListSet<>(Arrays::compareUnsigned);
    private final AtomicBoolean ordered = new AtomicBoolean();
    private final AtomicLong changes = new AtomicLong();
    /** The number of changes that were already sent to the clients. */
    private volatile long told;

    /** How many prefixes there are. */
    int size() {
        return prefixes.size();
    }

    synchronized void join(TrackedClient client, byte[] text) {
        Prefix prefix = prefixes.get(text);
        if (prefix == null) {
            prefix = new Prefix(text);
            prefixes.put(text, prefix);
            index.add(prefix, List.of(text));
        }
        prefix.add(client);
    }

    synchronized void leave(TrackedClient client, byte[] text) {
        Prefix prefix = prefixes.get(text);
        if (prefix != null && prefix.remove(client)) {
            prefixes.remove(text);
            index.remove(prefix);
        }
    }

    /**
     * Records that a key has changed. The lock of the key is held.
     *
     * @param author the client whose command has changed it, or null
     */
    void changed(MemorySegment key, long offset, int length, @Nullable ClientSession author) {
        byte[] name = null;
        TrackedClient some = null;
        for (Prefix prefix : index.candidates(key, offset, length)) {
            if (prefix.matches(key, offset, length)) {
                name = name == null ? key.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE) : name;
                prefix.changed(name, author);
                untold.add(prefix.text());
                TrackedClient client = prefix.any();
                some = client == null ? some : client;
            }
        }
        if (some != null) {
            changes.incrementAndGet();
        }
        if (some != null && ordered.compareAndSet(false, true)) {
            (author == null ? some.session() : author).channel().eventLoop().execute(this::tell);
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
        for (Iterator<byte[]> texts = untold.iterator(); texts.hasNext(); ) {
            byte[] text = texts.next();
            // A change that comes after this removal adds the prefix again.
            texts.remove();
            Prefix prefix = prefixes.get(text);
            if (prefix != null) {
                prefix.tell();
            }
        }
        told = known;
    }

    /** Drops all recorded changes, because the clients were told to drop all keys. */
    void forget() {
        prefixes.values().forEach(Prefix::forget);
    }
}
