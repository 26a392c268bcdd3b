package io.granary.slots.keyspace;

/**
 * Marks the cursors of SCAN, HSCAN, SSCAN and ZSCAN with the process that has made them.
 *
 * <p>A cursor is a position in the order of the hashes, and this order is another one in each process. A client that goes on at another
 * node, after a failover or a move of the slot, would miss the elements that lie before the position there. So a cursor without the mark of
 * this process begins the scan again: as Redis allows, the client may then get elements twice, but it misses none.
 *
 * <p>Some clients send each call to another node, at random: those that read from replicas, and programs that scan a cluster like a single
 * server. Their scans would begin again and again. So a cursor also counts how often this has happened. At the highest count, the scan goes
 * on at the position, as in Redis: it ends, but may miss elements.
 *
 * <p>A cursor has 53 bits at most, because JavaScript has no longer integers. From the top: the count, the mark, the position, and the
 * number of the slot if there are several. That leaves few bits for a mark. So SCAN only returns positions that are multiples of a {@link
 * Layout#step}, and the lowest bits of the position are the second part of the mark and of the count.
 */
public final class CursorMark {

    private static final int CURSOR_BITS = 53;
    private static final int POSITION_BITS = Integer.SIZE;

    /** The upper part of the count has this fraction of the bits above the position. */
    private static final int SHARE_OF_COUNT = 4;

    private static final long ODD_BITS = 0x9e3779b97f4a7c15L;

    private final long random;

    /** What a cursor consists of. */
    public enum Layout {

        /** A position in a large collection. */
        COLLECTION(0, 0, 0),
        /** A position in the table of the only slot. */
        ONE_SLOT(0, 12, 0),
        /** A position in the table of one slot of a cluster. A call visits all keys of a slot with fewer than some hundred keys. */
        ALL_SLOTS(14, 22, 2);

        private final int slotBits;
        private final int spareBits;
        private final int lowerCountBits;

        Layout(int slotBits, int spareBits, int lowerCountBits) {
            this.slotBits = slotBits;
            this.spareBits = spareBits;
            this.lowerCountBits = lowerCountBits;
        }

        /** The positions of these cursors are multiples of this number. */
        public long step() {
            return 1L << spareBits;
        }

        private int markFrom() {
            return slotBits + POSITION_BITS;
        }

        private int countFrom() {
            return CURSOR_BITS - (CURSOR_BITS - markFrom()) / SHARE_OF_COUNT;
        }

        private long upperCountMax() {
            return lowest(CURSOR_BITS - countFrom());
        }

        /** The bits of the mark. */
        private long markMask() {
            return (lowest(countFrom()) & -1L << markFrom())
                    | (lowest(slotBits + spareBits) & -1L << (slotBits + lowerCountBits));
        }

        /** The bits of the slot and the position, without those that the mark and the count have taken. */
        private long placeMask() {
            return lowest(markFrom()) & ~(lowest(slotBits + spareBits) & -1L << slotBits);
        }
    }

    /** @param random a number that other processes do not have */
    CursorMark(long random) {
        this.random = random;
    }

    private static long lowest(int bits) {
        return (1L << bits) - 1;
    }

    /** The mark of this process. Its upper part is never 0, as in the cursors of releases without marks. */
    private long mark(Layout layout) {
        long upper = Long.remainderUnsigned(random, lowest(layout.countFrom() - layout.markFrom())) + 1;
        long lower = (random * ODD_BITS) >>> (Long.SIZE - CURSOR_BITS) & lowest(layout.markFrom());
        return (upper << layout.markFrom() | lower) & layout.markMask();
    }

    private boolean isOwn(long cursor, Layout layout) {
        return (cursor & layout.markMask()) == mark(layout);
    }

    private static boolean isWorn(long cursor, Layout layout) {
        return cursor >>> layout.countFrom() >= layout.upperCountMax();
    }

    /** A cursor with the next count. The lower part counts first, and its overflow goes to the upper part. */
    private static long counted(long cursor, Layout layout) {
        long lower = (cursor >>> layout.slotBits & lowest(layout.lowerCountBits)) + 1;
        long upper = (cursor >>> layout.countFrom()) + (lower >>> layout.lowerCountBits);
        return upper << layout.countFrom() | (lower & lowest(layout.lowerCountBits)) << layout.slotBits;
    }

    /**
     * The cursor for clients; 0, the end of a scan, stays 0.
     *
     * @param before the cursor with which the client has come
     */
    public long add(long place, Layout layout, long before) {
        if (place == 0) {
            return 0;
        }
        boolean again = before != 0 && !isOwn(before, layout) && !isWorn(before, layout);
        long counts = again ? counted(before, layout) : before;
        return place | mark(layout) | (counts & ~layout.markMask() & ~layout.placeMask() & lowest(CURSOR_BITS));
    }

    /** The place that a client's cursor stands for; 0, the beginning, if it has another mark. */
    public long remove(long cursor, Layout layout) {
        if (isOwn(cursor, layout)) {
            return cursor & layout.placeMask();
        }
        // releases without this layout have positions in the lowest bits, too
        return isWorn(cursor, layout) ? cursor & lowest(layout.markFrom()) : 0;
    }
}
