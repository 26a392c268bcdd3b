package io.granary.node.tracking;

import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientSession;
import io.granary.node.config.LongSetting;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.KeyEventListener;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tells clients which of their cached keys have changed. It listens to key events only while clients use CLIENT TRACKING, so a
 * node without such clients has no costs.
 */
public final class Tracking implements KeyEventListener {

    /** The names of changed keys that wait to be sent to clients may take this fraction of the heap. */
    private static final int SHARE_OF_HEAP = 16;

    /** If the table has too many keys, each command drops at most this many. {@link #tick} drops the others step by step. */
    private static final int FORGOTTEN_AT_ONCE = 100;

    private static final int FORGOTTEN_IN_A_TICK = 10_000;

    /** The memory is checked again after the table has changed by about so many bytes. */
    private static final long CHECK_BYTES = 64 << 10;

    private final Keyspace keyspace;
    private final MemoryBudget budget;
    private final ClientRegistry registry;
    private final LongSetting keysMax;
    private final TrackingTable table;
    private final Broadcasts broadcasts;
    private final AtomicLong pendingBytes = new AtomicLong();
    private final long pendingBytesMax;
    /** Threads may lose each other's updates, which only delays a check. */
    private long uncheckedBytes;
    /** Whether the table has to shrink, because the process has no memory for it. */
    private volatile boolean yields;
    private int clients;

    public Tracking(Keyspace keyspace, ClientRegistry registry, LongSetting keysMax, MemoryBudget budget) {
        this.keyspace = keyspace;
        this.budget = budget;
        this.registry = registry;
        this.keysMax = keysMax;
        pendingBytesMax = Runtime.getRuntime().maxMemory() / SHARE_OF_HEAP;
        table = new TrackingTable(keyspace);
        broadcasts = new Broadcasts(keyspace.clientTables(), registry.awaitedNames());
        keyspace.onFlush(database -> {
            int server = keyspace.numbers().standaloneServer(database);
            if (server >= 0) {
                // The flush holds one lock, and the table needs all of them. It keeps the names, which later changes remove.
                tellOfFlush(session -> session.standaloneServer() == server);
            } else {
                flushed();
            }
        });
    }

    // ---- who is told ----

    /** Starts to track keys for a client, or changes its options. On the client's event loop. */
    void begin(ClientSession session, TrackingOptions options) {
        TrackedClient known = of(session);
        TrackingOptions merged = options.with(known == null ? List.of() : known.options().prefixes());
        TrackedClient client = known != null ? known
                : new TrackedClient(this, session, merged, new Invalidations(pendingBytes, pendingBytesMax));
        if (merged.broadcast()) {
            broadcasts.join(client, merged.prefixes());
        }
        if (known == null) {
            session.tracking(client);
            countOneMore();
        } else {
            client.options(merged);
        }
    }

    private synchronized void countOneMore() {
        if (clients++ == 0) {
            keyspace.events().add(this);
        }
    }

    void end(TrackedClient client) {
        if (client.isBroadcast()) {
            broadcasts.leave(client);
        }
        synchronized (this) {
            if (--clients == 0) {
                keyspace.events().remove(this);
                // The table is cleared later, because the caller may hold locks now.
                client.session().channel().eventLoop().execute(this::clearUnused);
            }
        }
    }

    /** Clears the table if no client uses it. The locks come before the monitor: a flush that holds a lock asks for the monitor. */
    void clearUnused() {
        keyspace.lockAll();
        try {
            synchronized (this) {
                if (clients == 0) {
                    table.clear();
                }
            }
        } finally {
            keyspace.unlockAll();
        }
    }

    static @Nullable TrackedClient of(ClientSession session) {
        return session.tracking() instanceof TrackedClient client ? client : null;
    }

    @Nullable ClientSession find(long id) {
        return registry.find(id);
    }

    // ---- reads ----

    /** Records that a client has read a key. The lock of the key is held. */
    void remember(TrackedClient client, SlotCall call, int argument) {
        MemorySegment bytes = call.request().bytes();
        int offset = call.request().offset(argument);
        int length = call.request().length(argument);
        noteChange(length);
        if (yields || !add(call.store().slot(), bytes, offset, length, client)) {
            // There is no memory to record this read, so the client would not learn of a change. It is told to drop the key at once.
            client.tell(List.of(Invalidations.name(bytes, offset, length)));
        }
    }

