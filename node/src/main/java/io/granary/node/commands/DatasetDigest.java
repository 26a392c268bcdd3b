package io.granary.node.commands;

import io.granary.modules.DataTypes;
import io.granary.node.system.Digest;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.AllocationGate;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.stream.IntStream;

/**
 * The digest of all data, or of one value, for DEBUG. Servers with equal data have equal digests, Redis included.
 *
 * <p>Unordered elements are combined by exclusive or. Ordered elements are mixed in:
 * {@code digest = SHA1(digest ^ SHA1(bytes))}. The digest shows whether a key has an expiry, but not its time. Source: debug.c
 * of Redis.
 */
final class DatasetDigest implements ValueDigest {

    private static final int BYTES = 20;
    private static final int CHUNK_BYTES = 64 * 1024;
    private static final int NO_EXPIRY = -1;
    private static final byte[] EXPIRES = {'!', '!', 'e', 'x', 'p', 'i', 'r', 'e', '!', '!'};

    /** Redis includes the zero byte at the end. */
    private static final byte[] FIELD_EXPIRES = {'!', '!', 'h', 'e', 'x', 'p', 'i', 'r', 'e', '!', '!'};

    private final MessageDigest sha1;
    private final byte[] hash = new byte[BYTES];
    private final byte[] ofKey = new byte[BYTES];
    private final byte[] ofElement = new byte[BYTES];
    private final byte[] word = new byte[Integer.BYTES];
    private final byte[] chunk = new byte[CHUNK_BYTES];
    private final byte[] all = new byte[BYTES];

    DatasetDigest() {
        sha1 = Digest.SHA_1.create();
    }

    /** The digest of a keyspace. All its locks are held. */
    String of(Keyspace keyspace) {
        for (int database = 0; database < keyspace.databases(); database++) {
            if (hasKeys(keyspace, database)) {
                mix(all, keyspace.numbers().isStandalone(database) ? database : keyspace.numbers().forClients(database));
                for (int slot = 0; slot < keyspace.slots(); slot++) {
                    SlotStore store = keyspace.storeIfPresent(database, slot);
                    if (store != null && store.size() > 0) {
                        add(store);
                        keyspace.lock(slot).settle();
                    }
                }
            }
        }
        return HexFormat.of().formatHex(all);
    }

    /** Hidden keys count, because a replica shows them a moment later than its primary. */
    private static boolean hasKeys(Keyspace keyspace, int database) {
        return keyspace.size(database) > 0 || !keyspace.hidden().isEmpty() && IntStream.range(0, keyspace.slots())
                .mapToObj(slot -> keyspace.storeIfPresent(database, slot)).anyMatch(store -> store != null && store.size() > 0);
    }

    private void add(SlotStore store) {
        long cursor = 0;
        do {
            cursor = store.table().scan(cursor, Integer.MAX_VALUE, record -> add(store, record));
        } while (cursor != 0);
    }

    private void add(SlotStore store, long record) {
        Arrays.fill(ofKey, (byte) 0);
        mix(ofKey, store.memory(), store.keyOffset(record), store.keyLength(record));
        addValue(store, record);
        sha1.update(ofKey);
        combine(all);
    }

    /** The digest of a value, even if it has expired. Its slot is locked. A missing value has a digest, too. */
    String ofValue(SlotStore store, long record) {
        Arrays.fill(ofKey, (byte) 0);
        if (record != SlotStore.NONE) {
            addValue(store, record);
        }
        return HexFormat.of().formatHex(ofKey);
    }

    private void addValue(SlotStore store, long record) {
        mix(ofKey, store.type(record));
        ValueKind kind = DataTypes.KINDS.of(store, record);
        // as in a save, the copy of a long value is spilled if memory is short
        AllocationGate gate = AllocationGate.install(null);
        try {
            kind.digest(store, record, this);
        } catch (RuntimeException fault) {
            throw ValueCheck.explained(fault, kind, store, record);
        } finally {
            AllocationGate.install(gate);
        }
        if (store.expiry(record) != NO_EXPIRY) {
            sha1.update(EXPIRES);
            combine(ofKey);
        }
    }

    @Override
    public void ordered(MemorySegment bytes, long offset, long length) {
        mix(ofKey, bytes, offset, length);
    }

    @Override
    public void unordered(MemorySegment bytes, long offset, long length) {
        update(bytes, offset, length);
        combine(ofKey);
    }

    @Override
    public void part(MemorySegment bytes, long offset, long length) {
        mix(ofElement, bytes, offset, length);
    }

    @Override
    public void expires(long atMs) {
        sha1.update(FIELD_EXPIRES);
        combine(ofElement);
    }

    @Override
    public void endElement() {
        sha1.update(ofElement);
        combine(ofKey);
        Arrays.fill(ofElement, (byte) 0);
    }

    private void mix(byte[] digest, int number) {
        ByteBuffer.wrap(word).putInt(number);
        sha1.update(word);
        mixUpdated(digest);
    }

    private void mix(byte[] digest, MemorySegment memory, long offset, long length) {
        update(memory, offset, length);
        mixUpdated(digest);
    }

    private void update(MemorySegment memory, long offset, long length) {
        for (long from = 0; from < length; from += CHUNK_BYTES) {
            int part = (int) Math.min(CHUNK_BYTES, length - from);
            MemorySegment.copy(memory, ValueLayout.JAVA_BYTE, offset + from, chunk, 0, part);
            sha1.update(chunk, 0, part);
        }
    }

    private void mixUpdated(byte[] digest) {
        combine(digest);
        sha1.update(digest);
        finish();
        System.arraycopy(hash, 0, digest, 0, BYTES);
    }

    /** Combines a digest with the hash of what was handed over last. */
    private void combine(byte[] digest) {
        finish();
        for (int i = 0; i < BYTES; i++) {
            digest[i] ^= hash[i];
        }
    }

    private void finish() {
        try {
            sha1.digest(hash, 0, BYTES);
        } catch (DigestException e) {
            throw new IllegalStateException(e);
        }
    }
}
