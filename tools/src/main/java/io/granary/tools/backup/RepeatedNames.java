package io.granary.tools.backup;

import io.granary.persistence.rdb.MisplacedKeys;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.slots.Slot;
import io.granary.slots.keyspace.KeyHash;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@linkplain MisplacedKeys misplaced keys} of an RDB, so that they do not take the names of real keys. It first visits the whole
 * file, and is then asked for each key in the same order. It keeps a hash of each suspect name outside the heap. Not thread-safe.
 */
final class RepeatedNames implements RdbVisitor, AutoCloseable {

    private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG;
    private static final int ENTRY_BYTES = 2 * Long.BYTES;
    private static final int ENTRIES_FIRST = 1024;
    private static final long FREE = 0;

    private final MisplacedKeys misplaced = new MisplacedKeys();
    private final KeyHash hashes;
    private Arena arena = Arena.ofShared();

    /** A hash table. An entry has the number of the real key in the file, counted from 1, and the hash of its name. */
    private MemorySegment table = arena.allocate((long) ENTRIES_FIRST * ENTRY_BYTES, Long.BYTES);
    private long entries;
    private long visited;
    private long asked;

    RepeatedNames() {
        SecureRandom random = new SecureRandom();
        hashes = new KeyHash(random.nextLong(), random.nextLong());
    }

    @Override
    public void value(RdbEntry entry) {
        visited++;
        boolean suspect = isSuspect(entry);
        misplaced.next(Slot.of(entry.key().segment(), 0, (int) entry.key().length()), suspect);
        long hash = hash(entry);
        long at = find(hash);
        if (table.get(LONG, at) != FREE) {
            if (!suspect || misplaced.isSecondReal()) {
                table.set(LONG, at, visited);
            }
        } else if (suspect) {
            put(hash, visited);
            if (++entries * ENTRY_BYTES > table.byteSize() / 4 * 3) {
                grow();
            }
        }
    }

    /** Whether the next key of the second reading is misplaced. */
    boolean isMisplaced(RdbEntry entry) {
        asked++;
        long at = find(hash(entry));
        if (table.get(LONG, at) == FREE) {
            return false;
        }
        if (!isSuspect(entry)) {
            // the first reading has not noted a real key that comes before the suspect one
            table.set(LONG, at, asked);
        }
        return table.get(LONG, at) != asked;
    }

    /** Prepares a further reading, which gets the same answers. */
    void rewind() {
        asked = 0;
    }

    /** As {@link MisplacedKeys#newName}. */
    byte[] newName(byte[] key) {
        return misplaced.newName(key);
    }

    /** As {@link MisplacedKeys#warning}. */
    @Nullable String warning() {
        return misplaced.warning();
    }

    private static boolean isSuspect(RdbEntry entry) {
        return MisplacedKeys.isSuspect(entry.value().type(), entry.expiryMs());
    }

    private long hash(RdbEntry entry) {
        return hashes.of(entry.key().segment(), 0, (int) entry.key().length()) + entry.database();
    }

    /** The offset of the entry with a hash, or of the free entry for it. */
    private long find(long hash) {
        long mask = table.byteSize() - 1;
        long at = (hash * ENTRY_BYTES) & mask;
        while (table.get(LONG, at) != FREE && table.get(LONG, at + Long.BYTES) != hash) {
            at = (at + ENTRY_BYTES) & mask;
        }
        return at;
    }

    private void put(long hash, long number) {
        long at = find(hash);
        table.set(LONG, at, number);
        table.set(LONG, at + Long.BYTES, hash);
    }

    private void grow() {
        MemorySegment full = table;
        try (Arena _ = arena) {
            arena = Arena.ofShared();
            table = arena.allocate(2 * full.byteSize(), Long.BYTES);
            for (long at = 0; at < full.byteSize(); at += ENTRY_BYTES) {
                if (full.get(LONG, at) != FREE) {
                    put(full.get(LONG, at + Long.BYTES), full.get(LONG, at));
                }
            }
        }
    }

    @Override
    public void close() {
        arena.close();
    }

    /** {@link KeySender} names the key. */
    @Override
    public boolean skipsDamaged(RdbEntry entry, String reason) {
        return true;
    }
}
