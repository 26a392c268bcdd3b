package io.granary.node.endurance;

import io.granary.node.trial.JvmNode;
import java.util.List;

/** The clusters that need named voters for a failover. Their first three nodes vote. */
enum Shape {

    /** P1 with the replicas R1 and R2. */
    ONE_SHARD,
    /** P1, its replica R1, and the witness W. */
    WITNESS,
    /** P1, P2, and their replicas R1 and R2. */
    TWO_SHARDS;

    private static final int VOTERS = 3;

    DurableCluster start(int nodeTimeoutMs, String... further) {
        DurableCluster cluster = new DurableCluster(this == TWO_SHARDS ? 2 : 1, nodeTimeoutMs, further);
        cluster.newReplica("R1", cluster.p1);
        switch (this) {
            case ONE_SHARD -> cluster.newReplica("R2", cluster.p1);
            case WITNESS -> cluster.newMember("W", "--cluster-witness", "yes");
            case TWO_SHARDS -> cluster.newReplica("R2", cluster.p2);
        }
        List<JvmNode> voters = cluster.nodes().subList(0, VOTERS);
        cluster.await("the voters are named", () -> cluster.p1.setsVoters(voters));
        cluster.awaitCountedReplicas();
        return cluster;
    }
}
