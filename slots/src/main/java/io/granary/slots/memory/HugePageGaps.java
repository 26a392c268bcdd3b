package io.granary.slots.memory;

import java.util.BitSet;

/**
 * The areas of the region in which only a part of a huge page was given back. They must have small pages for as long as they have such
 * gaps. Otherwise Linux would make huge pages of them again in the background (khugepaged), and so fill the gaps with memory.
 *
 * <p>An area is one huge page, or several in a very large region. The lock of the {@link PageAllocator} guards the counts. The two methods
 * that call the operating system run without it.
 */
final class HugePageGaps {

    /** Each area may become a mapping of its own, and Linux allows a process 65,530 of them. */
    private static final int AREAS_MAX = 1 << 14;
    private static final int HUGE_PAGE_LOG = 21;

    private final NativeMemory memory;
    /** The binary logarithm of the number of pages in an area. */
    private final int areaLog;
    /** The number of pages in the gaps of each area. */
    private final short[] missing;
    /** The areas that have lost their gaps, but still have small pages. */
    private final BitSet whole = new BitSet();

    HugePageGaps(NativeMemory memory, int pages) {
        this.memory = memory;
        int log = HUGE_PAGE_LOG - PageTable.PAGE_LOG;
        while ((pages - 1) >>> log >= AREAS_MAX) {
            log++;
        }
        areaLog = log;
        missing = new short[((pages - 1) >>> log) + 1];
    }

    /** Notes that some pages of one huge page were given back. An area without any memory has no gaps. */
    void add(int page, int pages) {
        int area = page >>> areaLog;
        int sum = missing[area] + pages;
        set(area, sum < 1 << areaLog ? sum : 0);
    }

    /** Notes that pages without memory are used again. */
    void fill(int page, int pages) {
        int end = page + pages;
        for (int area = page >>> areaLog; area << areaLog < end; area++) {
            if (missing[area] > 0) {
                int filled = Math.min(end, (area + 1) << areaLog) - Math.max(page, area << areaLog);
                set(area, Math.max(0, missing[area] - filled));
            }
        }
    }

    private void set(int area, int pages) {
        missing[area] = (short) pages;
        whole.set(area, pages == 0);
    }

    /** Returns an area for {@link #allowHugePages}, or -1 if there is none. */
    int takeWhole() {
        int area = whole.nextSetBit(0);
        if (area >= 0) {
            whole.clear(area);
        }
        return area;
    }

    void allowHugePages(int area) {
        use(area, true);
    }

    /** Gives small pages to the area of a gap, before the gap is given back. */
    void useSmallPages(int page, int pages) {
        use(page >>> areaLog, false);
        memory.splitHugePage((long) page << PageTable.PAGE_LOG, (long) pages << PageTable.PAGE_LOG);
    }

    private void use(long area, boolean huge) {
        int log = areaLog + PageTable.PAGE_LOG;
        memory.useHugePages(area << log, 1L << log, huge);
    }
}
