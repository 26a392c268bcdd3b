package io.granary.tools.cluster;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Measures for how long no node has made progress in loading its files or in syncing with its primary. The traffic of clients is no
 * progress, and neither is a load or a full sync that keeps starting over, so every wait ends.
 */
final class SyncProgress {

    /** How often a load or a full sync of one node may start over, and still count. */
    static final int RESTARTS_MAX = 3;

    private final Supplier<Survey> nodes;
    private final Consumer<Survey> listener;
    private final long intervalNs;
    private final Map<String, Counter> counters = new HashMap<>();
    private final Map<String, Long> leastLags = new HashMap<>();
    private long surveyedNs = System.nanoTime();
    private long progressNs = surveyedNs;

    /** A number that grows during one load or sync. */
    private static final class Counter {
        private long last;
        private int restarts;

        boolean hasGrown(long value) {
            boolean grown = value > last;
            restarts += value < last ? 1 : 0;
            last = value;
            return grown && restarts <= RESTARTS_MAX;
        }
    }

    /** @param listener is called with each survey that shows progress */
    SyncProgress(Supplier<Survey> nodes, Consumer<Survey> listener, long intervalNs) {
        this.nodes = nodes;
        this.listener = listener;
        this.intervalNs = intervalNs;
    }

    /** The time since the last progress. Surveys the nodes if the interval has passed. */
    long idleNs() {
        if (System.nanoTime() - surveyedNs >= intervalNs) {
            Survey survey = nodes.get();
            if (isShownBy(survey)) {
                listener.accept(survey);
                progressNs = System.nanoTime();
            }
            surveyedNs = System.nanoTime();
        }
        return System.nanoTime() - progressNs;
    }

    /** Compares a survey with the earlier ones. */
    boolean isShownBy(Survey survey) {
        boolean progress = false;
        for (NodeReport node : survey.reports()) {
            progress |= hasGrown(node, "loaded",
                    node.contact() instanceof Contact.Loading loading ? loading.loadedBytes() : node.info().number("loading_loaded_bytes"));
        }
        for (NodeReport primary : survey.primaries()) {
            for (NodeReport replica : survey.replicasOf(primary)) {
                progress |= replica.inStep() ? catchesUp(replica, primary) : receivesSnapshot(replica, primary);
            }
        }
        return progress;
    }

    /** In a disk-based sync, the replica receives nothing until its primary has saved the snapshot. */
    private boolean receivesSnapshot(NodeReport replica, NodeReport primary) {
        boolean saved = hasGrown(replica, "saved", primary.info().number("current_save_keys_processed"));
        return hasGrown(replica, "received", replica.info().number("master_sync_read_bytes")) || saved;
    }

    /** After a full sync, a replica applies the writes that have accumulated, and only then counts for the quorum. */
    private boolean catchesUp(NodeReport replica, NodeReport primary) {
        if (replica.info().number("write_quorum_counted") != 0) {
            return false;
        }
        long lag = Math.max(0, primary.offset() - replica.offset());
        long least = leastLags.getOrDefault(replica.id(), lag);
        leastLags.put(replica.id(), Math.min(lag, least));
        return lag < least;
    }

    /** @param value not positive while the node does not report it */
    private boolean hasGrown(NodeReport node, String name, long value) {
        return value > 0 && counters.computeIfAbsent(node.address() + " " + name, _ -> new Counter()).hasGrown(value);
    }
}
