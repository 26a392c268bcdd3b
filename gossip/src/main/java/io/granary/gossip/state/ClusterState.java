package io.granary.gossip.state;

import io.granary.gossip.GossipSettings;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.Output;
import io.granary.slots.SlotSet;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The state that all parts of the state machine share: the nodes, the owners of the slots, the epochs, and the time of the
 * current input.
 */
public final class ClusterState {

    /** In a cluster with more nodes than this, a burst of updates about other nodes is published and saved only with the next tick. */
    private static final int SMALL_CLUSTER = 64;

    /** An update belongs to a burst if it arrives within this time of the previous one. */
    private static final long BURST_MS = 100;

    /**
     * A primary that has lost slots to a node of its own shard normally follows that node within this time. After that, it
     * deletes the keys of these slots.
     */
    private static final long MIN_DEMOTION_TIMEOUT_MS = 1000;

    public final RandomGenerator random;
    public final Outbox out = new Outbox();
    public final RecoveryState data;
    public final Voters voters;
    public final KnownRecords records = new KnownRecords(this);
    public final ExtendedPledges extendedPledges = new ExtendedPledges(this);
    public final OwnFailover failover = new OwnFailover();
    public final OwnHandOver handOver = new OwnHandOver();
    public final OpenSlots open = new OpenSlots();

    public GossipSettings settings;

    /** This node. */
    public final Node myself;

    /** The time of the current input. */
    public long nowMs;

    /** When this process has started. */
    public long startedMs;

    /** The greatest epoch that this node has seen. */
    private long currentEpoch;

    /** The config epoch of this node that is on disk. Only this one is advertised to other nodes. */
    public long storedConfigEpoch;

    /** The epoch of the last vote granted. */
    private long lastVoteEpoch;

    /** Why the cluster does not serve commands; empty if it does. */
    public String downReason = "the node has just started";

    private final NodeTable nodes = new NodeTable();
    private final SlotOwners owners = new SlotOwners();
    private final LostSlots lost = new LostSlots();
    private long removals;
    private long changes;
    private long busyMs;
    private long learnedMs;
    private boolean viewChanged;
    private boolean timesChanged;
    private boolean healthChanged;

    public ClusterState(GossipSettings settings, RandomGenerator random, Node myself) {
        this.settings = settings;
        this.random = random;
        this.myself = myself;
        this.data = new RecoveryState(myself, out);
        this.voters = new Voters(nodes);
        nodes.add(myself);
    }

    /** All nodes in the order in which they were added, this node first. */
    public List<Node> nodes() {
        return nodes.all();
    }

    /** A copy, for loops that remove nodes. */
    public Collection<Node> copyOfNodes() {
        return List.copyOf(nodes.all());
    }

    /** Whether a member is known to run Redis or Valkey. */
    public boolean hasForeignMember() {
        return nodes().stream().anyMatch(Node::isForeign);
    }

    public Node randomNode() {
        return nodes().get(random.nextInt(nodes().size()));
    }

    /** The node with this ID; null if it is unknown. */
    public @Nullable Node node(NodeId id) {
        return nodes.find(id);
    }

    /** The node with this ID, as an operator wrote it; null if it is unknown. */
    public @Nullable Node node(String id) {
        return NodeId.isValid(id) ? nodes.find(new NodeId(id)) : null;
    }

    public void add(Node node) {
        nodes.add(node);
    }

    public void rename(Node node, NodeId id) {
        nodes.rename(node, id);
    }

    /** Removes a node and all references to it, except its links. */
    public void remove(Node node) {
        release(node.slots());
        open.closeAll(node);
        attach(node, null);
        nodes.remove(node);
        removals++;
        for (Node other : nodes()) {
            other.failureReports.remove(node);
            if (other.primary == node) {
                other.shard(node.shard());
                other.primary = null;
            }
        }
        changed();
    }

    /** Records that a node has replaced another. Open slots that named the old node as their target or source now name the new one. */
    public void succeeds(Node successor, Node predecessor) {
        predecessor.succeededEpoch = successor.configEpoch();
        if (successor != myself) {
            open.replace(predecessor, successor);
        }
    }

    /**
     * Sets the primary of a node, or null for none. A primary is orphaned if it has lost its last replica through a failover or a failure,
     * but not if that replica was forgotten or now follows another primary.
     */
    public void attach(Node node, @Nullable Node primary) {
        Node left = node.primary;
        if (left == primary) {
            return;
        }
        node.primary = primary;
        node.hadReplicas = primary == null && left != null && left.hadReplicas;
        if (primary != null) {
            primary.hadReplicas = true;
        }
        if (left != null && nodes().stream().noneMatch(other -> other.primary == left)) {
            left.hadReplicas = false;
        }
        changed();
    }

