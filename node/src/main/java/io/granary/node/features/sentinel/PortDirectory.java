package io.granary.node.features.sentinel;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.cluster.DiagnosedView;
import io.granary.node.config.Configuration;
import io.granary.node.config.SentinelNames;
import io.granary.node.network.NodeConnector;
import io.granary.node.network.PeerPorts;
import io.granary.node.network.PeerPorts.Kind;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/** The places of the standalone servers, of their replicas and of the other Sentinels. */
final class PortDirectory {

    private final PeerPorts ports;
    private final NodeConnector nodes;
    private final BooleanSupplier inSync;
    private final Configuration configuration;

    PortDirectory(PeerPorts ports, NodeConnector nodes, BooleanSupplier inSync, Configuration configuration) {
        this.ports = ports;
        this.nodes = nodes;
        this.inSync = inSync;
        this.configuration = configuration;
    }

    /**
     * Has the servers for which this node has a port and knows an owner. This node stands in for an owner without a port or a valid
     * address, if it forwards its clients. It does not stand in for an owner that rejects its polls: that owner would reject the
     * forwarded clients, too.
     */
    Outlook outlook(DiagnosedView diagnosed) {
        ClusterView view = diagnosed.view();
        List<String> names = SentinelNames.of(configuration.text("sentinel-names").value());
        boolean forwards = configuration.flag("standalone-forwarding").value();
        Map<String, Place> servers = new LinkedHashMap<>();
        Map<String, NodeView> owners = new HashMap<>();
        Map<String, List<Place>> replicas = new HashMap<>();
        for (int server = 0; server < names.size(); server++) {
            Place here = place(view.myself(), Kind.STANDALONE, server);
            NodeView owner = view.owner(StandaloneDatabases.slotOfServer(server));
            if (!here.isOpen() || owner == null || ports.areRefused(owner)) {
                continue;
            }
            Place there = place(owner, Kind.STANDALONE, server);
            if (isUsable(there) || forwards) {
                servers.put(names.get(server), isUsable(there) ? there : here);
                owners.put(names.get(server), owner);
                replicas.put(names.get(server), replicas(view, owner, server));
            }
        }
        Set<NodeId> unsynced = owners.values().stream().flatMap(owner -> view.replicasOf(owner.id()).stream())
                .filter(node -> node.is(NodeFlag.MYSELF) ? !inSync.getAsBoolean() : ports.isOutOfSync(node))
                .map(NodeView::id).collect(Collectors.toSet());
        return new Outlook(view, diagnosed.diagnostics().confirming(), servers, owners, replicas, unsynced, sentinels(view));
    }

    private List<Place> replicas(ClusterView view, NodeView owner, int server) {
        return view.replicasOf(owner.id()).stream().filter(ports::isAnnounced)
                .map(node -> place(node, Kind.REPLICA, server)).filter(this::isUsable).toList();
    }

    /** The other nodes that have said that they answer as Sentinels. */
    private List<Place> sentinels(ClusterView view) {
        return view.nodes().stream().filter(node -> !node.is(NodeFlag.MYSELF) && ports.areKnown(node))
                .map(node -> place(node, Kind.SENTINEL, 0)).filter(this::isUsable).toList();
    }

    /** A client cannot check the ID of a node. So it must not be sent to an address that another node has taken. */
    private boolean isUsable(Place place) {
        return place.isOpen() && !place.node().is(NodeFlag.NOADDR) && !nodes.takenAddresses().includes(place.node());
    }

    private Place place(NodeView node, Kind kind, int server) {
        return new Place(node, ports.port(node, kind, false, server), ports.port(node, kind, true, server));
    }

    /** Polls the other nodes. A replica that serves reads or is not in sync is asked each second. */
    void refresh(Outlook now) {
        Set<NodeId> watched = new HashSet<>(now.unsynced());
        now.replicas().values().forEach(places -> places.forEach(replica -> watched.add(replica.node().id())));
        ports.poll(now.view(), watched);
    }
}
