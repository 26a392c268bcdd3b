package io.granary.tools.dashboard;

import io.granary.node.problem.Effect;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Contact;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.cluster.NodeProblem;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.OpenSlot;
import io.granary.tools.cluster.StandaloneReport;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One node at one moment.
 *
 * @param primaryId the primary of a replica; empty for a primary
 * @param slots what the node owns
 */
record NodePicture(
        String id, Address address, String primaryId, SlotSet slots, Sample sample, Activity activity, State state, Contact contact) {

    /** The state of a node, the worst first. */
    enum State {
        /** It does not answer. */
        DOWN,
        /** It answers, but calls the cluster down. */
        CLUSTER_DOWN,
        LOADING,
        /** It runs, but serves no client of some slots. */
        NO_SERVICE,
        /** It refuses the writes to some slots. */
        NO_WRITES,
        /** A replica without a link to its primary. */
        NO_LINK,
        /** A replica that receives all data of its primary. */
        SYNCING,
        /** It answers, but other nodes cannot reach it. */
        SUSPECTED,
        /** It runs, but does not tell its state to the user of the dashboard. */
        REFUSES,
        OK
    }

    static State state(Sample sample, NodeEntry entry, Contact contact) {
        return switch (contact) {
            case Contact.Answered _ -> state(sample, entry);
            case Contact.LockedOut _ -> State.REFUSES;
            case Contact.Loading _, Contact.Busy _ -> State.NO_SERVICE;
            case Contact.Refused _, Contact.Down _ -> State.DOWN;
        };
    }

    private static State state(Sample sample, NodeEntry entry) {
        InfoText info = sample.info();
        if (info.number("loading") == 1) {
            return State.LOADING;
        }
        if (!sample.isPrimary() && !info.text("master_link_status").equals("up")) {
            return info.number("master_sync_in_progress") == 1 ? State.SYNCING : State.NO_LINK;
        }
        if (sample.cluster().text("cluster_state").equals("fail")) {
            return State.CLUSTER_DOWN;
        }
        List<Effect> effects = Objects.requireNonNullElse(sample.problems(), List.<NodeProblem>of()).stream()
                .filter(each -> each.slots().intersects(SlotSet.of(entry.slots()))).map(NodeProblem::effect).toList();
        if (effects.contains(Effect.NO_SERVICE) || effects.contains(Effect.NO_WRITES)) {
            return effects.contains(Effect.NO_SERVICE) ? State.NO_SERVICE : State.NO_WRITES;
        }
        return entry.flags().contains("fail") ? State.SUSPECTED : State.OK;
    }

    /** Why the node does not answer, as a text for people; null if it does. */
    @Nullable String problem() {
        return contact instanceof Contact.Answered ? null : contact.reason();
    }

    boolean isPrimary() {
        return primaryId.isEmpty();
    }

    /** The ID of the shard's primary. */
    String shard() {
        return isPrimary() ? id : primaryId;
    }

    /** The keys of all databases, or -1 if the node does not answer. */
    long keys() {
        return problem() == null ? sample.keys() : -1;
    }

    /** As {@link #keys}, with those of the standalone servers that the node serves. */
    long servedKeys() {
        return problem() != null ? -1
                : keys() + StandaloneReport.servedKeys(sample.info()).values().stream().mapToLong(Long::longValue).sum();
    }

    /**
     * The node as the CLI's own parts take it.
     *
     * @param open the slots that this node shows as open, and that are worth a remark
     */
    NodeReport report(Topology topology, List<OpenSlot> open) {
        NodeEntry entry = Objects.requireNonNull(topology.entries().get(id));
        NodeEntry self = new NodeEntry(id, address, entry.busPort(), entry.hostname(), entry.flags(), entry.primaryId(),
                entry.configEpoch(), entry.connected(), slots.ranges(), open);
        return new NodeReport(address, contact, self, List.of(), sample.cluster(), sample.info(), keys(),
                problem() == null ? sample.problems() : null);
    }
}
