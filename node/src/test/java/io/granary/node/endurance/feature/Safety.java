package io.granary.node.endurance.feature;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** Which writes a cluster has to keep during a play: docs/operating/consistency.md. */
public enum Safety {

    /** All that it has acknowledged. */
    ACKNOWLEDGED,
    /** Those that WAIT has found on all nodes of the shard. */
    ON_ALL_NODES,
    /** Those that WAITAOF has found on all disks of the shard. */
    ON_ALL_DISKS;

    /** A client that waits does not write. */
    private static final int WRITES_PER_WAIT = 8;
    private static final String WAIT_MS = "100";
    private static final String WAITAOF_MS = "1200";

    /** Whether the cluster has to keep the write to this key that it has just acknowledged to the client. */
    boolean covers(ClusterClient client, String key) throws IOException {
        return this == ACKNOWLEDGED || (ThreadLocalRandom.current().nextInt(WRITES_PER_WAIT) == 0 && awaitCover(client, key));
    }

    /** As {@link #covers}, but waits for each write. */
    boolean awaitCover(ClusterClient client, String key) throws IOException {
        if (this == ACKNOWLEDGED) {
            return true;
        }
        int port = client.lastOwnerOf(key);
        int replicas = replicasOfShard(client.askNode(port, "CLUSTER", "NODES").text().lines().toList());
        if (this == ON_ALL_NODES) {
            return client.askNode(port, "WAIT", Integer.toString(replicas), WAIT_MS).text().equals(Integer.toString(replicas));
        }
        Frame counts = client.askNode(port, "WAITAOF", "1", Integer.toString(replicas), WAITAOF_MS);
        return !counts.isError() && counts.items().getFirst().text().equals("1")
                && counts.items().getLast().text().equals(Integer.toString(replicas));
    }

    /** Just after a failover, a primary does not know all its replicas yet. But all shards begin with the same number. */
    private static int replicasOfShard(List<String> nodes) {
        List<String[]> all = nodes.stream().map(line -> line.split(" ")).toList();
        String myself = all.stream().filter(node -> node[2].contains("myself")).map(node -> node[0]).findFirst().orElse("");
        long shards = Math.max(1, all.stream().filter(node -> node.length > 8 && node[2].contains("master")).count());
        return (int) Math.max(all.size() / shards - 1, all.stream().filter(node -> node[3].equals(myself)).count());
    }
}