    /** Another node that leads the shard of a node, in this epoch or a later one; null if there is none. */
    public @Nullable Node successorOf(Node former, long epoch) {
        for (Node node : nodes()) {
            if (node.configEpoch() >= epoch && node != former && node.ownsSlots() && node.shard().equals(former.shard())) {
                return node;
            }
        }
        return null;
    }

    /** Whether this node is a primary that migrates a slot away key by key. It may have keys even if it has lost all its slots. */
    public boolean isSource() {
        return myself.isPrimary() && !open.migrating.isEmpty();
    }

    /** This node, or its primary if it has one. */
    public Node shardPrimary() {
        return myself.primary == null ? myself : myself.primary;
    }

    /** Whether the source of an imported slot has become a replica in this node's shard, which it does only without keys. */
    public boolean hasJoined(Node source) {
        return source.isReplica() && source.shard().equals(myself.shard());
    }

    /** Sets the role of a node. */
    public void setRole(Node node, NodeFlag role) {
        node.flags.remove(NodeFlag.PRIMARY);
        node.flags.remove(NodeFlag.REPLICA);
        node.flags.add(role);
        nodes.changed();
    }

    /** Marks a node as contested in this epoch, or clears the mark with 0. */
    public void contest(Node node, long epoch) {
        nodes.contest(node, epoch);
    }

    /** All contested nodes. */
    public List<Node> contested() {
        return nodes.contested();
    }

    /** The owner of a slot; null if it has none. */
    public @Nullable Node owner(int slot) {
        return owners.of(slot);
    }

    /** Whether every slot has an owner. */
    public boolean allOwned() {
        return owners.isComplete();
    }

    /** Changes whenever a slot gets another owner, or a node another index in {@link #nodes}. */
    public long ownerChanges() {
        return owners.changes() + removals;
    }

    /** Assigns slots to a node, regardless of their previous owners. */
    public void assign(SlotSet slots, Node node) {
        boolean taken = owners.assign(slots, node);
        nodes.changed();
        if (node == myself) {
            lost.regained(slots);
        }
        if (taken) {
            changed();
        }
    }

    /** Removes the owner of slots. */
    public void release(SlotSet slots) {
        if (owners.release(slots)) {
            nodes.changed();
            changed();
        }
    }

    /** The nodes that own any of these slots. */
    public Set<Node> ownersOf(SlotSet slots) {
        return owners.of(slots);
    }

    /** Whether the owner of a slot has stopped claiming it. */
    public boolean isAbandoned(int slot) {
        return owners.isAbandoned(slot);
    }

    /** All slots whose owners have stopped claiming them. */
    public SlotSet abandoned() {
        return owners.abandoned();
    }

    /** Marks slots as abandoned, because their owners no longer claim them, or removes the mark. */
    public void abandon(SlotSet slots, boolean areAbandoned) {
        if (owners.abandon(slots, areAbandoned)) {
            changedLazySave();
        }
    }

    /** Schedules the deletion of the keys of slots that another node owns now. */
    public void dropKeys(SlotSet slots) {
        lost.add(slots.minus(handOver.kept));
    }

    /** Like {@link #dropKeys}, for slots that have moved from this node to the claimer. */
    public void dropKeysFor(Node claimer, SlotSet slots) {
        if (claimer.shard().equals(myself.shard())) {
            lost.addSucceeded(slots, nowMs);
        } else {
            dropKeys(slots);
        }
    }

    /** Cancels the deletions that {@link #dropKeys} has requested during this input. */
    public void cancelKeyDrops() {
        lost.keep();
    }

    public int[] takeLostSlots() {
        return lost.take();
    }

    /** The primaries with at least one slot. */
    public List<Node> owners() {
        return nodes.owners();
    }

    public int ownerCount() {
        return owners().size();
    }

    public long currentEpoch() {
        return currentEpoch;
    }

    public long lastVoteEpoch() {
        return lastVoteEpoch;
    }

    /** Raises the current epoch to one that another node knows. It is saved with the next tick. */
    public void learnCurrentEpoch(long epoch) {
        currentEpoch = Math.max(currentEpoch, epoch);
        out.saveSoon();
    }

    /** Raises the config epoch of another node. It is saved with the next tick. */
    public void learnConfigEpoch(Node other, long epoch) {
        if (other == myself) {
            throw new IllegalArgumentException("this node takes its own config epoch");
        }
        other.configEpoch(Math.max(other.configEpoch(), epoch));
        out.saveSoon();
    }

