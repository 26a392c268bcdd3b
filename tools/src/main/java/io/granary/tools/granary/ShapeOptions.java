package io.granary.tools.granary;

import io.granary.tools.shape.Shape;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The options that state the shape of a cluster. */
final class ShapeOptions {

    private static final int COUNT_MAX = 1000;

    @Option(names = "--shards", paramLabel = "N", description = "the number of shards")
    private @Nullable Integer shards;

    @Option(names = "--replicas", paramLabel = "N", description = "the number of replicas per shard")
    private @Nullable Integer replicas;

    @Option(names = "--allow-no-failover",
            description = "accept a topology that no longer survives the loss of a node, machine or zone")
    private boolean allowsNoFailover;

    boolean given() {
        return shards != null || replicas != null;
    }

    Shape shape(CommandSpec spec) {
        Usage.require(spec, shards != null && replicas != null, "--shards and --replicas are both required");
        Shape shape = new Shape(Objects.requireNonNull(shards), Objects.requireNonNull(replicas), allowsNoFailover);
        Usage.require(spec, shape.shards() >= 1 && shape.shards() <= COUNT_MAX, "--shards must be in 1.." + COUNT_MAX);
        Usage.require(spec, shape.replicas() >= 0 && shape.replicas() <= COUNT_MAX, "--replicas must be in 0.." + COUNT_MAX);
        return shape;
    }
}
