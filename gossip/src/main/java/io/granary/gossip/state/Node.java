package io.granary.gossip.state;

import io.granary.gossip.BusHeader;
import io.granary.gossip.ClientAddress;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.PingExtension;
import io.granary.gossip.ReplicaPriority;
import io.granary.gossip.ReplicationStatus;
import io.granary.slots.SlotSet;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What this node knows about one node of the cluster, which may be this node itself, and what several parts of the state machine
 * use. What only one part uses is in that part. All times are the state machine's, in milliseconds. In the comments, "this node" runs the
 * code, and "the node" is the one described.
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

    public int priority = ReplicaPriority.DEFAULT;

    /** Its primary, null for a primary and for a replica whose primary is not known. */
    public @Nullable Node primary;

    /** Of a primary: whether it has had replicas and should have some. */
    public boolean hadReplicas;

    private long configEpoch;

    /** Its replication offset. */
    public long offset;

    /** The config epoch in which the history began that this offset belongs to, if that is known. */
    public long historyEpoch = ReplicationStatus.NO_EPOCH;

    /** Whether the node has told that offset as a primary. */
    public boolean offsetOfPrimary;

    /** The config epoch in which the node itself has last told its shard ID as a primary; 0 if it has not. */
    public long shardEpoch;

    /** The config epoch of the last node with the same shard ID that has taken slots from the node; 0 if this process has seen none. */
    public long succeededEpoch;

    /**
     * Whether the node has a slot here that only its replication stream has announced. It may have ended before it claimed the slot. If
     * this replica passed the claim on, the source would give up a slot that no node claims. The node's next heartbeat ends the doubt.
     */
    public boolean claimOnlyAnnounced;

    /** When this node sent the ping that the node has not answered yet; 0 if there is none. */
    public long pingSentMs;

    /** When this node sent the last ping that the node has answered; 0 if there is none. */
    public long answeredPingSentMs;

    public long pongReceivedMs;
    public long dataReceivedMs;
    public long pingReceivedMs;
    /** Whether the node is a primary that has lately asked this named voter for pledges without a gap. */
    public boolean renewsLease;

    /**
     * The sequence number of the last ping to the node, or 0 if the node has answered it. {@code askedMs} is when that ping was
     * sent.
     */
    public long askedSequence;

    public long askedMs;

    /** Whether the node has said that it is a primary that has lost data. */
    public boolean behind;

    /** When the node has last said that it serves as a primary, and its offset then; 0 if this process has not heard that. */
    public long servedMs;
    public long servedOffset;

    /** Whether the node was {@link #behind} and serves clients again, because no replica has more data. */
    public boolean waited;

    /** Whether its last message had {@link BusHeader#COMPARES_OWNERS}. */
    public boolean comparesOwners;
    /** Whether its last message had {@link BusHeader#COUNTS_NAMED_VOTERS}. */
    public boolean countsNamedVoters;

    /** How it treats in-sync records, according to its last message. */
    public KnownRecords.Support recordSupport = KnownRecords.Support.FULL;

    /** The config epoch in which the node has last told the record of its shard as a primary; {@code NO_EPOCH} if it has not. */
    public long recordEpoch = ReplicationStatus.NO_EPOCH;

    /** What its present process has last said of its data; null if it has said nothing. */
    public PingExtension.@Nullable Copy copy;
    /** Whether the node takes no data ({@code cluster-witness}). */
    public boolean witness;

    /** The last digest that the node has told; null before the first one. */
    public PingExtension.@Nullable VotingShards votingShards;

    /** Whether it has paused its writes. */
    public boolean paused;

    /** Whether it has said that it abstains: see {@link OwnHandOver#abstains}. */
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

    /** The ID with which the node must answer its handshake. It gets its MEET only then. Null if any ID will do. */
    public @Nullable NodeId expected;

    /**
     * Whether this node has met the node, and the node may not have added this one to its table yet. {@code metMs} is when this node
     * last sent it a MEET.
     */
    public boolean meeting;

    public long metMs;

    /** The process of a new node that has met this one at {@code metMs}, until it has stored this node; otherwise 0. */
    public long joiningBoot;

    /** The first save of the nodes file that has the node. */
    public long storedFrom;

    /** Whether it has told that it reads ping extensions. */
    public boolean readsExtensions;

    /** Whether the node can be told a zone and ports for clients. Redis would log a warning each time. */
    public boolean readsValkeyExtensions;

    /** Our connection to it, being made or up; null when none. */
    public @Nullable Link link;

    /** Its connection to us; null when none. */
    public @Nullable Link inbound;

    /** The nodes that report its failure, each with the time of its report. */
    public final Map<Node, Long> failureReports = new LinkedHashMap<>();

    /** The newest message seen, and the newest link on which its process was seen; null before any. */
    public BusHeader.@Nullable Stamp newest;

    public long newestLinkOrder;

    /** Which keyspace events its clients are subscribed to, as it has told; empty for none. */
    public String eventInterest = "";

    /** Which version of the shared document it has, as it has told; empty if it has told none. */
    public String sharedVersion = "";

    private String shard;

    private SlotSet slots = SlotSet.EMPTY;

    public Node(NodeId id, String shard, long createdMs) {
        this.id = id;
        this.shard = shard;
        this.createdMs = createdMs;
    }

    /** The node now runs redis-server or Valkey, which pledges nothing. Redis can continue with Granary's nodes file. */
    public void becameForeign() {
        newest = null;
        copy = null;
        readsExtensions = false;
        eventInterest = "";
        sharedVersion = "";
        askedSequence = 0;
    }

    /** Whether this process has heard the node, and it runs Redis or Valkey. */
    public boolean isForeign() {
        return newest == null && dataReceivedMs > 0;
    }

    public long configEpoch() {
        return configEpoch;
    }

    /** Only {@link ClusterState} calls this, and requests the save. */
    void configEpoch(long epoch) {
        configEpoch = epoch;
    }

    /** Our connection to it if messages can be sent on it now; null otherwise. */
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

    /** Whether the other node's history has replaced that of this one. Then their offsets do not tell which has more. */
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
        boolean news = !newShard.equals(shard);
        shard = newShard;
        return news;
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

    /** As {@link #gain}. */
    void lose(SlotSet lost) {
        slots = slots.minus(lost);
    }

    @Override
    public String toString() {
        return humanName.isEmpty() ? id.hex() : id.hex() + " (" + humanName + ")";
    }
}
