package io.granary.tools.operator;

import java.util.List;

/** The settings of {@code consistency.md}. */
enum Setting {
    DEFAULT(""),
    IN_MEMORY("--appendonly no"),
    NEVER_ALONE("--min-replicas-to-write 1"),
    ZONES("--cluster-promise zones"),
    ZONES_IN_MEMORY("--cluster-promise zones --appendonly no"),
    ASYNCHRONOUS("--cluster-promise off"),
    ASYNCHRONOUS_EVERY_SECOND("--cluster-promise off --appendfsync everysec"),
    ASYNCHRONOUS_IN_MEMORY("--cluster-promise off --appendonly no");

    private final String directives;

    Setting(String directives) {
        this.directives = directives;
    }

    List<String> directives() {
        return directives.isEmpty() ? List.of() : List.of(directives.split(" "));
    }

    /** Whether a write survives the faults that follow it. */
    boolean keepsAllWrites() {
        return hasPromise() && hasAppendOnlyFile();
    }

    boolean hasAppendOnlyFile() {
        return !directives.contains("appendonly no");
    }

    boolean hasPromise() {
        return !directives.contains("promise off");
    }

    boolean hasZones() {
        return directives.contains("zones");
    }
}
