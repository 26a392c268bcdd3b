package io.granary.slots.keyspace;

/** The limits that are parts of the Java heap, and so grow with the machine. Each is a row of {@code docs/reference/limits.md}. */
public enum HeapLimit {

    SUBSCRIPTIONS("subscriptions", 4),
    WATCHED_KEYS("watched keys", 8),
    AWAITED_NAMES("blocking keys and tracking prefixes", 4),
    FIELD_SETS("prepared fields", 16),
    DELIVERIES("delivery records", 8),
    SEARCHES("searches", 4),
    SCRIPT_TEXT("the text of a script", 128),
    SCRIPT_CALL("the arguments of redis.call", 2),
    LIBRARY("the code of a library", 128),
    LIBRARIES("the code of all libraries", 8);

    /** What an awaited key or a tracking prefix counts. Its name is also on the heap, which limits the names. */
    public static final long AWAITED_NAME_BYTES = 128;

    private final String subject;
    private final int partsOfHeap;
    private final long bytes;

    HeapLimit(String subject, int partsOfHeap) {
        this.subject = subject;
        this.partsOfHeap = partsOfHeap;
        this.bytes = Runtime.getRuntime().maxMemory() / partsOfHeap;
    }

    public long bytes() {
        return bytes;
    }

    /** The names that clients register are off-heap. Only their limits derive from the heap. */
    boolean isOnHeap() {
        return this != SUBSCRIPTIONS && this != WATCHED_KEYS && this != AWAITED_NAMES;
    }

    /** The error for a client that needs more. */
    public String refusal() {
        return "OOM " + subject + " may take " + bytes + " bytes, which is 1/" + partsOfHeap + " of the Java heap. " + JavaHeap.ADVICE;
    }
}
