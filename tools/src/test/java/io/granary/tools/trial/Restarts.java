package io.granary.tools.trial;

import io.granary.node.kit.Writer;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.trial.Trials.Handover;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A trial of nodes that stop and start again, one after the other. */
public final class Restarts {

    private static final int SECONDS = 90;
    private static final int WARM_WRITES = 200;

    private Restarts() {}

    /**
     * Restarts every node with SIGTERM, one after the other, while clients write. A primary first hands over to its replica.
     *
     * @param keepsFiles whether the nodes keep their data files
     * @return the cost for each shard
     */
    public static List<Handover> rolling(TrialCluster cluster, boolean keepsFiles) throws IOException {
        Map<TrialNode, Writer> writers = new TreeMap<>((a, b) -> Integer.compare(a.address().port(), b.address().port()));
        long begunNanos = System.nanoTime();
        try {
            for (TrialNode primary : cluster.primaries()) {
                writers.put(primary, Trials.startWriter(TrialCluster.tagOf(primary), cluster, primary));
            }
            for (TrialNode node : cluster.nodes()) {
                node.ask("CONFIG", "SET", "shutdown-on-sigterm", keepsFiles ? "save failover" : "nosave failover");
                node.stop();
                if (keepsFiles) {
                    TrialCluster.require(node.hasFile(), node + " has saved nothing");
                } else {
                    node.forget();
                }
                node.start();
                cluster.awaitRunning();
                cluster.awaitSettled();
            }
            for (Writer writer : writers.values()) {
                int before = writer.count();
                TrialCluster.require(Deadline.inSeconds(SECONDS).await(() -> writer.count() > before + WARM_WRITES),
                        "the writers do not get on");
            }
        } finally {
            writers.values().forEach(Writer::stop);
        }
        List<Handover> costs = new ArrayList<>();
        for (Map.Entry<TrialNode, Writer> shard : writers.entrySet()) {
            Writer writer = shard.getValue();
            costs.add(new Handover(writer.longestStallMs(begunNanos), Loss.of(writer, cluster.ownerOf(shard.getKey()))));
        }
        return costs;
    }
}
