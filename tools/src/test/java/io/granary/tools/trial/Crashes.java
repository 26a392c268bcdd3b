package io.granary.tools.trial;

import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Trials of nodes that stop or crash and start again: a primary without its latest data, or all nodes at the same time. */
final class Crashes {

    private static final int SECONDS = 90;
    private static final int WAIT_MS = 5000;

    private Crashes() {}

    /**
     * Kills the primary of a shard and restarts it at once, without a data file. Returns how many of {@code keys} survive. All
     * other nodes are paused meanwhile, so that they do not notice the failure.
     */
    static int forgetful(TrialCluster cluster, int keys) throws IOException {
        return crash(cluster, keys, false);
    }

    /** As {@link #forgetful}, but the data file stays. It was saved before the last {@code keys} were written. */
    static int outdated(TrialCluster cluster, int keys) throws IOException {
        return crash(cluster, keys, true);
    }

    private static int crash(TrialCluster cluster, int keys, boolean keepsFile) throws IOException {
        TrialNode victim = cluster.primaries().getFirst();
        TrialNode replica = cluster.replicaOf(victim);
        String tag = TrialCluster.tagOf(victim);
        if (keepsFile) {
            victim.ask("FLUSHALL");
            write(victim, tag, 1);
            victim.ask("SAVE");
        }
        write(victim, tag, keys);
        List<TrialNode> others = cluster.nodes().stream().filter(node -> node != victim).toList();
        try {
            for (TrialNode node : others) {
                node.pause();
            }
            victim.kill();
            if (!keepsFile) {
                victim.forget();
            }
            victim.start();
            TrialCluster.require(Deadline.inSeconds(SECONDS).await(victim::answers), victim + " does not answer");
        } finally {
            for (TrialNode node : others) {
                node.resume();
            }
        }
        cluster.awaitRunning();
        cluster.awaitSettled();
        TrialNode owner = cluster.primaries().contains(victim) ? victim : replica;
        TrialNode other = owner == victim ? replica : victim;
        int survivors = count(owner, tag, keys);
        TrialCluster.require(Deadline.inSeconds(SECONDS).await(() -> other.ask("DBSIZE").equals(owner.ask("DBSIZE"))),
                "the shard's nodes hold different numbers of keys");
        return survivors;
    }

    /** Writes this many keys, and waits until a replica has them. */
    static void write(TrialNode node, String tag, int keys) throws IOException {
        try (Connection connection = node.connect()) {
            for (int i = 0; i < keys; i++) {
                connection.call("SET", tag + ":kept:" + i, i);
            }
            TrialCluster.require(connection.call("WAIT", 1, WAIT_MS).text().equals("1"), node + " has no replica in step");
        }
    }

    /** How many of the first {@code keys} that {@link #write} has written exist. */
    static int count(TrialNode node, String tag, int keys) throws IOException {
        int found = 0;
        try (Connection connection = node.connect()) {
            for (int i = 0; i < keys; i++) {
                found += connection.call("EXISTS", tag + ":kept:" + i).text().equals("1") ? 1 : 0;
            }
        }
        return found;
    }

    /**
     * Writes {@code keys} to every shard, lets all nodes save and stop, and starts them again.
     *
     * @return how many of all keys are missing
     */
    static int everything(TrialCluster cluster, int keys) throws IOException {
        return everything(cluster, keys, TrialNode::stop);
    }

    /** As {@link #everything}, but all nodes crash after they have saved. */
    static int powerFailure(TrialCluster cluster, int keys) throws IOException {
        return everything(cluster, keys, TrialNode::kill);
    }

    private interface End {
        void of(TrialNode node) throws IOException;
    }

    private static int everything(TrialCluster cluster, int keys, End end) throws IOException {
        Map<String, TrialNode> shards = new TreeMap<>();
        for (TrialNode primary : cluster.primaries()) {
            shards.put(TrialCluster.tagOf(primary), primary);
            write(primary, TrialCluster.tagOf(primary), keys);
        }
        for (TrialNode node : cluster.nodes()) {
            node.ask("SAVE");
        }
        for (TrialNode node : cluster.nodes()) {
            end.of(node);
        }
        for (TrialNode node : cluster.nodes()) {
            node.start();
        }
        cluster.awaitRunning();
        cluster.awaitSettled();
        int missing = 0;
        for (Map.Entry<String, TrialNode> shard : shards.entrySet()) {
            missing += keys - count(cluster.ownerOf(shard.getValue()), shard.getKey(), keys);
        }
        return missing;
    }
}
