package io.granary.slots.keyspace;

import static io.granary.resp.Segments.getInt;

import io.granary.resp.ReplyWriter;
import io.granary.resp.Segments;
import io.granary.slots.compression.Codec;
import io.granary.slots.compression.CorruptFrameException;
import io.granary.slots.compression.Dictionaries;
import io.granary.slots.compression.Dictionary;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.Reference;
import io.granary.slots.tree.RemovedTrees;
import io.granary.slots.tree.SequenceTree;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.Views;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Compresses and expands the records of one store ({@link Compression}). Neither is a change of the key: the record keeps its mark, its
 * clock and its expiry, so snapshots and clients do not notice.
 */
abstract sealed class CompressedRecords extends StoredRecords permits WritableRecords {

    /** "HYLL". HyperLogLogs stay plain: their commands read many at once, write in place, and mostly need a few bytes. */
    private static final int HYPERLOGLOG = 0x4C4C5948;

    /** A shorter string is expanded for each read of a part. */
    private static final int OPENED_BY_READS_BYTES_MIN = 1024;

    // Results of prepare.
    private static final int STAYS_PLAIN = -1;
    private static final int NOT_TRIED = -2;

    /** Written with the slot's lock held; any thread may read it. */
    private long savedBytes;

    /** See {@link #leavingOpen}. */
    private boolean leavesOpen;

    /** The views of a {@link Shadow}'s store, which has no lock that could end them. */
    private @Nullable Views ownViews;

    CompressedRecords(Database database, int slot, KeyHash keyHash, RemovedTrees removedTrees) {
        super(database, slot, keyHash, removedTrees);
    }

    @Override
    public final @Nullable Dictionary dictionary() {
        Compression ofResult = database.resultCompression;
        return ofResult == null ? database.dictionaries.of(slot) : ofResult.of(database.resultSlot);
    }

    // -- sizes

    /** How many more {@link #bytes} the keys would take without compression. May be read without the lock. */
    public final long savedBytes() {
        return savedBytes;
    }

    @Override
    public final void addSavedBytes(long bytes) {
        if (bytes != 0) {
            savedBytes += bytes;
            database.totals().savedBytes.add(bytes);
        }
    }

    /** The share of one key in {@link #savedBytes()}. */
    public final long savedBytes(long record) {
        if (isCompressed(record)) {
            return heap.rounded(plainPrefixBytes(record) + valueLength(record)) - heap.capacity(record);
        }
        return isLarge(record) ? valueHead(record).savedBytes() : 0;
    }

    /** The bytes before the value in the plain form of a record. */
    private long plainPrefixBytes(long record) {
        return RecordLayout.prefixBytes(keyLength(record), valueLength(record), RecordLayout.hasExpiryRoom(header(record)));
    }

    // -- reading

    @Override
    public final Views views() {
        Compression compression = database.compression;
        if (compression != null) {
            return compression.use(slot).views();
        }
        if (database.resultCompression != null) {
            return database.resultCompression.use(database.resultSlot).views();
        }
        if (ownViews == null) {
            ownViews = new Views(heap);
        }
        return ownViews;
    }

    final void endOwnViews() {
        if (ownViews != null) {
            ownViews.clear();
            ownViews = null;
        }
    }

    /** A view has room for the header and the key, so that it can become the record. */
    @Override
    final long viewedValue(long record) {
        Views views = views();
        long prefixBytes = plainPrefixBytes(record);
        long view = views.find(record);
        if (view == 0) {
            int frameBytes = (int) RecordLayout.valueLength(memory, record, header(record));
            view = views.add(record, prefixBytes, frame(record), frameBytes, (int) valueLength(record));
        }
        return view + prefixBytes;
    }

    /** Replies with a packed value. A short compressed one needs no view. */
    public final void reply(long record, ReplyWriter reply) {
        long length = valueLength(record);
        if (isCompressed(record) && length <= Dictionaries.BUFFER_BYTES) {
            MemorySegment buffer = dictionaries().buffer();
            int frameBytes = (int) RecordLayout.valueLength(memory, record, header(record));
            dictionaries().expand(frame(record), frameBytes, buffer, 0, (int) length);
            reply.bulk(buffer, 0, length);
        } else {
            reply.bulk(memory, valueOffset(record), length);
        }
    }

    /** False if the record is compressed and cannot be expanded. */
    public final boolean isReadable(long record) {
        try {
            return !isCompressed(record) || viewedValue(record) != 0;
        } catch (CorruptFrameException _) {
            return false;
        }
    }

    // -- opening

