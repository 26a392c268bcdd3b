package io.granary.tools.operator;

import java.util.List;

/** The settings of {@code consistency.md}. */
enum Setting {
    DEFAULT(""),
    APPEND_ONLY("--appendonly yes"),
    SYNCED("--appendonly yes --appendfsync always"),
    MAJORITY("--cluster-write-quorum majority"),
    MAJORITY_ON_DISK("--cluster-write-quorum majority --appendonly yes --appendfsync always"),
    /** Unlike the switch, these directives exclude no replica. */
    LINEARIZABLE("--cluster-write-quorum majority --cluster-linearizable-reads yes"),
    LINEARIZABLE_ON_DISK("--cluster-write-quorum majority --cluster-linearizable-reads yes --appendonly yes --appendfsync always"),
    PROMISE("--cluster-promise on"),
    PROMISE_ON_DISK("--cluster-promise on --appendonly yes --appendfsync always"),
    NEVER_ALONE("--cluster-promise on --appendonly yes --appendfsync always --min-replicas-to-write 1"),
    ZONES("--cluster-promise zones"),
    ZONES_ON_DISK("--cluster-promise zones --appendonly yes --appendfsync always");

    private final String directives;

    Setting(String directives) {
        this.directives = directives;
    }

    List<String> directives() {
        return directives.isEmpty() ? List.of() : List.of(directives.split(" "));
    }

    /** Whether a write survives the faults that follow it. */
    boolean keepsAllWrites() {
        return (directives.contains("quorum") || hasSwitch()) && directives.contains("always");
    }

    boolean hasAppendOnlyFile() {
        return directives.contains("appendonly");
    }

    /** The switch needs a replica in each shard. */
    boolean hasSwitch() {
        return directives.contains("promise");
    }

    boolean hasZones() {
        return directives.contains("zones");
    }
}
