package io.granary.slots.memory;

/**
 * The options of a memory region.
 *
 * @param hugePages whether to ask the operating system for huge pages, or to forbid them (only on Linux with pages of 4 KB)
 * @param poison whether to overwrite freed memory, so that tests detect a use after free
 * @param childrenMax the most children of a tree's inner node, if it has the room. With a few, tests get deep trees from little data
 */
public record MemoryOptions(boolean hugePages, boolean poison, int childrenMax) {

    public static final MemoryOptions DEFAULT = new MemoryOptions(true, false);
    public static final MemoryOptions SMALL_PAGES = new MemoryOptions(false, false);
    public static final MemoryOptions TEST = new MemoryOptions(false, true);

    public MemoryOptions(boolean hugePages, boolean poison) {
        this(hugePages, poison, Integer.MAX_VALUE);
    }
}
