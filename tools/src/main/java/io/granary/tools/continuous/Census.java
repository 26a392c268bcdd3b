package io.granary.tools.continuous;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.NodeEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Asks all nodes of the cluster at the same time, over connections that stay open. A node of another cluster may get the address of a
 * member. So an answer counts only if it names a member: the node itself, or one that it knows.
 */
final class Census implements AutoCloseable {

    /** A node that does not answer within this time is left out. */
    private static final int PATIENCE_MS = 500;
    private static final int GRACE_MS = 50;

    private final Access access;
    private final Map<Address, Connection> connections = new ConcurrentHashMap<>();
    /** The nodes that have not answered the last question yet. */
    private final Set<Address> busy = ConcurrentHashMap.newKeySet();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private Set<Address> nodes;
    /** The IDs of the members; empty before the first answer. */
    private Set<String> members = Set.of();

    Census(Collection<Address> nodes, Access access) {
        this.nodes = new LinkedHashSet<>(nodes);
        this.access = access.waiting(PATIENCE_MS);
    }

    /**
     * Returns the answers of the nodes that have answered in time. It does not wait for the last nodes if the others own all slots: a
     * node that hangs must not delay the next question.
     */
    List<NodeAnswer> take() throws InterruptedException {
        CompletionService<NodeAnswer> questions = new ExecutorCompletionService<>(threads);
        int open = 0;
        for (Address node : nodes) {
            if (busy.add(node)) {
                questions.submit(() -> ask(node));
                open++;
            }
        }
        List<NodeAnswer> answers = new ArrayList<>();
        SlotSet covered = SlotSet.EMPTY;
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PATIENCE_MS);
        for (; open > 0; open--) {
            long patience = covered.size() == Slot.COUNT ? TimeUnit.MILLISECONDS.toNanos(GRACE_MS) : deadline - System.nanoTime();
            Future<NodeAnswer> answer = questions.poll(Math.max(0, patience), TimeUnit.NANOSECONDS);
            if (answer == null) {
                break;
            }
            if (answer.state() == Future.State.SUCCESS && isOfCluster(answer.resultNow())) {
                answers.add(answer.resultNow());
                covered = covered.plus(answer.resultNow().slots());
            }
        }
        learn(answers);
        return answers;
    }

    /** The first answer tells which cluster is meant. A removed node keeps its ID, and may join another cluster later. */
    private boolean isOfCluster(NodeAnswer answer) {
        if (answer.known().size() == 1 && answer.self().slots().isEmpty()) {
            return false;
        }
        if (members.isEmpty()) {
            members = answer.known().stream().map(NodeEntry::id).collect(Collectors.toSet());
        }
        return answer.known().stream().map(NodeEntry::id).anyMatch(members::contains);
    }

    private NodeAnswer ask(Address node) throws IOException {
        Connection connection = connections.get(node);
        boolean good = false;
        try {
            if (connection == null) {
                connection = Connection.open(node.anyNode(), access);
                connections.put(node, connection);
            }
            NodeAnswer answer = NodeAnswer.ask(node, connection);
            good = true;
            return answer;
        } finally {
            if (!good && connection != null) {
                connections.remove(node);
                connection.close();
            }
            busy.remove(node);
        }
    }

    /** Nodes come, go, and change their addresses. Without an answer, the known nodes are asked again. */
    private void learn(List<NodeAnswer> answers) {
        if (answers.isEmpty()) {
            return;
        }
        Set<Address> now = new LinkedHashSet<>();
        answers.forEach(answer -> now.add(answer.address()));
        Set<String> found = new LinkedHashSet<>();
        answers.forEach(answer -> found.add(answer.nodeId()));
        for (NodeAnswer answer : answers) {
            for (NodeEntry entry : answer.known()) {
                if (entry.address() != null && !entry.inHandshake() && !entry.myself() && found.add(entry.id())) {
                    now.add(entry.address());
                }
            }
        }
        nodes = now;
        members = found;
    }

    @Override
    public void close() {
        threads.shutdownNow();
        for (Connection connection : connections.values()) {
            try {
                connection.close();
            } catch (IOException _) {
                // it was closed by the node
            }
        }
    }
}
