package io.granary.tools.cluster;

import java.util.Locale;

/** What can be lost at once, the smallest first. */
enum FailureDomain {
    NODE, MACHINE, ZONE;

    /** The name of the node itself, of its machine, or of its zone. */
    String of(NodeReport node) {
        return switch (this) {
            case NODE -> node.address().toString();
            case MACHINE -> node.location().host();
            case ZONE -> node.zone();
        };
    }

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
