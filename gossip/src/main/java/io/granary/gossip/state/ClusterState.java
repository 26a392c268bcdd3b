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

    /** In a cluster with more nodes than this, frequent news about other nodes is published and saved only with the next tick. */
    private static final int SMALL = 64;

    /** News is frequent if it arrives within this time of the previous news. */
    private static final long CROWD_MS = 100;

    /**
     * A primary that has lost slots to a node of its own shard normally follows that node within this time. After that, it
     * deletes the keys of these slots.
     */
    private static final long SUCCEEDED_LEAST_MS = 1000;

    public final RandomGenerator random;
    public final Outbox out = new Outbox();
    public final RecoveryState data;
    public final Voters voters;
    public final KnownRecords records = new KnownRecords(this);
    public final OwnFailover failover = new OwnFailover();
    public final OwnHandOver handOver = new OwnHandOver();
    public final OpenSlots open = new OpenSlots();

    public GossipSettings settings;

    /** This node. */
    public final Node myself;

    /** The time of the input at hand. */
    public long nowMs;

    /** When this process has started. */
    public long startedMs;

    /** The greatest epoch that was heard of. */
    private long currentEpoch;

    /** The config epoch of this node that is stored on disk. Other nodes are told only this one. */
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
    public Collection<Node> nodesNow() {
        return List.copyOf(nodes.all());
    }

    /** Whether a member is known to run Redis or Valkey. */
    public boolean hasForeignMember() {
        return nodes().stream().anyMatch(Node::isForeign);
    }

    public Node randomNode() {
        return nodes().get(random.nextInt(nodes().size()));
    }

    /** The node of that name, null when unknown. */
    public @Nullable Node node(NodeId id) {
        return nodes.find(id);
    }

    /** The node of that name as an operator wrote it, null when unknown. */
    public @Nullable Node node(String id) {
        return NodeId.isValid(id) ? nodes.find(new NodeId(id)) : null;
    }

    public void add(Node node) {
        nodes.add(node);
    }

    public void rename(Node node, NodeId id) {
        nodes.rename(node, id);
    }

    /** Forgets a node and every trace of it, but for its links. */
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

    /**
     * A node has replaced another. Slots that were being migrated to the old node, or imported from it, are now moved to or
     * from the new one.
     */
    public void succeeds(Node successor, Node predecessor) {
        predecessor.succeededEpoch = successor.configEpoch();
        if (successor != myself) {
            open.replace(predecessor, successor);
        }
    }

    /**
     * A node replicates that primary from now on, null for none. A primary lacks a replica if it has lost its last one through a
     * failover or a failure, but not if that replica was forgotten or now follows another primary.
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

    /** Whether this node is a primary that moves a slot away key by key. It may have keys even if it has lost all its slots. */
    public boolean isSource() {
        return myself.isPrimary() && !open.migrating.isEmpty();
    }

    /** A node is a primary, or a replica, from now on. */
    public void becomes(Node node, NodeFlag role) {
        node.flags.remove(NodeFlag.PRIMARY);
        node.flags.remove(NodeFlag.REPLICA);
        node.flags.add(role);
        nodes.changed();
    }

    /** A node is contested in that epoch, 0 when it is not any more. */
    public void contest(Node node, long epoch) {
        nodes.contest(node, epoch);
    }

    /** All that are contested. */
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

    /** Gives slots to a node, no matter who had them. */
    public void assign(SlotSet slots, Node node) {
        boolean taken = owners.assign(slots, node);
        nodes.changed();
        if (node == myself) {
            lost.foundHere(slots);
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
            changedSoft();
        }
    }

    /** Slots whose keys are to be deleted here, since another node owns them now. */
    public void dropKeys(SlotSet slots) {
        lost.add(slots.minus(handOver.kept));
    }

    /** As {@link #dropKeys}, of slots that have gone from this node to the claimer. */
    public void dropKeysFor(Node claimer, SlotSet slots) {
        if (claimer.shard().equals(myself.shard())) {
            lost.addSucceeded(slots, nowMs);
        } else {
            dropKeys(slots);
        }
    }

    /** Cancels the deletions that {@link #dropKeys} has requested during this input. */
    public void keepLostKeys() {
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

    /** As {@link #beginEpoch}, by one. Returns the new epoch. */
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

    /** As {@link #loadEpochs}. */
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

    /** The view has changed. */
    public void changed() {
        keepTicking();
        changes++;
        viewChanged = true;
        healthChanged = true;
    }

    /** Something has happened that later ticks may have to continue, so none of them is left out for a while. */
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

    /** The view has changed, but can be published with the next tick: only a connection or a time differs. */
    public void changedSoon() {
        timesChanged = true;
    }

    public void tick() {
        viewChanged |= timesChanged;
        long leaveMs = nowMs - Math.max(SUCCEEDED_LEAST_MS, 2 * settings.nodeTimeoutMs());
        dropKeys(lost.takeSucceeded(leaveMs));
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

    /** The state has changed. The change is saved with the next tick, because it is useful after a restart. */
    public void changedSoft() {
        changed();
        out.saveSoon();
    }

    /**
     * The state has changed. The change must survive a crash of the process. A power cut may lose it, because other nodes know
     * it, too.
     */
    public void changedForTheProcess() {
        changed();
        out.write();
    }

    /** The state has changed. The change must survive a power cut. */
    public void changedDurably() {
        changed();
        out.save();
    }

    /**
     * This node has learned something about another node. When a large cluster forms, this happens many times in a moment. Each
     * view and each nodes file takes time in proportion to the number of nodes. So only the first change is published and saved
     * at once. Changes that follow shortly after it wait for the next tick.
     */
    public void learned(boolean durably) {
        boolean crowd = nodes().size() > SMALL && nowMs - learnedMs < CROWD_MS;
        learnedMs = nowMs;
        if (crowd) {
            keepTicking();
            changes++;
            changedSoon();
            out.saveSoon();
        } else if (durably) {
            changedDurably();
        } else {
            changedSoft();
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
