package io.granary.tools.trial;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;

import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Three Sentinel processes of Redis or Valkey that monitor one server. */
public final class RealSentinels implements AutoCloseable {

    public static final String NAME = "mymaster";
    public static final int COUNT = 3;

    private final List<TrialNode> nodes = new ArrayList<>();

    /** @param settings such as {@code down-after-milliseconds 5000} */
    public void start(Program server, int firstPort, Path folder, Address primary, String... settings) throws IOException {
        List<String> lines = new ArrayList<>(List.of("sentinel monitor " + NAME + " " + primary.host() + " " + primary.port() + " 2"));
        for (String setting : settings) {
            lines.add("sentinel " + setting.replaceFirst(" ", " " + NAME + " "));
        }
        for (int port = firstPort; port < firstPort + COUNT; port++) {
            Path own = Files.createDirectories(folder.resolve("sentinel-" + port));
            List<String> words = new ArrayList<>(server.words());
            words.add(Files.write(own.resolve("sentinel.conf"), lines).toString());
            nodes.add(new TrialNode(new Program("Sentinel", words), port, own, List.of("--sentinel")));
            nodes.getLast().start();
        }
        for (TrialNode node : nodes) {
            TrialCluster.require(Deadline.inMs(TIMEOUT_MS).await(node::answers), node + " does not answer; " + node.lastWords());
        }
    }

    public List<TrialNode> nodes() {
        return nodes;
    }

    /** Waits until each Sentinel reaches the others, and so many replicas that are in sync. */
    public void awaitReplicas(int replicas) throws IOException {
        Deadline deadline = Deadline.inMs(TIMEOUT_MS);
        for (TrialNode node : nodes) {
            boolean knowsAll = deadline.await(() -> count(node, "SENTINELS") == COUNT - 1 && count(node, "REPLICAS", "ok") == replicas);
            TrialCluster.require(knowsAll, node + " does not find the others; " + node.lastWords());
        }
    }

    /** How many entries of a list are reachable, and have these values. */
    private static long count(TrialNode sentinel, String list, String... values) throws IOException {
        return sentinel.call("SENTINEL", list, NAME).items().stream().map(entry -> entry.items().stream().map(Frame::text).toList())
                .filter(words -> !words.get(words.indexOf("flags") + 1).matches(".*(s_down|disconnected).*"))
                .filter(words -> words.containsAll(List.of(values))).count();
    }

    @Override
    public void close() {
        nodes.forEach(TrialNode::kill);
    }
}
