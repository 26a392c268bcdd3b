package io.granary.modules.search.storage;

import java.util.Arrays;

/**
 * A set of documents, as one bit for each number. A query makes some of them and combines them; a million documents take 125 KB. Long rows
 * of numbers without a document take nearly nothing. Methods that combine sets change this set and return it.
 */
public final class DocumentSet {

    /** What {@link #next} returns after the last document. */
    public static final int END = Integer.MAX_VALUE;

    /** The bits are in chunks of 64 words. */
    private static final int CHUNK_LOG = 12;
    private static final int CHUNK_WORDS = (1 << CHUNK_LOG) / Long.SIZE;

    /** Stands for each chunk without documents. It never gets a bit. */
    private static final long[] EMPTY = new long[CHUNK_WORDS];

    private long[][] chunks;

    /** An empty set with room for the documents below {@code end}. It grows if larger numbers come. */
    public DocumentSet(int end) {
        chunks = new long[(end + (1 << CHUNK_LOG) - 1) >>> CHUNK_LOG][];
        Arrays.fill(chunks, EMPTY);
    }

    private DocumentSet(long[][] chunks) {
        this.chunks = chunks;
    }

    public DocumentSet copy() {
        long[][] copied = new long[chunks.length][];
        for (int i = 0; i < copied.length; i++) {
            copied[i] = copy(chunks[i]);
        }
        return new DocumentSet(copied);
    }

    private static long[] copy(long[] chunk) {
        return chunk == EMPTY ? EMPTY : chunk.clone();
    }

    private void makeRoom(int count) {
        if (count > chunks.length) {
            int before = chunks.length;
            chunks = Arrays.copyOf(chunks, Math.max(count, before + before / 2));
            Arrays.fill(chunks, before, chunks.length, EMPTY);
        }
    }

    public DocumentSet add(int document) {
        int chunk = document >>> CHUNK_LOG;
        makeRoom(chunk + 1);
        if (chunks[chunk] == EMPTY) {
            chunks[chunk] = new long[CHUNK_WORDS];
        }
        chunks[chunk][document >>> 6 & (CHUNK_WORDS - 1)] |= 1L << document;
        return this;
    }

    public DocumentSet remove(int document) {
        if (contains(document)) {
            chunks[document >>> CHUNK_LOG][document >>> 6 & (CHUNK_WORDS - 1)] &= ~(1L << document);
        }
        return this;
    }

    public boolean contains(int document) {
        return (word(document) >>> document & 1) != 0;
    }

    /** The bits of the 64 documents among which a document is. */
    long word(int document) {
        int chunk = document >>> CHUNK_LOG;
        return chunk < chunks.length ? chunks[chunk][document >>> 6 & (CHUNK_WORDS - 1)] : 0;
    }

    /** Keeps the documents that are also in another set. */
    public DocumentSet and(DocumentSet other) {
        for (int i = 0; i < chunks.length; i++) {
            long[] theirs = i < other.chunks.length ? other.chunks[i] : EMPTY;
            if (theirs == EMPTY) {
                chunks[i] = EMPTY;
            } else if (chunks[i] != EMPTY) {
                for (int word = 0; word < CHUNK_WORDS; word++) {
                    chunks[i][word] &= theirs[word];
                }
            }
        }
        return this;
    }

    /** Adds the documents of another set. */
    public DocumentSet or(DocumentSet other) {
        makeRoom(other.chunks.length);
        for (int i = 0; i < other.chunks.length; i++) {
            if (chunks[i] == EMPTY) {
                chunks[i] = copy(other.chunks[i]);
            } else if (other.chunks[i] != EMPTY) {
                for (int word = 0; word < CHUNK_WORDS; word++) {
                    chunks[i][word] |= other.chunks[i][word];
                }
            }
        }
        return this;
    }

    /** Removes the documents of another set. */
    public DocumentSet andNot(DocumentSet other) {
        for (int i = 0; i < Math.min(chunks.length, other.chunks.length); i++) {
            if (chunks[i] != EMPTY && other.chunks[i] != EMPTY) {
                for (int word = 0; word < CHUNK_WORDS; word++) {
                    chunks[i][word] &= ~other.chunks[i][word];
                }
            }
        }
        return this;
    }

    /** The number of documents. */
    public int count() {
        int count = 0;
        for (long[] chunk : chunks) {
            for (int word = 0; chunk != EMPTY && word < CHUNK_WORDS; word++) {
                count += Long.bitCount(chunk[word]);
            }
        }
        return count;
    }

    public boolean isEmpty() {
        return next(0) == END;
    }

    /** The first document from {@code from} on, or {@link #END}. A loop over all documents goes on with {@code next(document + 1)}. */
    public int next(int from) {
        int chunk = from >>> CHUNK_LOG;
        if (chunk >= chunks.length) {
            return END;
        }
        int word = from >>> 6 & (CHUNK_WORDS - 1);
        long rest = chunks[chunk][word] & -1L << from;
        while (rest == 0) {
            if (++word >= CHUNK_WORDS || chunks[chunk] == EMPTY) {
                word = 0;
                if (++chunk == chunks.length) {
                    return END;
                }
            }
            rest = chunks[chunk][word];
        }
        return (chunk << CHUNK_LOG) + (word << 6) + Long.numberOfTrailingZeros(rest);
    }

    /** Frees the chunks whose documents were all removed. */
    public void trim() {
        for (int i = 0; i < chunks.length; i++) {
            if (Arrays.equals(chunks[i], EMPTY)) {
                chunks[i] = EMPTY;
            }
        }
    }

    /** For each 64 numbers, how many documents of the set lie before them. A chunk without documents has no ranks. */
    int[][] ranks() {
        int[][] ranks = new int[chunks.length][];
        int before = 0;
        for (int i = 0; i < ranks.length; i++) {
            if (chunks[i] != EMPTY) {
                ranks[i] = new int[CHUNK_WORDS];
                for (int word = 0; word < CHUNK_WORDS; word++) {
                    ranks[i][word] = before;
                    before += Long.bitCount(chunks[i][word]);
                }
            }
        }
        return ranks;
    }

    /** The number of documents before this one, which the set contains. */
    int rank(int[][] ranks, int document) {
        return ranks[document >>> CHUNK_LOG][document >>> 6 & (CHUNK_WORDS - 1)] + Long.bitCount(word(document) & ((1L << document) - 1));
    }
}
