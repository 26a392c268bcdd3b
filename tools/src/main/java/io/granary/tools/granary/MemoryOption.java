package io.granary.tools.granary;

import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Option;

/** The option of verbs that first ask whether the keys fit into their targets. */
final class MemoryOption {

    static final String ALTERNATIVE = "With --ignore-maxmemory, the command goes on, and the nodes evict keys or refuse writes";

    @Option(names = "--ignore-maxmemory",
            description = "proceed even if the keys do not fit in maxmemory or a memory group; the nodes may then evict any keys")
    private boolean ignored;

    boolean isIgnored() {
        return ignored;
    }

    MemoryCheck check(Survey cluster, ClusterOptions options) throws IOException {
        return ignored ? MemoryCheck.allowingAll(cluster, options.access())
                : MemoryCheck.of(cluster, cluster.primaries(), options.access(), ALTERNATIVE);
    }

    /** Warns of evictions. Returns false if there were some that the operator has not allowed. */
    boolean tellEvictions(MemoryCheck check, Screen screen) {
        return hasKeptAll(check, screen) || ignored;
    }

    /** Warns of evictions. Returns whether there were none. */
    static boolean hasKeptAll(MemoryCheck check, Screen screen) {
        List<String> evictions = check.evictions();
        evictions.forEach(eviction -> screen.warn("granary: keys are lost: " + eviction));
        return evictions.isEmpty();
    }
}
