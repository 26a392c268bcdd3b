package io.granary.tools.granary;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.CommandLine.TypeConversionException;

/** A value of {@code granary up --shape}. The names and settings are those of the Helm chart. */
enum LocalShape {
    CACHE(1, 0, "cluster-enabled no", "maxmemory auto", "maxmemory-policy allkeys-hits", "save \"\""),
    THREE_NODES(3, 2),
    SHARDED(6, 1);

    /** An existing cache starts without these lines, too. The limit is the chart's default memory of a pod. */
    static final List<String> OF_NEW_CACHE = List.of("memory-limit 512mb", "cluster-promise off");

    private final int nodes;
    private final int replicasEach;
    private final String directives;

    LocalShape(int nodes, int replicasEach, String... directives) {
        this.nodes = nodes;
        this.replicasEach = replicasEach;
        this.directives = String.join("\n", directives);
    }

    static LocalShape parse(String name) {
        return Stream.of(values()).filter(shape -> shape.toString().equalsIgnoreCase(name)).findAny()
                .orElseThrow(() -> new TypeConversionException("expected cache, three-nodes or sharded"));
    }

    int nodes() {
        return nodes;
    }

    int replicasEach() {
        return replicasEach;
    }

    List<String> directives() {
        return directives.lines().toList();
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
