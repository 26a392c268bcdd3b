package io.granary.slots.memory;

/**
 * Free runs of pages, sorted into bins by length. There is one bin for each length below 64 pages, and four bins for each
 * doubling above. A bin is a linked list in the page table. One bit for each bin tells whether the bin contains a run. So the
 * best fit is found in a few steps.
 */
final class FreeRuns {

    private static final int EXACT = 64;
    private static final int EXACT_LOG = 6;
    private static final int BINS = 192;
    private static final int LOOKED_AT_IN_A_BIN = 16;

    private final PageTable table;
    private final int[] first = new int[BINS];
    private final long[] occupied = new long[BINS / Long.SIZE];

    FreeRuns(PageTable table) {
        this.table = table;
    }

    private static int bin(int pages) {
        if (pages < EXACT) {
            return pages;
        }
        int log = Integer.SIZE - 1 - Integer.numberOfLeadingZeros(pages);
        return EXACT + (log - EXACT_LOG) * 4 + (pages >>> log - 2 & 3);
    }

    void add(int page) {
        int bin = bin(table.pages(page));
        table.link(first, bin, page);
        occupied[bin >> 6] |= 1L << bin;
    }

    void remove(int page) {
        int bin = bin(table.pages(page));
        table.unlink(first, bin, page);
        if (first[bin] == 0) {
            occupied[bin >> 6] &= ~(1L << bin);
        }
    }

    /** A run of at least {@code pages} pages that is hardly longer than necessary; 0 if there is none. */
    int find(int pages) {
        int bin = bin(pages);
        int run = first[bin];
        for (int i = 0; run != 0 && i < LOOKED_AT_IN_A_BIN; i++) {
            if (table.pages(run) >= pages) {
                return run;
            }
            run = table.next(run);
        }
        int larger = nextOccupied(bin + 1);
        return larger < 0 ? 0 : first[larger];
    }

    private int nextOccupied(int from) {
        for (int word = from >> 6; word < occupied.length; word++) {
            long bits = occupied[word] & (word == from >> 6 ? -1L << from : -1L);
            if (bits != 0) {
                return (word << 6) + Long.numberOfTrailingZeros(bits);
            }
        }
        return -1;
    }

    /** One of the longest runs; 0 if there is none. */
    int longest() {
        for (int word = occupied.length - 1; word >= 0; word--) {
            if (occupied[word] != 0) {
                return first[(word << 6) + Long.SIZE - 1 - Long.numberOfLeadingZeros(occupied[word])];
            }
        }
        return 0;
    }
}
