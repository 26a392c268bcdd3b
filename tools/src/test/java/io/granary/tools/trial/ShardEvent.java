package io.granary.tools.trial;

import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.util.List;

/** Something that happens to one node of a {@link WatchedServer}, and is then repaired. Pauses and partitions outlast the node timeout. */
enum ShardEvent {
    KILL,
    /** The other two nodes stop shortly before the kill, so replicas are behind. */
    KILL_AHEAD_OF_OTHERS,
    /** The node hangs shortly before the kill, so it does not pass on the replies that it forwards. */
    HANG_AND_KILL,
    /** All nodes are killed at once. */
    POWER_CUT,
    PAUSE,
    PAUSE_OTHERS,
    /** Clients still reach all nodes. */
    PARTITION,
    SIGTERM;

    private static final int LAG_MS = 50;
    private static final int HANG_MS = 1000;
    private static final int BEYOND_TIMEOUT_MS = 3000;

    /** @param rank 0 for the primary, 1 and 2 for its replicas */
    void strike(WatchedServer server, int rank) throws IOException {
        int index = (server.awaitSettled() + rank) % WatchedServer.NODES;
        TrialNode node = server.nodes().get(index);
        List<TrialNode> others = server.nodes().stream().filter(other -> other != node).toList();
        Deadline.Step outlastTimeout = () -> Deadline.pause((long) server.timeoutMs() + BEYOND_TIMEOUT_MS);
        switch (this) {
            case KILL -> node.kill();
            case KILL_AHEAD_OF_OTHERS -> pauseDuring(others, () -> {
                Deadline.pause(LAG_MS);
                node.kill();
            });
            case HANG_AND_KILL -> {
                node.pause();
                Deadline.pause(HANG_MS);
                node.kill();
            }
            case POWER_CUT -> restartAll(server.nodes());
            case PAUSE -> pauseDuring(List.of(node), outlastTimeout);
            case PAUSE_OTHERS -> pauseDuring(others, outlastTimeout);
            case PARTITION -> {
                server.cutOff(index);
                outlastTimeout.take();
                server.awaitPrimaryOtherThan(index);
                server.heal();
            }
            case SIGTERM -> node.stop();
        }
        if (!node.isRunning()) {
            server.awaitPrimaryOtherThan(index);
            node.start();
        }
    }

    private static void restartAll(List<TrialNode> nodes) throws IOException {
        for (TrialNode node : nodes) {
            node.pause();
        }
        nodes.forEach(TrialNode::kill);
        for (TrialNode node : nodes) {
            node.start();
        }
    }

    private static void pauseDuring(List<TrialNode> nodes, Deadline.Step step) throws IOException {
        for (TrialNode node : nodes) {
            node.pause();
        }
        step.take();
        for (TrialNode node : nodes) {
            node.resume();
        }
    }
}
