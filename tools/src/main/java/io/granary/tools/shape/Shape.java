package io.granary.tools.shape;

/**
 * The desired shape of a cluster.
 *
 * @param replicas the number of replicas per shard
 * @param allowsNoFailover whether the operator accepts that the cluster survives less than before
 * @param keepsSlots whether uneven slots stay as they are, unless a shard is added or dissolved
 */
public record Shape(int shards, int replicas, boolean allowsNoFailover, boolean keepsSlots) {

    /** A shape with evenly distributed slots. */
    public Shape(int shards, int replicas, boolean allowsNoFailover) {
        this(shards, replicas, allowsNoFailover, false);
    }

    public Shape keepingSlots() {
        return new Shape(shards, replicas, allowsNoFailover, true);
    }

    int nodesPerShard() {
        return 1 + replicas;
    }

    /** The number of members, without witnesses. */
    public int dataNodes() {
        return shards * nodesPerShard();
    }

    @Override
    public String toString() {
        return shards + (shards == 1 ? " shard with " : " shards with ") + replicas + (replicas == 1 ? " replica" : " replicas")
                + (shards == 1 ? "" : " each");
    }
}
