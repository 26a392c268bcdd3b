package io.granary.tools.dashboard;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.NodeEntry;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Asks all nodes of a cluster once a second, and makes a {@link Picture} of their answers. A node that does not answer delays
 * nothing. Nodes that join are found, and nodes that leave are forgotten.
 */
final class Watch implements AutoCloseable {

    private static final long PERIOD_MS = 1000;
    /** After this time, a picture is made without the answers that are missing. */
    private static final long ANSWERS_MS = 600;
    /** Up to this size of a cluster, every node tells its view of the cluster each time. */
    private static final int SMALL = 24;
    /** In a larger cluster so many nodes do, in turns, and those that have news. All views together would be long. */
    private static final int WITNESSES = 3;
    private static final int SLOW_CALLS_EVERY = 3;
    private static final int CONFIGURATION_EVERY = 10;
    /** The list of all connections is long on a node with many. */
    private static final int CLIENTS_LISTED_MAX = 2000;

    private final Access access;
    private final Consumer<Picture> pictures;
    private final Map<String, NodeWatch> nodes = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final Thread thread = Thread.ofPlatform().daemon().name("dashboard").unstarted(this::run);
    private volatile boolean ended;
    private Topology topology = Topology.UNKNOWN;
    private int round;

    /** @param members the addresses of nodes by their IDs; others are found through them */
    Watch(Map<String, Address> members, Access access, Consumer<Picture> pictures) {
        this.access = access;
        this.pictures = pictures;
        long nowNs = System.nanoTime();
        members.forEach((id, address) -> nodes.put(id, new NodeWatch(id, address, access, nowNs)));
    }

    void start() {
        thread.start();
    }

    private void run() {
        try {
            while (!ended) {
                long begunNs = System.nanoTime();
                pictures.accept(look());
                long leftMs = PERIOD_MS - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs);
                Thread.sleep(Math.max(1, leftMs));
            }
        } catch (InterruptedException | RejectedExecutionException _) {
            Thread.currentThread().interrupt();   // the dashboard ends
        }
    }

    private Picture look() throws InterruptedException {
        List<NodeWatch> asked = List.copyOf(nodes.values());
        CountDownLatch answers = new CountDownLatch(asked.size());
        for (int i = 0; i < asked.size(); i++) {
            asked.get(i).ask(questions(asked.get(i), i, asked.size()), threads, answers::countDown);
        }
        answers.await(ANSWERS_MS, TimeUnit.MILLISECONDS);
        round++;
        long nowNs = System.nanoTime();
        List<List<NodeEntry>> views = asked.stream().filter(node -> node.answers(nowNs))
                .map(node -> node.last().known()).filter(view -> !view.isEmpty()).toList();
        if (!views.isEmpty()) {
            topology = Topology.of(views);
            follow(nowNs);
        }
        return Picture.of(System.currentTimeMillis(), nowNs, topology, nodes);
    }

    private Set<Question> questions(NodeWatch node, int index, int all) {
        Set<Question> questions = EnumSet.of(
                Question.PROBLEMS, Question.INFO, Question.ID, Question.CLUSTER, Question.LATENCY, Question.MIGRATIONS);
        Sample last = node.last();
        int turn = round + index;
        if (all <= SMALL || hasNews(node) || turn % (all / WITNESSES) == 0) {
            questions.add(Question.NODES);
        }
        if (turn % SLOW_CALLS_EVERY == 0) {
            questions.add(Question.SLOW_CALLS);
        }
        if (turn % CONFIGURATION_EVERY == 0 || last == Sample.NONE) {
            questions.add(Question.CONFIGURATION);
        }
        if ((last.count("blocked_clients") > 0 || !last.blocked().isEmpty())
                && last.count("connected_clients") <= CLIENTS_LISTED_MAX) {
            questions.add(Question.CLIENTS);
        }
        return questions;
    }

    /** Whether the node has changed its role or its config epoch, as a replica does that becomes a primary, or is migrating slots. */
    private static boolean hasNews(NodeWatch node) {
        Sample last = node.last();
        Sample before = node.before();
        return before != Sample.NONE && (last.isPrimary() != before.isPrimary() || !last.migrations().isEmpty()
                || !last.cluster().text("cluster_my_epoch").equals(before.cluster().text("cluster_my_epoch")));
    }

    /** Begins to watch nodes that have joined, and ends it for nodes that have left or have another address now. */
    private void follow(long nowNs) {
        for (NodeEntry entry : topology.entries().values()) {
            Address address = entry.address();
            NodeWatch known = nodes.get(entry.id());
            boolean moved = known != null && !known.answers(nowNs) && !entry.myself() && !known.address().equals(address)
                    && !entry.flags().contains("fail");
            if (address != null && (known == null || moved)) {
                nodes.put(entry.id(), new NodeWatch(entry.id(), address, access, nowNs));
                if (known != null) {
                    known.close();
                }
            }
        }
        for (String id : new ArrayList<>(nodes.keySet())) {
            if (!topology.entries().containsKey(id)) {
                NodeWatch left = nodes.remove(id);
                if (left != null) {
                    left.close();
                }
            }
        }
    }

    @Override
    public void close() {
        ended = true;
        thread.interrupt();
        nodes.values().forEach(NodeWatch::close);
        threads.shutdown();
    }
}