    /**
     * Makes a packed value plain, so that the caller can change its bytes. The record may move, but the addresses in its value stay
     * valid. The value is compressed again after the command, sooner or later ({@link OpenValues}).
     */
    public final long open(long record, long hash) {
        boolean reopens = isCompressed(record);
        long plain = reopens ? expand(record, hash) : record;
        noteOpen(plain, hash, reopens);
        return plain;
    }

    /**
     * Opens a long string that a command reads without returning it, because more such reads usually follow. If that would make the
     * command compress another value, the string stays compressed. The record may move.
     */
    public final long openToReadPart(long record, long hash) {
        return isCompressed(record) && isString(record) && valueLength(record) >= OPENED_BY_READS_BYTES_MIN && database.compression != null
                && database.compression.use(slot).fits(heap.capacity(record) + savedBytes(record)) ? open(record, hash) : record;
    }

    /** While this is on, a string that is stored as a whole stays open. It is for results that further commands will read or replace. */
    public final void leavingOpen(boolean on) {
        leavesOpen = on;
    }

    final void noteOpen(long record, long hash) {
        noteOpen(record, hash, false);
    }

    /** @param reopens whether the value, or a part of it, was compressed */
    final void noteOpen(long record, long hash, boolean reopens) {
        if (dictionary() != null && database.compression != null && (isLarge(record) ? isSequence(record) : bytesMax(record) > 0)) {
            database.compression.use(slot).note((SlotStore) this, hash, reopens ? openBytes(record) : 0);
        }
    }

    private long expand(long record, long hash) {
        viewedValue(record);
        long plain = views().take(record);
        long length = valueLength(record);
        releaseFrame(record);
        replace(record, hash, plain, length, RecordLayout.hasExpiryRoom(header(record)));
        return plain;
    }

    /** Precedes the removal of a compressed record. */
    final void releaseFrame(long record) {
        addSavedBytes(-savedBytes(record));
        dictionaries().release(dictionaries().numberOf(frame(record)));
    }

    /** Moves a record to a cell that already contains its new value, or its value in another form. */
    final void replace(long record, long hash, long cell, long valueLength, boolean expiryRoom) {
        long header = header(record);
        RecordLayout.writeHead(memory, cell, RecordLayout.mark(header), RecordLayout.group(header), RecordLayout.kind(header),
                RecordLayout.clock(header), keyLength(record), valueLength, expiryRoom, expiry(record));
        Segments.copy(memory, keyOffset(record), memory, keyOffset(cell), keyLength(record));
        table.repoint(table.place(record, hash), cell);
        addBytes(heap.capacity(cell) - heap.capacity(record), RecordLayout.group(header));
        heap.free(record);
    }

    // -- compressing

    /** The longest packed value of a record's type that is compressed, or 0. */
    private int bytesMax(long record) {
        return switch (ValueType.of(type(record))) {
            case STRING -> Codec.PLAIN_BYTES_MAX;
            case HASH, LIST, JSON -> PackedValue.BYTES_MAX;
            default -> 0;
        };
    }

    /** Whether a packed value is compressed, or would be tried. */
    final boolean isCandidate(long record) {
        long length = valueLength(record);
        return isCompressed(record) || (length <= bytesMax(record)
                && isCandidate(memory, keyOffset(record), keyLength(record), memory, valueOffset(record), length));
    }

    private static boolean isCandidate(MemorySegment key, long keyOffset, int keyLength, MemorySegment value, long offset, long length) {
        return Dictionaries.isWorthTrying(value, offset, length) && getInt(value, offset) != HYPERLOGLOG
                && !ReservedKeys.contains(key, keyOffset, keyLength);
    }

    /** The most bytes that {@link #compress} could free. */
    final long openBytes(long record) {
        if (isLarge(record)) {
            return isSequence(record) ? SequenceTree.openBytes(valueHead(record)) : 0;
        }
        return valueLength(record) <= bytesMax(record) ? heap.capacity(record) : 0;
    }

    /** Whether the value is the tree of a list or a stream. */
    final boolean isSequence(long record) {
        return isLarge(record) && (type(record) == ValueType.LIST.code || type(record) == ValueType.STREAM.code);
    }

    final SequenceTree sequence(long record) {
        Trees trees = newTrees();
        SequenceTree tree = type(record) == ValueType.LIST.code ? trees.list() : trees.stream();
        tree.open(this, head(record));
        return tree;
    }