    private boolean add(int slot, MemorySegment key, int offset, int length, TrackedClient client) {
        try {
            table.add(slot, key, offset, length, client.session().id());
            return true;
        } catch (MemoryExhaustedException _) {
            return false;
        }
    }

    private void noteChange(int keyLength) {
        uncheckedBytes += keyLength + TrackingTable.ENTRY_BYTES;
        if (uncheckedBytes >= CHECK_BYTES) {
            checkMemory();
        }
    }

    /** The table counts as data, but reads let it grow beyond {@code maxmemory}. Data alone must not keep clients from caching. */
    private void checkMemory() {
        uncheckedBytes = 0;
        yields = budget.isLimited() && table.bytes() > budget.limit().keptBytes() / 2
                && (budget.recount().stops(MemoryConsumer.BACKGROUND) || keyspace.usedMemory() > budget.sizing().dataBytesMax());
    }

    /** Drops keys if the table has more than {@code tracking-table-max-keys} or lacks memory, and tells their readers. */
    void limit() {
        limit(FORGOTTEN_AT_ONCE);
    }

    /** Like {@link #limit}. Called regularly. */
    public void tick() {
        checkMemory();
        limit(FORGOTTEN_IN_A_TICK);
    }

    /** Whether the table has too many keys. */
    public boolean isOverLimit() {
        long most = keysMax.value();
        return yields || (most > 0 && table.keys() > most);
    }

    private void limit(int forgottenMax) {
        for (int i = 0; i < forgottenMax && isOverLimit(); i++) {
            table.removeAny(ThreadLocalRandom.current(), (key, readers) -> {
                tell(readers, List.of(key), null);
                noteChange(key.length);
            });
        }
    }

    // ---- changes ----

    @Override
    public void happened(SlotStore store, MemorySegment key, long offset, int length, @Nullable String event) {
        if (event != null && (event.equals("keymiss") || event.equals("new"))) {
            return;
        }
        long[] readers = table.remove(store.slot(), key, offset, length);
        if (readers.length > 0) {
            tell(readers, List.of(Invalidations.name(key, offset, length)), author(event));
        }
        if (broadcasts.size() > 0) {
            broadcasts.changed(keyspace.numbers().forClients(store.database()), key, offset, length, author(event));
        }
    }

    /** The client that has made a change. Its requests also cause expiry and eviction, but it cannot know which keys these remove. */
    private @Nullable ClientSession author(@Nullable String event) {
        return event != null && (event.endsWith("expired") || event.equals(SlotStore.EVICTED)) ? null : registry.running();
    }

    /** Sends invalidations to the readers of keys, but not to the author of the change if it uses NOLOOP. */
    private void tell(long[] readers, List<byte[]> keys, @Nullable ClientSession author) {
        for (long reader : readers) {
            ClientSession session = registry.find(reader);
            TrackedClient client = session == null ? null : of(session);
            if (client != null && !client.isBroadcast() && !(client.options().noLoop() && session == author)) {
                client.tell(keys);
            }
        }
    }

    /** Sends the recorded changes to all clients with BCAST at once. */
    void tellBroadcasts() {
        broadcasts.tellNow();
    }

    /** Tells all clients to drop all keys, because a database or all data was flushed or replaced. */
    public void flushed() {
        if (clients() == 0) {
            return;
        }
        table.clear();
        broadcasts.forget();
        tellOfFlush(_ -> true);
    }

    private void tellOfFlush(Predicate<ClientSession> concerned) {
        if (clients() == 0) {
            return;
        }
        for (ClientSession session : registry.all()) {
            TrackedClient client = of(session);
            if (client != null && concerned.test(session)) {
                client.tellOfFlush();
            }
        }
    }

    // ---- figures ----

    public synchronized int clients() {
        return clients;
    }

    public long keys() {
        return table.keys();
    }

    public long items() {
        return table.items();
    }

    public int prefixes() {
        return broadcasts.size();
    }
}
