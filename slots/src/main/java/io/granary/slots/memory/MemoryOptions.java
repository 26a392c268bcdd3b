package io.granary.slots.memory;

/**
 * The options of a memory region.
 *
 * @param hugePages whether to ask the operating system for huge pages, or to forbid them (Linux only)
 * @param poison whether to overwrite freed memory, so that tests detect a use after free
 */
public record MemoryOptions(boolean hugePages, boolean poison) {

    public static final MemoryOptions DEFAULT = new MemoryOptions(true, false);
    public static final MemoryOptions SMALL_PAGES = new MemoryOptions(false, false);
    public static final MemoryOptions TEST = new MemoryOptions(false, true);
}
