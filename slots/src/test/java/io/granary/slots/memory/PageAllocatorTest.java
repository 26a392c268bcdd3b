package io.granary.slots.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.tier.Seeds;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PageAllocatorTest {

    private static final int HUGE_PAGE = 2 << 20;
    /** How much unused memory releases of pages may leave. */
    private static final int TOLERATED = 16 << 20;
    private static final int PAGES = 4 * TOLERATED / PageTable.PAGE_BYTES;

    private final NativeMemory memory = NativeMemory.reserve(1L << 30, MemoryOptions.TEST);
    private final PageAllocator pages = memory.pages();

    @AfterEach
    void close() {
        memory.close();
    }

    /** The system would replace the huge page by small ones, for good. */
    @Test
    void aReleaseGivesNoPartOfAHugePageBack() {
        List<Integer> each = allocate();
        for (int i = 0; i < PAGES; i += 2) {
            pages.free(each.get(i));
        }
        assertThat(pages.dirtyBytes()).isEqualTo((long) PAGES / 2 * PageTable.PAGE_BYTES);
        for (int i = 1; i < PAGES; i += 2) {
            pages.free(each.get(i));
        }
        assertThat(pages.dirtyBytes()).isLessThan(TOLERATED + HUGE_PAGE);
    }

    @Test
    @Tag("seeded")
    void allUnusedMemoryIsGivenBackInTheEnd() {
        List<Integer> each = allocate();
        int kept = pages.allocate(1, PageTable.RUN, false);
        each.addAll(allocate());
        long seed = Seeds.first();
        Collections.shuffle(each, new Random(seed));
        each.forEach(pages::free);
        while (pages.trim()) {
            assertThat(pages.dirtyBytes()).as("seed %d", seed).isNotNegative();
        }
        assertThat(pages.dirtyBytes()).as("seed %d", seed).isZero();
        assertThat(pages.usedBytes()).as("seed %d", seed).isEqualTo(PageTable.PAGE_BYTES);
        pages.free(kept);
    }

    /** Linux would make a huge page of the rest in the background, and so use memory for the gap again. */
    @Test
    void aHugePageWithAGapHasSmallPagesUntilTheGapIsUsedAgain() throws IOException {
        try (NativeMemory huge = NativeMemory.reserve(1L << 30, MemoryOptions.DEFAULT)) {
            int before = huge.pages().allocate(3 * HUGE_PAGE / 2 / PageTable.PAGE_BYTES, PageTable.RUN, false);
            int gap = huge.pages().allocate(1, PageTable.RUN, false);
            long address = huge.segment().address() + (long) gap * PageTable.PAGE_BYTES;
            boolean systemHasHugePages = flags(address).contains("hg");
            huge.pages().free(gap);
            assertThat(huge.pages().trim()).isTrue();
            assertThat(huge.trim()).isFalse();
            assertThat(flags(address)).doesNotContain("hg").matches(flags -> flags.contains("nh") || !systemHasHugePages);
            assertThat(huge.pages().allocate(1, PageTable.RUN, false)).isEqualTo(gap).isGreaterThan(before);
            assertThat(huge.trim()).isTrue();
            assertThat(flags(address).contains("hg")).isEqualTo(systemHasHugePages);
        }
    }

    /** Linux would keep the whole huge page, although it no longer counts the gap as memory of the process. */
    @Test
    @Tag("system")
    void aHugePageIsSplitWhenAPartOfItIsGivenBack() throws IOException {
        try (NativeMemory huge = NativeMemory.reserve(1L << 30, MemoryOptions.DEFAULT)) {
            huge.pages().allocate(3 * HUGE_PAGE / 2 / PageTable.PAGE_BYTES, PageTable.RUN, false);
            int gap = huge.pages().allocate(1, PageTable.RUN, false);
            MemorySegment neighbour = huge.segment().asSlice((long) (gap - 1) * PageTable.PAGE_BYTES, PageTable.PAGE_BYTES).fill((byte) 7);
            System.out.println("The system has given a huge page: " + isInHugePage(neighbour.address()));
            huge.pages().free(gap);

            assertThat(huge.pages().trim()).isTrue();

            assertThat(isInHugePage(neighbour.address())).isFalse();
            assertThat(neighbour.toArray(ValueLayout.JAVA_BYTE)).containsOnly(7);
        }
    }

    @Test
    void aRegionWithSmallPagesForbidsHugeOnes() throws IOException {
        try (NativeMemory huge = NativeMemory.reserve(1L << 30, MemoryOptions.DEFAULT);
                NativeMemory small = NativeMemory.reserve(1L << 30, MemoryOptions.SMALL_PAGES)) {
            boolean systemHasHugePages = flags(huge.segment().address() + huge.size() / 2).stream().anyMatch(List.of("hg", "nh")::contains);
            assertThat(flags(small.segment().address() + small.size() / 2).contains("nh")).isEqualTo(systemHasHugePages);
        }
    }

    /** The split of a huge page would declare the neighbours of a gap worthless, because they share a page of the system with it. */
    @Test
    void aSystemWithPagesOf64KbGetsNoHugePagesAndKeepsTheNeighboursOfAGap() throws IOException {
        try (NativeMemory large = NativeMemory.reserve(1L << 30, MemoryOptions.DEFAULT, new SystemMemory(64 << 10))) {
            assertThat(flags(large.segment().address() + large.size() / 2)).doesNotContain("hg");
            int gap = large.pages().allocate(5, PageTable.RUN, false);
            large.pages().allocate(3, PageTable.RUN, false);
            MemorySegment both = large.segment().asSlice((long) gap * PageTable.PAGE_BYTES, 8L * PageTable.PAGE_BYTES).fill((byte) 7);
            large.pages().free(gap);
            assertThat(large.pages().trim()).isTrue();
            byte[] expected = new byte[8 * PageTable.PAGE_BYTES];
            Arrays.fill(expected, 5 * PageTable.PAGE_BYTES, expected.length, (byte) 7);
            assertThat(both.mismatch(MemorySegment.ofArray(expected))).isEqualTo(-1);
        }
    }

    /** Whether the memory at an address is a part of a huge page (Documentation/admin-guide/mm/pagemap.rst of Linux). Needs root. */
    private static boolean isInHugePage(long address) throws IOException {
        long frame = word("/proc/self/pagemap", address / new SystemMemory().pageBytes()) & ((1L << 55) - 1);
        assertThat(frame).as("the number of the page frame, which only root sees").isPositive();
        return (word("/proc/kpageflags", frame) & 1L << 22) != 0;
    }

    private static long word(String file, long index) throws IOException {
        try (FileChannel channel = FileChannel.open(Path.of(file))) {
            ByteBuffer word = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
            channel.read(word, index * Long.BYTES);
            return word.getLong(0);
        }
    }

    /** The flags that Linux shows for the mapping with an address; none on other systems. */
    private static List<String> flags(long address) throws IOException {
        Path mappings = Path.of("/proc/self/smaps");
        boolean inside = false;
        for (String line : Files.exists(mappings) ? Files.readAllLines(mappings) : List.<String>of()) {
            String[] words = line.split("[- ]");
            if (inside && words[0].equals("VmFlags:")) {
                return List.of(words);
            }
            inside |= !words[0].endsWith(":") && address < Long.parseUnsignedLong(words[1], 16);
        }
        return List.of();
    }

    private List<Integer> allocate() {
        List<Integer> each = new ArrayList<>();
        for (int i = 0; i < PAGES; i++) {
            each.add(pages.allocate(1, PageTable.RUN, false));
        }
        return each;
    }
}
