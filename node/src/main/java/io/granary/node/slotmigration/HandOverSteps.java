package io.granary.node.slotmigration;

import io.granary.gossip.ClusterView;
import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.node.cluster.ClusterServices;
import io.granary.slots.SlotSet;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The steps of a slot migration that the gossip machine carries out, and what the cluster view says about the two nodes. Each step
 * waits for other nodes and for the disk, so do not call it on an event loop.
 */
final class HandOverSteps {

    /** The owner of slots tells all nodes at once. On a busy machine, they hear of it some hundred milliseconds later. */
    private static final int AGREEMENT_MS_MAX = 2000;

    private final ClusterServices cluster;

    /** The gossip machine has refused a step. */
    static final class Refused extends Exception {

        private static final long serialVersionUID = 1L;

        private final String text;

        Refused(String text) {
            super(text, null, false, false);
            this.text = text;
        }

        String text() {
            return text;
        }

        /** Whether the refusal is final: the slots will never be claimed for this job. */
        boolean forGood() {
            return text.startsWith(HandOvers.NO_CLAIM);
        }

        /** Whether the step may succeed if it is repeated. */
        boolean passes() {
            return lacksMajority() || text.endsWith(HandOvers.OTHER_IS_OPEN) || text.endsWith(HandOvers.EPOCH_TOO_LOW);
        }

        boolean lacksMajority() {
            return text.endsWith(HandOvers.NO_MAJORITY);
        }
    }

    HandOverSteps(ClusterServices cluster) {
        this.cluster = cluster;
    }

    // ---- steps

    /** Prepares to claim the slots. Returns the epoch in which this node would claim them. */
    long prepare(MigrationJob.Plan plan, BooleanSupplier waits) throws Refused {
        String epoch = askMajority(new OperatorRequest.PrepareClaim(plan.name(), plan.slots(), plan.source()), waits);
        return Long.parseLong(epoch);
    }

    /** Tells a majority of the coming grant in advance, so that the grant itself is quick. */
    void announce(MigrationJob.Plan plan, long epoch) throws Refused {
        ask(new OperatorRequest.AnnounceGrant(request(plan, epoch)));
    }

    /** Grants the slots to the target. */
    void grant(MigrationJob.Plan plan, long epoch, BooleanSupplier waits) throws Refused {
        askMajority(request(plan, epoch), waits);
    }

    private static OperatorRequest.GrantSlots request(MigrationJob.Plan plan, long epoch) {
        return new OperatorRequest.GrantSlots(plan.name(), plan.slots(), plan.target(), epoch);
    }

    /** Takes back granted slots that the target will not claim. */
    void revoke(String job) throws Refused {
        ask(new OperatorRequest.RevokeGrant(job));
    }

    /** Ends the grant after the target has claimed the slots. */
    void end(String job) throws Refused {
        ask(new OperatorRequest.EndGrant(job));
    }

    /** Claims slots that the source has granted to this node. */
    void claim(OperatorRequest.ClaimSlots granted) throws Refused {
        ask(granted);
    }

    /** Forgets an import whose data was removed. */
    void forget(String job) throws Refused {
        ask(new OperatorRequest.ForgetImport(job));
    }

    /** Repeats a step while the majority is late, and the caller still {@code waits}. */
    private String askMajority(OperatorRequest.HandOverStep step, BooleanSupplier waits) throws Refused {
        while (true) {
            try {
                return ask(step);
            } catch (Refused refused) {
                if (!refused.lacksMajority() || !waits.getAsBoolean()) {
                    throw refused;
                }
            }
        }
    }

    private String ask(OperatorRequest.HandOverStep step) throws Refused {
        Output.Answer answer = cluster.ask(step);
        if (answer.error() != null) {
            throw new Refused(answer.error());
        }
        return Objects.requireNonNull(answer.text());
    }

    // ---- the view

    ClusterView view() {
        return cluster.view();
    }

    NodeId myself() {
        return view().myself().id();
    }

    /** Whether this node is a primary that owns all these slots. */
    boolean owns(SlotSet slots) {
        ClusterView view = view();
        boolean all = view.myself().isPrimary();
        for (int slot = slots.next(0); all && slot >= 0; slot = slots.next(slot + 1)) {
            all = view.isMine(slot);
        }
        return all;
    }

    /** The owner of all these slots, or null if there is none or several. */
    @Nullable NodeView owner(SlotSet slots) {
        return owner(view(), slots);
    }

    /**
     * Waits until this node agrees that another one owns all these slots. After a failover, the new owner may know it a moment earlier.
     * Returns false if this node still disagrees. Not for an event loop.
     */
    boolean awaitOwner(SlotSet slots, NodeId wanted) {
        return cluster.reaches(view -> isOwner(view, slots, wanted), AGREEMENT_MS_MAX);
    }

    /** Waits for the end of a hand-over in which this node has given away some of these slots. Not for an event loop. */
    void awaitEarlierGrant(SlotSet slots, long timeoutMs) {
        cluster.reaches(view -> !view.handOvers().kept().intersects(slots), timeoutMs);
    }

    private static boolean isOwner(ClusterView view, SlotSet slots, NodeId node) {
        NodeView owner = owner(view, slots);
        return owner != null && owner.id().equals(node);
    }

    private static @Nullable NodeView owner(ClusterView view, SlotSet slots) {
        NodeView owner = view.owner(slots.next(0));
        for (int slot = slots.next(0); owner != null && slot >= 0; slot = slots.next(slot + 1)) {
            owner = view.owner(slot) == owner ? owner : null;
        }
        return owner;
    }

    /** The current primary of a node's shard, or null if it is not known. */
    @Nullable NodeView leader(NodeId member) {
        ClusterView view = view();
        NodeView node = view.node(member);
        if (node == null || (node.isPrimary() && !node.is(NodeFlag.FAIL))) {
            return node;
        }
        String shard = node.shard();
        NodeId primary = node.primary();
        return view.nodes().stream().filter(each -> each.isPrimary() && !each.is(NodeFlag.FAIL))
                .filter(each -> each.id().equals(primary) || each.shard().equals(shard)).findFirst().orElse(node);
    }
}
