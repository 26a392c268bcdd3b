package io.granary.tools.operator;

import java.util.List;

/** The settings of {@code promises.md}. */
enum Setting {
    DEFAULT(""),
    APPEND_ONLY("--appendonly yes"),
    SYNCED("--appendonly yes --appendfsync always"),
    MAJORITY("--cluster-write-quorum majority"),
    ZONES("--cluster-write-quorum zones"),
    LINEARIZABLE("--cluster-write-quorum majority --cluster-linearizable-reads yes"),
    MAJORITY_ON_DISK("--cluster-write-quorum majority --appendonly yes --appendfsync always"),
    LINEARIZABLE_ON_DISK("--cluster-write-quorum majority --cluster-linearizable-reads yes --appendonly yes --appendfsync always"),
    EXCLUDING("--cluster-write-quorum majority --cluster-replica-exclusion yes --appendonly yes --appendfsync always"),
    NEVER_ALONE("--cluster-write-quorum majority --appendonly yes --appendfsync always --min-replicas-to-write 1");

    private final String directives;

    Setting(String directives) {
        this.directives = directives;
    }

    List<String> directives() {
        return directives.isEmpty() ? List.of() : List.of(directives.split(" "));
    }

    /** Whether a write survives the faults that follow it. */
    boolean keepsAllWrites() {
        return directives.contains("quorum") && directives.contains("always");
    }

    boolean needsReplicas() {
        return this == ZONES || this == NEVER_ALONE;
    }
}
