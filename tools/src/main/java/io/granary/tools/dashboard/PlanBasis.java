package io.granary.tools.dashboard;

import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.OpenSlot;
import io.granary.tools.cluster.Survey;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state of a cluster from which a plan was made. In another state, the plan's verb could do something that the plan has not shown.
 *
 * @param members by their IDs
 */
record PlanBasis(Map<String, Member> members) {

    record Member(Address address, boolean primary, String primaryId, boolean reachable, SlotSet slots, List<OpenSlot> open) {

        private static Member of(NodeReport node) {
            return new Member(
                    node.address(), node.isPrimary(), node.self().primaryId(), node.reachable(), node.slots(), node.self().open());
        }
    }

    /** A failover changes several nodes. The new primary explains it best, so the most telling change is the first. */
    private enum Kind {
        PROMOTED("is already the primary"),
        JOINED("has joined the cluster"),
        LEFT("has left the cluster"),
        DOWN("does not answer any more"),
        UP("answers again"),
        FOLLOWS("has another primary"),
        SLOTS("has other slots"),
        ADDRESS("has another address");

        private final String text;

        Kind(String text) {
            this.text = text;
        }
    }

    private record Change(Address node, Kind kind) {}

    static PlanBasis of(Survey survey) {
        Map<String, Member> members = new LinkedHashMap<>();
        survey.reports().stream().filter(NodeReport::hasEntry).forEach(node -> members.put(node.id(), Member.of(node)));
        return new PlanBasis(members);
    }

    /** How a later state differs from this one; empty if it does not. */
    Optional<String> changeIn(PlanBasis later) {
        return Stream.concat(members.keySet().stream(), later.members.keySet().stream()).distinct()
                .flatMap(id -> change(members.get(id), later.members.get(id)).stream())
                .min(Comparator.comparing(Change::kind)).map(change -> change.node + " " + change.kind.text);
    }

    private static Optional<Change> change(@Nullable Member before, @Nullable Member now) {
        if (before == null) {
            return Optional.ofNullable(now).map(member -> new Change(member.address, Kind.JOINED));
        }
        return before.equals(now) ? Optional.empty() : Optional.of(new Change(before.address, now == null ? Kind.LEFT : kind(before, now)));
    }

    private static Kind kind(Member before, Member now) {
        if (now.primary && !before.primary) {
            return Kind.PROMOTED;
        }
        if (now.reachable != before.reachable) {
            return now.reachable ? Kind.UP : Kind.DOWN;
        }
        if (!now.primaryId.equals(before.primaryId)) {
            return Kind.FOLLOWS;
        }
        return now.address.equals(before.address) ? Kind.SLOTS : Kind.ADDRESS;
    }
}
