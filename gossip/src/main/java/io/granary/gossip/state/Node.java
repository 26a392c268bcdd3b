package io.granary.gossip.state;

import io.granary.gossip.BusHeader;
import io.granary.gossip.ClientAddress;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.ReplicationMode;
import io.granary.gossip.ReplicationStatus;
import io.granary.slots.SlotSet;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the node table, which may describe this node itself. It has the fields that several components of the state machine share; a
 * field that only one component uses belongs to that component. All times are in milliseconds of the state machine's clock. In the
 * comments, "this node" runs the code, and "the node" is the one described.
 */
public final class Node {

    /** The node ID. During the handshake it is a random placeholder. */
    public NodeId id;

    public final Set<NodeFlag> flags = EnumSet.noneOf(NodeFlag.class);
    public final long createdMs;

    public String ip = "";
    public int port;
    public int tlsPort;
    public int busPort;
    public ClientAddress clientAddress = ClientAddress.NONE;
    public String hostname = "";
    public String humanName = "";

    /** Its availability zone, empty when unknown. */
    public String zone = "";

    /** Its {@code machine-name}, which may be empty; null until the node has reported it. */
    public @Nullable String machine;

    public int priority = ReplicaPriority.DEFAULT;

    /** Its primary, null for a primary and for a replica whose primary is not known. */
    public @Nullable Node primary;

    /** For a primary: whether it has had replicas, and so counts as orphaned without one. */
    public boolean hadReplicas;

    private long configEpoch;

    /** Its replication offset. */
    public long offset;

    /** The config epoch in which the history began that this offset belongs to, if that is known. */
    public long historyEpoch = ReplicationStatus.NO_EPOCH;

    /** Whether the node has reported that offset as a primary. */
    public boolean offsetOfPrimary;

    /** The config epoch in which the node itself last reported its shard ID as a primary; 0 if it has not. */
    public long shardEpoch;

    /** The config epoch of the last node with the same shard ID that has taken slots from the node; 0 if this process has seen none. */
    public long succeededEpoch;

    /**
     * Whether the node has a slot here that only its replication stream has announced. It may have crashed before it claimed the slot. If
     * this replica forwarded the claim, the source would give up a slot that no node claims. The node's next heartbeat clears the flag.
     */
    public boolean claimOnlyAnnounced;

    /** When this node sent the pending ping to the node; 0 if there is none. */
    public long pingSentMs;

    /** When this node sent the last ping to which the node has replied; 0 if there is none. */
    public long answeredPingSentMs;

    public long pongReceivedMs;
    public long dataReceivedMs;
    public long pingReceivedMs;
    /** Whether the node is a primary that has recently renewed its lease with this named voter without a gap. */
    public boolean renewsLease;

    public final PendingPings pendingPings = new PendingPings();
    public final RoundTrip roundTrip = new RoundTrip();

    /** When this node sent the last ping to the node. */
    public long lastPingMs;

    /** Whether the node has reported that it is a primary that has lost data. */
    public boolean behind;

    /** When the node last reported that it serves as a primary, and its offset then; 0 if this process has seen no such report. */
    public long servedMs;
    public long servedOffset;

    /** Whether the node was {@link #behind} and serves clients again, because no replica has more data. */
    public boolean resumedServing;

    /** Whether its last message had {@link BusHeader#COMPARES_OWNERS}. */
    public boolean comparesOwners;
    /** Whether its last message had {@link BusHeader#EXTENDS_PLEDGES}. */
    public boolean extendsPledges;
    public ReplicationMode replicationMode = ReplicationMode.UNKNOWN;

    /** Whether its last message had {@link BusHeader#COUNTS_NAMED_VOTERS}. */
    public boolean countsNamedVoters;

    /** Whether it stores in-sync records, according to its last message. Redis and Valkey do not. */
    public boolean keepsRecords = true;

    /** The config epoch in which the node last sent the record of its shard as a primary; {@code NO_EPOCH} if it has not. */
    public long recordEpoch = ReplicationStatus.NO_EPOCH;

    /** What its current process last reported about its data; null if it has reported nothing. */
    public PingExtension.@Nullable Copy copy;
    /** Whether the node stores no data ({@code cluster-witness}). */
    public boolean witness;

    /** The last digest that the node has sent; null before the first one. */
    public PingExtension.@Nullable VotingShards votingShards;

    /** Whether it has paused its writes. */
    public boolean paused;

    /** Whether it has reported that it abstains: see {@link OwnHandOver#abstains}. */
    public boolean abstains;

    /**
     * The epoch of the last election that another node of the shard may have won; 0 if there is none (see {@code
     * UnresolvedElections}).
     */
    public long contestedEpoch;

    /** Whether the node's host has refused the last connection. Firewalls and booting machines do so, too. */
    public boolean refuses;

    /** When this node last sent gossip to the node. */
    public long gossipedMs;

    /** When it was flagged FAIL. */
    public long failedMs;

    /** Whether the first message to the node is a MEET, so that the node adds this one to its table. */
    public boolean meet;

    /** The ID with which the node must reply to the handshake before it gets a MEET; null if any ID is accepted. */
    public @Nullable NodeId expected;

    /**
     * Whether this node has met the node, and the node may not have added this one to its table yet. {@code metMs} is when this node
     * last sent it a MEET.
     */
    public boolean meeting;

