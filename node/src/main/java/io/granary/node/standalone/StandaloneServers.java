package io.granary.node.standalone;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientSession;
import io.granary.node.client.FileShortage;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Which node serves each of the standalone servers inside the cluster: the owner of the server's slot. The clients of a server stay while
 * this node is the owner.
 */
public final class StandaloneServers {

    private final Supplier<@Nullable ClusterView> view;
    private final ClientRegistry registry;
    private final Supplier<FeatureLevel> level;

    /**
     * @param view the cluster; null before it is known
     * @param level the lowest feature level of this node's replicas
     */
    public StandaloneServers(Supplier<@Nullable ClusterView> view, ClientRegistry registry, Supplier<FeatureLevel> level) {
        this.view = view;
        this.registry = registry;
        this.level = level;
    }

    long nowMs() {
        return registry.nowMs();
    }

    /** The ID of this node. Only after the cluster is known. */
    NodeId myId() {
        return Objects.requireNonNull(view.get()).myself().id();
    }

    /** Whether this node serves a server now: it owns the slot, and no tool is moving the slot key by key. */
    public boolean isHere(int server) {
        int slot = StandaloneDatabases.slotOfServer(server);
        ClusterView now = view.get();
        return now != null && now.ok() && now.isMine(slot) && !now.myself().is(NodeFlag.REPLICA) && now.migratingTo(slot) == null;
    }

    /** Whether this node is a replica of a server's owner. */
    boolean isReplicatedHere(int server) {
        ClusterView now = view.get();
        return now != null && now.myself().is(NodeFlag.REPLICA) && now.isOfMyShard(StandaloneDatabases.slotOfServer(server));
    }

    /** Reports the servers that this node owns and does not serve, among the first ones, which have a port, and a lack of files. */
    public void report(ProblemReport report, int servers) {
        ClusterView now = view.get();
        for (int server = 0; now != null && server < servers; server++) {
            int slot = StandaloneDatabases.slotOfServer(server);
            if (now.isMine(slot) && now.migratingTo(slot) != null) {
                report.add(Problem.of(ProblemCode.STANDALONE_UNSERVED, Effect.NO_SERVICE,
                        "does not serve the standalone port while its slot " + slot + " moves key by key").fact("server", server + 1));
            }
        }
        FileShortage shortage = now == null ? null : FileShortage.of(registry, now.ownedBy(now.myself()));
        if (shortage != null) {
            report.add(Problem.of(ProblemCode.FILES_SCARCE, Effect.AT_RISK, shortage.cause())
                    .fact("missing-files", shortage.missingFiles()));
        }
    }

    /** The other node that serves a server; null if there is none at present. */
    @Nullable NodeView owner(int server) {
        ClusterView now = view.get();
        NodeView owner = now == null || !now.ok() ? null : now.owner(StandaloneDatabases.slotOfServer(server));
        return owner == null || owner == now.myself() || owner.is(NodeFlag.FAIL) ? null : owner;
    }

    /** Whether the cluster regards a node as failed, or does not know it. */
    boolean hasFailed(NodeId node) {
        ClusterView now = view.get();
        NodeView seen = now == null ? null : now.node(node);
        return seen == null || seen.is(NodeFlag.FAIL);
    }

    /** Whether a replica of this node does not know the databases of the servers, so that it could not follow their changes. */
    boolean hasOldReplica() {
        return !level.get().includes(FeatureLevel.V0_7_0);
    }

    /**
     * Lets the clients of the servers that this node does not serve any more continue at the new owners. Disconnects the readers of
     * the servers that it does not replicate any more, so that they ask a Sentinel again. From any thread.
     */
    public void look() {
        for (int server = 0; server < StandaloneDatabases.SERVERS; server++) {
            if (!isReplicatedHere(server)) {
                clients(server, true).forEach(each -> each.relocation().begin());
            }
            List<ClientSession> clients = isHere(server) ? List.of() : clients(server, false);
            if (!clients.isEmpty()) {
                int left = server;
                // All clients of a server have one event loop. None of them may run a request when the first has left: PUBLISH would miss
                // it.
                clients.getFirst().channel().eventLoop().execute(() -> clients(left, false).forEach(each -> each.relocation().begin()));
            }
        }
    }

    private List<ClientSession> clients(int server, boolean readers) {
        return registry.all().stream().filter(session -> session.standaloneServer() == server && session.atStandaloneReplica() == readers)
                .toList();
    }
}
