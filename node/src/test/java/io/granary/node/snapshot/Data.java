package io.granary.node.snapshot;

import io.granary.node.config.Configuration;
import io.granary.node.fault.Faults;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.scripting.Functions;
import io.granary.node.spool.TestSpools;
import io.granary.node.system.Clock;
import io.granary.persistence.rdb.RdbReader;
import io.granary.slots.Slot;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A keyspace with everything that is needed to save and load it. Keys and values are Strings. Freed memory is overwritten, so that
 * tests find reads of it.
 */
final class Data implements AutoCloseable {

    static final long NO_EXPIRY = -1;

    final NativeMemory memory = NativeMemory.reserve(1L << 30, MemoryOptions.TEST);
    final Keyspace keyspace;
    final SnapshotServices services;
    private final Faults faults = new Faults(NodeLog.silent(), Clock.SYSTEM, new Shutdown(), () -> { });
    final FunctionStore functions = new Functions(faults.threads(), Clock.SYSTEM, NodeLog.silent());
    /** Detects buffers that were not released. */
    final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);

    Data(boolean clustered, String... directives) {
        keyspace = new Keyspace(memory, new KeyHash(11, 22), clustered ? 1 : 4, clustered, clustered ? 64 : 1);
        Configuration configuration = Configuration.of(directives);
        services = new SnapshotServices(keyspace, functions, () -> allocator, () -> EvictionPolicy.NOEVICTION, Clock.SYSTEM,
                faults, new Demand() {
                    @Override
                    public long commands() {
                        return 0;
                    }

                    @Override
                    public long waitNanos() {
                        return 0;
                    }
                }, new AtomicLong(), TestSpools.withoutDisk(), (_, _) -> { }, configuration);
    }

    void put(int database, String key, String value, long expiryMs) {
        try (Arena arena = Arena.ofConfined()) {
            byte[] keyBytes = key.getBytes(StandardCharsets.ISO_8859_1);
            byte[] valueBytes = value.getBytes(StandardCharsets.ISO_8859_1);
            MemorySegment k = arena.allocateFrom(ValueLayout.JAVA_BYTE, keyBytes);
            MemorySegment v = arena.allocateFrom(ValueLayout.JAVA_BYTE, valueBytes);
            int slot = keyspace.clustered() ? Slot.of(k, 0, keyBytes.length) : 0;
            var lock = keyspace.lock(slot);
            lock.lock();
            try {
                keyspace.store(database, slot).putString(k, 0, keyBytes.length, keyspace.hash(k, 0, keyBytes.length),
                        v, 0, valueBytes.length, 0, expiryMs);
                keyspace.store(database, slot).changed(k, 0, keyBytes.length, null);
            } finally {
                lock.unlock();
            }
        }
    }

    /** All keys as {@code database:key until expiry}, with their values. */
    Map<String, String> content() {
        Map<String, String> content = new TreeMap<>();
        for (int database = 0; database < keyspace.databases(); database++) {
            int number = database;
            long cursor = 0;
            do {
                cursor = keyspace.scan(database, cursor, 100, -1, (store, record) ->
                        content.put(name(number, store, record), text(store.value(record))));
            } while (cursor != 0);
        }
        return content;
    }

    private static String name(int database, SlotStore store, long record) {
        return database + ":" + text(store.key(record)) + " until " + store.expiry(record);
    }

    static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /** Collects all chunks, and remembers whether the snapshot succeeded. */
    static class Gathering implements ChunkSink {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        boolean done;
        Throwable failure;

        @Override
        public void chunk(ByteBuf chunk) throws IOException, InterruptedException {
            try {
                chunk.readBytes(bytes, chunk.readableBytes());
            } finally {
                chunk.release();
            }
        }

        @Override
        public void done() {
            done = true;
        }

        @Override
        public void failed(Throwable reason) {
            failure = reason;
        }
    }

    /** The data as an RDB. */
    byte[] rdb() {
        Gathering sink = new Gathering();
        new RdbStream(services, RdbForm.FILE).run(() -> null, sink);
        if (!sink.done) {
            throw new IllegalStateException(sink.failure);
        }
        return sink.bytes.toByteArray();
    }

    /** Replaces the data with this RDB. */
    LoadedRdb load(byte[] rdb) throws IOException {
        try (ShadowLoad load = new ShadowLoad(services, true, _ -> { }, (_, _) -> { })) {
            LoadedRdb loaded = load.load(Channels.newChannel(new ByteArrayInputStream(rdb)), RdbReader.UNKNOWN_LENGTH);
            load.swapIn(() -> { });
            return loaded;
        }
    }

    /** The used memory in bytes, after everything that can be freed was freed. */
    long usedBytes() {
        while (keyspace.reclaim()) {
            // repeats until nothing is left to free
        }
        return keyspace.usedMemory();
    }

    @Override
    public void close() {
        keyspace.close();
    }
}