    public long metMs;

    /** The boot ID of a new node that has met this one at {@code metMs}, until it has stored this node; otherwise 0. */
    public long joiningBoot;

    /** The generation of the first save of the nodes file that contains the node. */
    public long storedFrom;

    /** Whether it has advertised that it reads ping extensions. */
    public boolean readsExtensions;

    /** Whether the node accepts the extensions for the zone and the client ports. Redis would log a warning for each. */
    public boolean readsValkeyExtensions;

    /** The outbound link, connecting or established; null if there is none. */
    public @Nullable Link link;

    /** The inbound link; null if there is none. */
    public @Nullable Link inbound;

    /** The nodes that report its failure, each with the time of its report. */
    public final Map<Node, Long> failureReports = new LinkedHashMap<>();

    /**
     * The stamp of its newest message, and the order of the newest link of that process; null for Redis, Valkey, and before any message.
     */
    public BusHeader.@Nullable Stamp lastStamp;

    public long lastLinkOrder;

    /** The keyspace events to which its clients are subscribed; empty for none. */
    public String eventInterest = "";

    /** Its version of the shared document; empty if it has reported none. */
    public String sharedVersion = "";

    private String shard;

    private SlotSet slots = SlotSet.EMPTY;

    public Node(NodeId id, String shard, long createdMs) {
        this.id = id;
        this.shard = shard;
        this.createdMs = createdMs;
    }

    /** Called when the node now runs Redis or Valkey, which makes no pledges. Redis can continue with Granary's nodes file. */
    public void becameForeign() {
        lastStamp = null;
        copy = null;
        readsExtensions = false;
        eventInterest = "";
        sharedVersion = "";
        pendingPings.clear();
    }

    /** Whether this process has received a message from the node, and it runs Redis or Valkey. */
    public boolean isForeign() {
        return lastStamp == null && dataReceivedMs > 0;
    }

    public long configEpoch() {
        return configEpoch;
    }

    /** Only {@link ClusterState} calls this, and requests the save. */
    void configEpoch(long epoch) {
        configEpoch = epoch;
    }

    /** The outbound link if it is established; otherwise null. */
    public @Nullable Link openLink() {
        return link != null && link.up ? link : null;
    }

    public boolean is(NodeFlag flag) {
        return flags.contains(flag);
    }

    public boolean isPrimary() {
        return flags.contains(NodeFlag.PRIMARY);
    }

    public boolean isReplica() {
        return flags.contains(NodeFlag.REPLICA);
    }

    /** Whether this node has led the other one's shard in an earlier epoch. Its claims then do not count against that shard. */
    public boolean isPredecessorOf(Node other) {
        return configEpoch < other.configEpoch && shard().equals(other.shard());
    }

    /** Whether the other node's history has superseded this one's. Their offsets are not comparable then. */
    public boolean hasEarlierHistoryThan(Node other) {
        return historyEpoch != ReplicationStatus.NO_EPOCH && historyEpoch < other.historyEpoch;
    }

    /** Whether the node may have acknowledged writes that its primary has lost. */
    public boolean hasMoreThan(Node primary) {
        return offset > primary.offset && !hasEarlierHistoryThan(primary);
    }

    /** Whether the node is a primary that has lost data, but still has at least as much as another node with this offset. */
    public boolean isBackWithNoLessThan(long otherOffset) {
        return behind && offset >= otherOffset;
    }

    /** Whether the node is a primary with slots. {@link Voters} says whether it votes. */
    public boolean ownsSlots() {
        return isPrimary() && !slots.isEmpty();
    }

    /** Why the node can get no slots, primary or replica; null if it can. */
    public @Nullable String refusalOfData() {
        return witness ? "Node " + id + " is a witness and takes no data (cluster-witness)" : null;
    }

    public boolean isFailing() {
        return flags.contains(NodeFlag.PFAIL) || flags.contains(NodeFlag.FAIL);
    }

    /**
     * A replica always belongs to the shard of its primary, even if a message or the nodes file says otherwise. redis-server
     * refuses to start with a nodes file that contradicts this.
     */
    public String shard() {
        return primary == null ? shard : primary.shard;
    }

    /** Sets the shard ID. Returns whether it has changed. */
    public boolean shard(String newShard) {
        boolean changed = !newShard.equals(shard);
        shard = newShard;
        return changed;
    }

    public int slotCount() {
        return slots.size();
    }

    public SlotSet slots() {
        return slots;
    }

    /** Only {@link SlotOwners} calls this, so that the table of owners says the same. */
    void gain(SlotSet gained) {
        slots = slots.plus(gained);
    }

    /** Whether both nodes are known to be in the same availability zone. */
    public boolean sharesZone(Node other) {
        return !zone.isEmpty() && zone.equals(other.zone);
    }

    /** Whether both nodes are known to run on the same machine. An address stands for a machine without a name. */
    public boolean sharesMachine(Node other) {
        return machine != null && machine.equals(other.machine) && (!machine.isEmpty() || ip.equals(other.ip));
    }

    /** See {@link #gain}. */
    void lose(SlotSet lost) {
        slots = slots.minus(lost);
    }

    @Override
    public String toString() {
        return humanName.isEmpty() ? id.hex() : id.hex() + " (" + humanName + ")";
    }
}
