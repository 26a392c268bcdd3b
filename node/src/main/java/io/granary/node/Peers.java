package io.granary.node;

import io.granary.gossip.ClusterView;
import io.granary.node.cluster.BusPasswords;
import io.granary.node.cluster.Cluster;
import io.granary.node.condition.OwnChanges;
import io.granary.node.config.Configuration;
import io.granary.node.formation.ClusterFormation;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnector;
import io.granary.node.network.PeerPorts;
import io.granary.node.network.PeerProtection;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.network.SourceAddress;
import io.granary.node.scripting.LibraryUpdate;
import io.granary.node.shared.Agreement;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.Keyspace;
import org.jspecify.annotations.Nullable;

/**
 * The other nodes, as this node sees and reaches them: the cluster, connections to a primary, and the document that all share.
 *
 * @param protection decides which peers may connect
 * @param changes the changes of data that the node makes for the cluster, without a client
 * @param source the local address for connections to other nodes
 * @param nodes connects to the client ports of other nodes
 * @param connector connects to primaries
 * @param agreement the users, functions and settings that all nodes have in common
 */
record Peers(
        PeerProtection protection, OwnChanges changes, Cluster cluster, ClusterFormation formation, SourceAddress source,
        NodeConnector nodes, PeerPorts ports, PrimaryConnector connector, Agreement agreement) {

    /** @param node supplies its event loops, its files and the result of this method later */
    static Peers of(Foundation base, Storage storage, Clients clients, Node node) {
        Configuration configuration = base.configuration();
        Surroundings surroundings = base.surroundings();
        Clock clock = base.clock();
        NodeLog log = base.log();
        Keyspace keyspace = storage.keyspace();
        PeerProtection protection = new PeerProtection(
                configuration.flag("protected-peers"), () -> !clients.access().users().defaultUser().rules().nopass(),
                surroundings.isPublic(), () -> node.peers().view(), address -> node.peers().formation().isSeed(address));
        OwnChanges changes = new OwnChanges(base.condition());
        BusPasswords passwords =
                new BusPasswords(clients.access().users(), configuration, () -> node.peers().agreement().formerLogins(), clock);
        Cluster cluster = new Cluster(
                configuration, keyspace, base.condition(), storage.propagation(), changes, node::makeDurable, node::savedUpToNow,
                surroundings.disk(), base.random().split(), clock,
                fault -> base.faults().fatal("the cluster's state machine", fault), base.shutdown()::isRequested,
                clients.channels().own(), base.tls(), protection, passwords, surroundings.network(), log, base.threads());
        SourceAddress source = new SourceAddress(configuration);
        source.watch(log);
        NodeConnector nodes = new NodeConnector(node::loops, source, surroundings.network(), base.tls(), configuration);
        PeerPorts ports = new PeerPorts(cluster::viewIfPresent, nodes, configuration, clock, log, base.threads());
        PrimaryConnector connector = new PrimaryConnector(node::loops, clients.registry(), nodes, clock, configuration);
        ClusterFormation formation = new ClusterFormation(
                cluster, () -> keyspace.size() != 0, nodes, configuration, clock, log, base.faults());
        Agreement agreement = new Agreement(
                base.sharing(), clients.access().users(), clients.scripting(),
                new LibraryUpdate(clients.scripting().functions(), keyspace, storage.propagation(), changes, log), base.condition(),
                cluster, nodes, configuration, clock, log, base.faults());
        return new Peers(protection, changes, cluster, formation, source, nodes, ports, connector, agreement);
    }

    /** The current view of the cluster; null without cluster mode. */
    @Nullable ClusterView view() {
        return cluster.viewIfPresent();
    }
}