    /**
     * Precedes the write of a whole value. It compresses a short string into the {@linkplain Dictionaries#buffer buffer}, so that no plain
     * record is needed. Returns the length of the frame that the caller stores in place of the value, or a negative constant.
     */
    final int prepare(
            MemorySegment key, long keyOffset, int keyLength, MemorySegment value, long offset, long length, int kind, long expiryMs) {
        Dictionary dictionary = dictionary();
        if (dictionary == null) {
            return STAYS_PLAIN;
        }
        if (leavesOpen || !KindByte.isString(kind) || length > Dictionaries.BUFFER_BYTES || !value.isNative() || !key.isNative()) {
            return NOT_TRIED;
        }
        if (!isCandidate(key, keyOffset, keyLength, value, offset, length)) {
            return STAYS_PLAIN;
        }
        int frameBytes = dictionaries().compress(dictionary, value, offset, (int) length, dictionaries().buffer(), 0);
        return savesEnough(keyLength, length, frameBytes, expiryMs != RecordLayout.NO_EXPIRY) ? frameBytes : STAYS_PLAIN;
    }

    private boolean savesEnough(int keyLength, long length, int frameBytes, boolean expires) {
        // only its length tells a frame from a reference
        return frameBytes > Reference.BYTES && Dictionaries.savesEnough(
                heap.rounded(RecordLayout.prefixBytes(keyLength, length, expires) + length),
                heap.rounded(RecordLayout.prefixBytes(keyLength, frameBytes, expires) + frameBytes));
    }

    /**
     * Follows the write of a whole value. A string is rarely edited afterwards, so it does not stay open. The record may move.
     *
     * @param prepared the result of {@link #prepare}
     */
    final long written(long record, long hash, int prepared) {
        if (prepared == STAYS_PLAIN) {
            return record;
        }
        if (prepared != NOT_TRIED) {
            dictionaries().retain(dictionaries().numberOf(frame(record)));
            markCompressed(record);
            return record;
        }
        if (isString(record) && !leavesOpen) {
            return compress(record, hash);
        }
        noteOpen(record, hash, leavesOpen);
        return record;
    }

    /**
     * Compresses an open value at once, if its slot is compressed. A loader calls this method for each key of a {@link Shadow}. The
     * record may move. If there is no memory, the value stays plain.
     */
    public final long compress(long record, long hash) {
        Dictionary dictionary = dictionary();
        if (dictionary == null) {
            return record;
        }
        try {
            if (isSequence(record)) {
                sequence(record).close();
            }
            return isLarge(record) || isCompressed(record) || !isCandidate(record) ? record : compress(record, hash, dictionary);
        } catch (MemoryExhaustedException _) {
            return record;
        } finally {
            endOwnViews();
        }
    }

    private long compress(long record, long hash, Dictionary dictionary) {
        int length = (int) valueLength(record);
        long frame = heap.allocate(length);
        try {
            int frameBytes = dictionaries().compress(dictionary, valueOffset(record), length, frame);
            boolean expires = expiry(record) != RecordLayout.NO_EXPIRY;
            if (!savesEnough(keyLength(record), length, frameBytes, expires)) {
                return record;
            }
            long prefixBytes = RecordLayout.prefixBytes(keyLength(record), frameBytes, expires);
            long cell = heap.allocate(prefixBytes + frameBytes);
            Segments.copy(memory, frame, memory, cell + prefixBytes, frameBytes);
            replace(record, hash, cell, frameBytes, expires);
            dictionaries().retain(dictionary.number());
            markCompressed(cell);
            return cell;
        } finally {
            heap.free(frame);
        }
    }

    /** Completes a record whose value is a frame. */
    final void markCompressed(long record) {
        RecordLayout.compressed(memory, record);
        addSavedBytes(savedBytes(record));
        if (database.compression != null) {
            database.compression.forgetView(slot, record);
        } else if (database.resultCompression != null || ownViews != null) {
            views().forget(record);
        }
    }

    /** Brings a value, or some leaves of it, to the state of its slot. Returns whether it is complete. A packed value may move. */
    final boolean convertSome(long record, long hash) {
        try {
            if (isLarge(record)) {
                return !isSequence(record) || sequence(record).convertSome();
            }
            Dictionary dictionary = dictionary();
            if (!isCompressed(record)) {
                compress(record, hash);
            } else if (dictionary == null || dictionary.number() != dictionaries().numberOf(frame(record))) {
                compress(expand(record, hash), hash);
            }
        } catch (CorruptFrameException _) {
            ((SlotStore) this).notes().markDamaged(record);
        }
        return true;
    }

    /** Follows the arrival of a whole tree under a key. This never fails. */
    final void treeArrived(long record, long hash) {
        Compression compression = database.compression;
        if (compression == null || !isSequence(record)) {
            return;
        }
        noteOpen(record, hash);
        try {
            if (compression.isWalking() && !convertSome(record, hash)) {
                // the walk may have passed the new key, but not the old one
                database.dictionaries.requestWalk(slot);
            }
        } catch (MemoryExhaustedException _) {
            database.dictionaries.requestWalk(slot);
        }
    }
}
