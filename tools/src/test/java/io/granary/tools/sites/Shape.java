package io.granary.tools.sites;

/** How many shards a cluster has at its beginning, and how many replicas each of them has. */
public record Shape(int shards, int replicasEach) {

    int nodes() {
        return shards * (1 + replicasEach);
    }
}
