package io.granary.slots.command;

/** Keeps a result of unknown size within the memory limit of the node. It asks for room after each megabyte. */
public final class GrowingResult {

    private static final long STEP_BYTES = 1 << 20;

    /** About what an element takes beside its own bytes. */
    private static final long ELEMENT_BYTES = 16;

    private final SlotCall call;
    private final int copies;
    private long bytes;
    private long grantedBytes = STEP_BYTES;

    private GrowingResult(SlotCall call, int copies) {
        this.call = call;
        this.copies = copies;
    }

    /** For a result whose elements stay where they are, as in a tree. */
    public static GrowingResult inPlace(SlotCall call) {
        return new GrowingResult(call, 0);
    }

    /** For a result in one buffer. It needs twice its size more when the buffer grows, or when it is stored. */
    public static GrowingResult inBuffer(SlotCall call) {
        return new GrowingResult(call, 2);
    }

    /**
     * Announces the next element.
     *
     * @throws CommandException if the node has no room for it
     */
    public void add(long length) {
        bytes += length + ELEMENT_BYTES;
        if (bytes > grantedBytes) {
            call.requireMemory(length + STEP_BYTES + copies * bytes);
            grantedBytes = bytes + STEP_BYTES;
        }
    }
}
