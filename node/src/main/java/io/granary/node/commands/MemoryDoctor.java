package io.granary.node.commands;

import io.granary.node.info.MemoryFigures;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The report of MEMORY DOCTOR: what is unusual, and what the process has beside its data. It begins with the words of Redis. */
final class MemoryDoctor {

    /** Below this size, fragmentation and overhead have no meaning, as in Redis. */
    private static final long SMALL_BYTES = 5 * 1024 * 1024;

    private MemoryDoctor() {}

    static String report(MemoryFigures.Snapshot now) {
        if (now.used() + now.flushed() + now.gaps() < SMALL_BYTES) {
            return "Hi Sam, this instance is empty or is using very little memory, my issues detector can't be used in these"
                    + " conditions. Please, leave for your mission on Earth and fill it with some data. The new Sam and I will be"
                    + " back to our programming as soon as I finished rebooting.\n\n" + parts(now);
        }
        List<String> findings = findings(now);
        String verdict = findings.isEmpty()
                ? "Hi Sam, I can't find any memory issue in your instance. I can only account for what occurs on this base.\n"
                : "Sam, I detected a few issues in this Redis instance memory implants:\n\n" + String.join("\n", findings);
        return verdict + "\n" + parts(now);
    }

    private static List<String> findings(MemoryFigures.Snapshot now) {
        List<String> findings = new ArrayList<>();
        if (now.peak() > now.used() * 3 / 2) {
            findings.add(" * Peak memory: In the past this instance used more than 150% the memory that is currently using.\n");
        }
        if (now.flushed() >= SMALL_BYTES) {
            findings.add(" * Flushed keys: The node keeps them for granary undo, until undo-flush-seconds are over."
                    + " MEMORY PURGE frees them now.\n");
        }
        if (now.gaps() >= SMALL_BYTES && now.fragmentation() > 1.4) {
            findings.add(" * High fragmentation: Pages hold more than 1.4 times the data in them, as after many deletions. "
                    + (now.defragPercent() > 0 ? "Compaction is running.\n" : "MEMORY PURGE or activedefrag starts a compaction.\n"));
        }
        return findings;
    }

    private static String parts(MemoryFigures.Snapshot now) {
        long buffers = now.used() - now.data();
        return "The memory of the process:\n"
                + line(now.data(), "data")
                + line(now.flushed(), "flushed keys that can come back (mem_flushed_keys)")
                + line(now.snapshot(), "old parts of values that a snapshot still needs (mem_snapshot_values)")
                + line(now.gaps(), "gaps between the data (allocator_frag_bytes)")
                + line(now.retained(), "free pages that the system gets back soon (allocator_rss_bytes)")
                + line(buffers, "buffers of clients and replicas")
                // the system provides memory for a page only when it is written
                + line(Math.max(0, now.resident() - now.pages() - buffers), "the Java virtual machine with its heap")
                + line(now.resident(), "in all (used_memory_rss)");
    }

    private static String line(long bytes, String name) {
        return String.format(Locale.ROOT, "%,9d MB  %s\n", bytes >> 20, name);
    }
}
