package io.granary.node;

import io.granary.gossip.ClusterView;
import io.granary.node.cluster.Cluster;
import io.granary.node.condition.OwnChanges;
import io.granary.node.config.Configuration;
import io.granary.node.formation.ClusterFormation;
import io.granary.node.log.NodeLog;
import io.granary.node.network.EventLoops;
import io.granary.node.network.NodeConnector;
import io.granary.node.network.PeerPorts;
import io.granary.node.network.PeerProtection;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.network.SourceAddress;
import io.granary.node.scripting.LibraryUpdate;
import io.granary.node.shared.Agreement;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.Keyspace;
import java.net.InetAddress;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The other nodes, as this node sees and reaches them: the cluster, connections to a primary, and the document that all share. */
final class Peers {

    private final PeerProtection protection;
    private final OwnChanges changes;
    private final Cluster cluster;
    private final ClusterFormation formation;
    private final SourceAddress source;
    private final NodeConnector nodes;
    private final PeerPorts ports;
    private final PrimaryConnector connector;
    private final Agreement agreement;

    Peers(
            Foundation base, Storage storage, Clients clients, Supplier<EventLoops> loops, LongPredicate durable,
            Supplier<BooleanSupplier> files) {
        Configuration configuration = base.configuration();
        Surroundings surroundings = base.surroundings();
        Clock clock = base.clock();
        NodeLog log = base.log();
        Keyspace keyspace = storage.keyspace();
        protection = new PeerProtection(
                configuration.flag("protected-peers"), () -> !clients.access().users().defaultUser().rules().nopass(),
                surroundings.isPublic(), this::view, this::isSeed);
        changes = new OwnChanges(base.condition());
        cluster = new Cluster(
                configuration, keyspace, base.condition(), storage.propagation(), changes, durable, files, surroundings.disk(),
                base.random().split(), clock,
                fault -> base.faults().fatal("the cluster's state machine", fault), base.shutdown()::isRequested,
                clients.channels().own(), base.tls(), protection, surroundings.network(), log, base.threads());
        source = new SourceAddress(configuration);
        source.watch(log);
        nodes = new NodeConnector(loops, source, surroundings.network(), base.tls(), configuration);
        ports = new PeerPorts(this::view, nodes, configuration, clock, log, base.threads());
        connector = new PrimaryConnector(loops, clients.registry(), nodes, clock, configuration);
        formation = new ClusterFormation(cluster, () -> keyspace.size() != 0, nodes, configuration, clock, log, base.faults());
        agreement = new Agreement(
                base.sharing(), clients.access().users(), clients.scripting(),
                new LibraryUpdate(clients.scripting().functions(), keyspace, storage.propagation(), changes, log), base.condition(),
                cluster, nodes, configuration, clock, log, base.faults());
    }

    /** The current view of the cluster; null without cluster mode. */
    @Nullable ClusterView view() {
        return cluster.viewIfPresent();
    }

    private boolean isSeed(InetAddress address) {
        return formation.isSeed(address);
    }

    /** Decides which peers may connect. */
    PeerProtection protection() {
        return protection;
    }

    /** The changes of data that the node makes for the cluster, without a client. */
    OwnChanges changes() {
        return changes;
    }

    Cluster cluster() {
        return cluster;
    }

    ClusterFormation formation() {
        return formation;
    }

    /** The local address for connections to other nodes. */
    SourceAddress source() {
        return source;
    }

    /** Connects to the client ports of other nodes. */
    NodeConnector nodes() {
        return nodes;
    }

    PeerPorts ports() {
        return ports;
    }

    /** Connects to primaries. */
    PrimaryConnector connector() {
        return connector;
    }

    /** The users, functions and settings that all nodes have in common. */
    Agreement agreement() {
        return agreement;
    }
}
