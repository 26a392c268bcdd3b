package io.granary.slots.keyspace;

import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Counts the compaction rules that were dropped because they had no destination, until the node logs them. Thread-safe. */
public final class DroppedRules {

    /** @param example the keys of the first rule, in a form that is safe for a log */
    public record Report(long count, String example) {}

    private long count;
    private String example = "";

    DroppedRules() {}

    /** Each character of a name is a byte. */
    public synchronized void add(String source, String destination) {
        if (count++ == 0) {
            example = shown(source) + " -> " + shown(destination);
        }
    }

    private static String shown(String key) {
        return DamagedKeys.shown(MemorySegment.ofArray(key.getBytes(StandardCharsets.ISO_8859_1)), 0, key.length());
    }

    /** The rules since the last call; null if there are none. */
    public synchronized @Nullable Report take() {
        Report report = count == 0 ? null : new Report(count, example);
        count = 0;
        return report;
    }
}
