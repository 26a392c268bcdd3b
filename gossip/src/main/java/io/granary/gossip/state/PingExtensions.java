package io.granary.gossip.state;

import io.granary.gossip.ClientAddress;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.SlotGrant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the extensions of a heartbeat: this node's names, zone and client ports, its grant of slots, forgotten nodes, the keyspace events
 * to which its clients are subscribed, the version of the shared document, and the information for a primary that may have lost data.
 */
final class PingExtensions {

    private final ClusterState state;
    private final Blacklist blacklist;

    /** The keyspace events to which this node's clients are subscribed; empty for none. */
    private String subscribedEvents = "";

    /** Which version of the shared document this node has; empty if it shares nothing. */
    private String sharedVersion = "";

    PingExtensions(ClusterState state, Blacklist blacklist) {
        this.state = state;
        this.blacklist = blacklist;
    }

    void subscribeEvents(String names) {
        subscribedEvents = names;
    }

    void sharedVersion(String version) {
        sharedVersion = version;
    }

    List<PingExtension> of(Link link) {
        List<PingExtension> extensions = new ArrayList<>();
        Node receiver = link.node;
        boolean foreign = receiver == null || receiver.isForeign();
        // a node that has not stored its election yet describes itself as a replica, and a replica has granted nothing
        if (state.failover.replacedPrimary == null && !foreign) {
            for (SlotGrant grant : state.handOver.granting) {
                extensions.add(new PingExtension.Granted(grant));
            }
        }
        if (!state.myself.hostname.isEmpty()) {
            extensions.add(new PingExtension.Hostname(state.myself.hostname));
        }
        if (!state.myself.humanName.isEmpty()) {
            extensions.add(new PingExtension.HumanName(state.myself.humanName));
        }
        if (receiver != null && receiver.readsValkeyExtensions) {
            addValkeyExtensions(extensions);
        }
        if (state.myself.priority != ReplicaPriority.DEFAULT && receiver != null && receiver.lastStamp != null) {
            extensions.add(new PingExtension.Priority(state.myself.priority));
        }
        if (!subscribedEvents.isEmpty() && receiver != null && receiver.lastStamp != null) {
            extensions.add(new PingExtension.EventInterest(subscribedEvents));
        }
        if (!sharedVersion.isEmpty() && receiver != null && receiver.lastStamp != null) {
            extensions.add(new PingExtension.SharedVersion(sharedVersion));
        }
        if (comparesData(link)) {
            extensions.add(new PingExtension.HistoryEpoch(state.myself.historyEpoch));
        }
        awaitedBy(receiver).forEach(member -> extensions.add(new PingExtension.ShardMember(member.id)));
        if (receiver != null && receiver.behind && state.voters.list().isNamed() && vouchesFor(receiver)) {
            extensions.add(new PingExtension.Vouched());
        }
        extensions.addAll(blacklist.toExtensions());
        extensions.add(new PingExtension.ShardId(state.myself.shard()));
        return extensions;
    }

    /** Whether the receiver may compare its data with this node's, because a primary may have lost some. */
    boolean comparesData(Link link) {
        Node receiver = link.node;
        Node primary = state.myself.primary;
        // a node that has sent no message may run Redis 6, which drops a heartbeat with extensions
        return receiver != null && receiver.lastStamp != null
                && (receiver.behind || state.data.isBehind() || (primary != null && primary.behind));
    }

    /** The other nodes in the shard of a primary that may have lost data. That primary and its replicas may not know all of them. */
    List<Node> awaitedBy(@Nullable Node receiver) {
        if (receiver == null) {
            return List.of();
        }
        boolean mayReplaceMe = state.data.isBehind() && receiver.primary == state.myself && receiver.lastStamp != null;
        return !receiver.behind && !mayReplaceMe ? List.of() : state.nodes().stream()
                .filter(node -> node != state.myself && !node.ownsSlots() && node != receiver && node.shard().equals(receiver.shard()))
                .toList();
    }

    /**
     * Whether a restarted primary has all data that this node knows of. A replica knows that if it was in sync with the previous process.
     * Another node knows it if that process reported an offset after the rest of the shard had failed.
     */
    private boolean vouchesFor(Node primary) {
        List<Node> others = awaitedBy(primary);
        if (others.isEmpty() || others.stream().anyMatch(node -> node.hasMoreThan(primary))) {
            return false;
        }
        if (state.myself.primary == primary) {
            return state.data.replication().linked() && state.data.replication().synced() && primary.offset >= state.myself.offset;
        }
        return primary.offset >= primary.servedOffset
                && others.stream().allMatch(node -> node.is(NodeFlag.FAIL) && node.failedMs < primary.servedMs);
    }

    private void addValkeyExtensions(List<PingExtension> extensions) {
        if (!state.myself.zone.isEmpty()) {
            extensions.add(new PingExtension.Zone(state.myself.zone));
        }
        ClientAddress address = state.myself.clientAddress;
        if (!address.ipv4().isEmpty()) {
            extensions.add(new PingExtension.ClientIp(false, address.ipv4()));
        }
        if (!address.ipv6().isEmpty()) {
            extensions.add(new PingExtension.ClientIp(true, address.ipv6()));
        }
        if (address.port() != 0) {
            extensions.add(new PingExtension.ClientPort(false, address.port()));
        }
        if (address.tlsPort() != 0) {
            extensions.add(new PingExtension.ClientPort(true, address.tlsPort()));
        }
    }
}