    /** Raises the current epoch by this node's own decision, and saves at once. */
    public void beginEpoch(long epoch) {
        currentEpoch = Math.max(currentEpoch, epoch);
        changedDurably();
    }

    /** Like {@link #beginEpoch}, by one. Returns the new epoch. */
    public long beginNextEpoch() {
        beginEpoch(currentEpoch + 1);
        return currentEpoch;
    }

    /** Raises this node's config epoch, and the current epoch with it, and saves at once. */
    public void takeConfigEpoch(long epoch) {
        myself.configEpoch(Math.max(myself.configEpoch(), epoch));
        beginEpoch(epoch);
    }

    /** Raises the epoch of the last vote, and saves at once. */
    public void votedIn(long epoch) {
        lastVoteEpoch = Math.max(lastVoteEpoch, epoch);
        changedDurably();
    }

    /** Only for the values of the nodes file, which need no save. */
    public void loadEpochs(long current, long lastVote) {
        currentEpoch = current;
        lastVoteEpoch = lastVote;
    }

    /** Like {@link #loadEpochs}. */
    public void loadConfigEpoch(Node node, long epoch) {
        node.configEpoch(epoch);
    }

    /** CLUSTER RESET is the only way to lower the epochs of a running node. The node must also take a new ID. */
    public void resetEpochs() {
        currentEpoch = 0;
        lastVoteEpoch = 0;
        myself.configEpoch(0);
        changedDurably();
    }

    public long greatestConfigEpoch() {
        long greatest = 0;
        for (Node node : nodes()) {
            greatest = Math.max(greatest, node.configEpoch());
        }
        return greatest;
    }

    /** Whether an unconfirmed claim of this node adds or removes a voter. */
    public boolean changesVoters() {
        return handOver.changesVoters || open.changesVoters;
    }

    /** The config epoch under which this node claims its slots: its own, or its primary's. */
    public long myConfigEpoch() {
        return myself.primary == null ? myself.configEpoch() : myself.primary.configEpoch();
    }

    /** Records that the view has changed. */
    public void changed() {
        keepTicking();
        changes++;
        viewChanged = true;
        healthChanged = true;
    }

    /** Keeps the normal tick rate for a while, because later ticks may have to continue what has just happened. */
    public void keepTicking() {
        busyMs = nowMs;
    }

    /** When {@link #keepTicking} was last called. */
    public long busyMs() {
        return busyMs;
    }

    /** A counter that grows with every {@link #changed}. */
    public long changes() {
        return changes;
    }

    /** Records a change of the view that can wait for the next tick, because only a connection or a time differs. */
    public void changedLazyView() {
        timesChanged = true;
    }

    public void tick() {
        viewChanged |= timesChanged;
        long cutoffMs = nowMs - Math.max(MIN_DEMOTION_TIMEOUT_MS, 2 * settings.nodeTimeoutMs());
        dropKeys(lost.takeSucceeded(cutoffMs));
        timesChanged = false;
    }

    public boolean takeViewChanged() {
        boolean taken = viewChanged;
        viewChanged = false;
        return taken;
    }

    public boolean takeHealthChanged() {
        boolean taken = healthChanged;
        healthChanged = false;
        return taken;
    }

    /** Records a change that is useful after a restart. It is saved with the next tick. */
    public void changedLazySave() {
        changed();
        out.saveSoon();
    }

    /** Records a change that must survive a crash of the process. A power failure may lose it, because other nodes know it, too. */
    public void changedWithoutFsync() {
        changed();
        out.write();
    }

    /** Records a change that must survive a power failure. */
    public void changedDurably() {
        changed();
        out.save();
    }

    /**
     * Records an update about another node. While a large cluster forms, updates arrive in bursts, and each view and each nodes file takes
     * time in proportion to the number of nodes. Only the first update of a burst is therefore published and saved at once. The others wait
     * for the next tick.
     */
    public void learned(boolean durably) {
        boolean burst = nodes().size() > SMALL_CLUSTER && nowMs - learnedMs < BURST_MS;
        learnedMs = nowMs;
        if (burst) {
            keepTicking();
            changes++;
            changedLazyView();
            out.saveSoon();
        } else if (durably) {
            changedDurably();
        } else {
            changedLazySave();
        }
    }

    public void notice(String text) {
        out.log(Output.Level.NOTICE, text);
    }

    public void verbose(String text) {
        out.log(Output.Level.VERBOSE, text);
    }

    public void warning(String text) {
        out.log(Output.Level.WARNING, text);
    }
}
