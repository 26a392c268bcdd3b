package io.granary.node.features.sentinel;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.replication.replicas.ReplicaFitness;
import io.granary.node.replication.replicas.ReplicaFitness.Objection;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.CommandException;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Carries out SENTINEL FAILOVER: it sends CLUSTER FAILOVER to a replica of the owner. So the change loses no write. */
final class Failovers {

    /** After this time, the cluster gives up a manual failover. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    static final String NO_REPLICA = "NOGOODSLAVE No suitable replica to promote";

    private final NodeConnector nodes;
    private final Clock clock;
    private final NodeLog log;
    private final NodeThreads threads;
    /** The latest order for each owner. */
    private final Map<NodeId, Order> orders = new ConcurrentHashMap<>();

    /** @param epoch the owner's config epoch, which is higher if it becomes the owner again */
    private record Order(long epoch, long nanos) {}

    Failovers(NodeConnector nodes, Clock clock, NodeLog log, NodeThreads threads) {
        this.nodes = nodes;
        this.clock = clock;
        this.log = log;
        this.threads = threads;
    }

    /** @param done gets the error for the client on another thread, or an empty text if a replica has accepted the order */
    void order(ClusterView view, NodeView owner, Consumer<String> done) {
        orders.values().removeIf(order -> clock.nanos() - order.nanos() > TIMEOUT_NANOS);
        Order running = orders.get(owner.id());
        if (running != null && running.epoch() == owner.configEpoch()) {
            throw new CommandException("INPROG Failover already in progress");
        }
        List<NodeView> replicas = view.replicasOf(owner.id()).stream()
                .filter(node -> (node.linked() || node.is(NodeFlag.MYSELF)) && ReplicaFitness.objection(node) == Objection.NONE)
                .sorted(Comparator.comparingInt(NodeView::priority).thenComparing(NodeView::offset, Comparator.reverseOrder())).toList();
        if (replicas.isEmpty()) {
            throw new CommandException(NO_REPLICA);
        }
        orders.put(owner.id(), new Order(owner.configEpoch(), clock.nanos()));
        threads.startVirtual("sentinel-failover", () -> {
            String error = NO_REPLICA;
            try {
                error = orderOneOf(replicas, problems(owner));
            } finally {
                if (!error.isEmpty()) {
                    orders.remove(owner.id());
                }
                done.accept(error);
            }
        });
    }

    /** @param problems those of the owner */
    private String orderOneOf(List<NodeView> replicas, List<Frame> problems) {
        Optional<Frame> scarce = risks(problems, ProblemCode.FILES_SCARCE).flatMap(problem -> field(problem, "cause")).findFirst();
        if (scarce.isPresent()) {
            return "ERR The master " + scarce.get().text();
        }
        List<String> small = risks(problems, ProblemCode.REPLICA_SMALL)
                .flatMap(problem -> field(problem, "nodes")).flatMap(involved -> involved.items().stream()).map(Frame::text).toList();
        StringBuilder error = new StringBuilder(NO_REPLICA);
        for (NodeView replica : replicas) {
            String reason = "its maxmemory is too small for the data";
            if (!small.contains(replica.address())) {
                try (NodeConnection connection = nodes.open(replica)) {
                    connection.order("CLUSTER", "FAILOVER");
                    log.notice("A client of the Sentinel has ordered a failover to " + replica.address());
                    return "";
                } catch (IOException refusal) {
                    reason = refusal.getMessage();
                }
            }
            error.append(". ").append(replica.address()).append(": ").append(reason);
        }
        return error.toString();
    }

    /** Empty if the owner does not tell them. */
    private List<Frame> problems(NodeView owner) {
        if (owner.isUnreachable()) {
            return List.of();
        }
        try (NodeConnection connection = nodes.open(owner)) {
            return connection.ask(RequestEncoder.encode("PROBLEMS")) instanceof Frame.Array(List<Frame> problems) ? problems : List.of();
        } catch (IOException _) {
            // the replica will not hear from the owner either
            return List.of();
        }
    }

    private static Stream<Frame> risks(List<Frame> problems, ProblemCode code) {
        return problems.stream().filter(problem -> field(problem, "code").anyMatch(name -> name.text().equals(code.label()))
                && field(problem, "effect").anyMatch(effect -> effect.text().equals(Effect.AT_RISK.label())));
    }

    private static Stream<Frame> field(Frame map, String name) {
        List<Frame> pairs = map.items();
        return IntStream.range(0, pairs.size() / 2).filter(i -> pairs.get(2 * i).text().equals(name)).mapToObj(i -> pairs.get(2 * i + 1));
    }
}
