package io.granary.tools.operator;

import java.util.List;

/** What the nodes write to their disks. */
enum Persistence {
    SNAPSHOTS, EVERYSEC, ALWAYS;

    List<String> directives() {
        return List.of("--appendonly", this == SNAPSHOTS ? "no" : "yes", "--appendfsync", this == ALWAYS ? "always" : "everysec");
    }
}
