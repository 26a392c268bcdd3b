package io.granary.tools.shape;

import io.granary.tools.cluster.ClusterVoters;
import io.granary.tools.plan.Holder;
import io.granary.tools.plan.Plan;
import io.granary.tools.plan.Rebalance;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Chooses the next step from a layout towards a shape. The number of data nodes that stay must match the shape.
 *
 * <p>The planner first decides which shards to keep: those with slots, and among them those with the most nodes that stay. Then the first
 * rule that applies gives the step. The rules add before they take away: a shard gets its new nodes before it gets slots or loses its old
 * nodes, and a shard that is dissolved keeps all its nodes until its last slot has moved. So a shard with slots never loses its last
 * replica, unless the shape has none.
 *
 * <p>Planning ends, because each rule reduces something that the later rules do not increase: missing members, missing shards, vacancies,
 * crowding, misplaced slots, and nodes to remove. Only an exchange of replicas opens a vacancy, which the next step fills with a node that
 * is better placed.
 */
final class Planner {

    private static final double BALANCE_THRESHOLD_PERCENT = 2;

    private final Layout layout;
    private final Shape shape;
    private final boolean namesVoters;
    /** The primaries of the shards to keep. */
    private final List<String> kept;
    private final Staffing staffing;

    private Planner(Layout layout, Shape shape, boolean namesVoters) {
        this.layout = layout;
        this.shape = shape;
        this.namesVoters = namesVoters;
        kept = keptShards();
        staffing = new Staffing(layout, kept, shape.nodesPerShard());
    }

    /**
     * All steps, provided that the cluster changes no role by itself.
     *
     * @param namesVoters whether the cluster gets named voters even if it has enough primaries
     */
    static List<Step> plan(Layout layout, Shape shape, boolean namesVoters) {
        List<Step> steps = new ArrayList<>();
        Layout expected = layout;
        while (true) {
            Step step = new Planner(expected, shape, namesVoters).next().orElse(null);
            if (step == null) {
                return steps;
            }
            if (steps.size() == stepsMax(layout)) {
                throw new IllegalStateException("the plan does not end: " + steps);
            }
            steps.add(step);
            expected = expected.after(step);
        }
    }

    /** Far more steps than a plan has. */
    static int stepsMax(Layout layout) {
        return 10 * layout.members().size();
    }

    private Optional<Step> next() {
        return add()
                .or(this::setVoters)
                .or(() -> remove(node -> !node.joined() || !layout.member(node.shard()).ownsSlots()))
                .or(this::detach)
                .or(staffing::fillVacancy)
                .or(staffing::beginExchange)
                .or(this::promote)
                .or(this::moveSlots)
                .or(() -> remove(_ -> true));
    }

    private List<String> keptShards() {
        List<Member> candidates = new ArrayList<>(layout.members().stream()
                .filter(node -> node.ownsSlots() || (node.isPrimary() && node.stays() && node.kind() != Member.Kind.WITNESS)).toList());
        Map<String, Integer> sizes = candidates.stream()
                .collect(Collectors.toMap(Member::id, node -> Math.min(shape.nodesPerShard(), layout.staying(node.id()).size())));
        List<Member> chosen = new ArrayList<>();
        while (chosen.size() < shape.shards() && !candidates.isEmpty()) {
            chosen.add(Collections.max(candidates, Comparator.comparing(Member::ownsSlots)
                    .thenComparingInt(node -> sizes.getOrDefault(node.id(), 0))
                    .thenComparingInt(node -> node.slots().size())
                    .thenComparingLong(node -> -Staffing.crowding(node, chosen))));
            candidates.remove(chosen.getLast());
        }
        return chosen.stream().map(Member::id).toList();
    }

    private Optional<Step> add() {
        return layout.members().stream().filter(node -> node.stays() && !node.joined()).findFirst().map(node -> new Step.Add(node.id()));
    }

    /** Fewer than three primaries cannot elect a replica, so they always need named voters. An operator's sound list stays. */
    private Optional<Step> setVoters() {
        List<String> voters = layout.voters();
        List<Member> others = new ArrayList<>(layout.members().stream().filter(Member::stays).toList());
        List<Member> remaining = others.stream().filter(node -> voters.contains(node.id())).toList();
        boolean intact = remaining.size() == voters.size();
        if (others.size() < ClusterVoters.USUAL) {
            // two named voters would stop the cluster when either one fails
            return intact ? Optional.empty() : Optional.of(new Step.SetVoters(List.of()));
        }
        boolean needed = namesVoters || (shape.shards() < ClusterVoters.USUAL && shape.replicas() > 0 && layout.canNameVoters());
        if (voters.isEmpty() ? !needed : (intact && voters.size() >= ClusterVoters.USUAL)) {
            return Optional.empty();
        }
        int most = Math.clamp(voters.size(), ClusterVoters.USUAL, others.size());
        List<Member> chosen = new ArrayList<>();
        for (int seats = most % 2 == 0 ? most - 1 : most; seats > 0; seats--) {
            chosen.add(Collections.min(others, Comparator.comparingLong((Member node) -> Staffing.crowding(node, chosen))
                    .thenComparing(node -> node.kind() != Member.Kind.WITNESS).thenComparing(node -> !remaining.contains(node))));
            others.remove(chosen.getLast());
        }
        return Optional.of(new Step.SetVoters(chosen.stream().map(Member::id).toList()));
    }

    private Optional<Step> detach() {
        return kept.size() == shape.shards() ? Optional.empty() : staffing.spares().stream()
                .min(Comparator.comparing(Member::kind).thenComparingLong(node -> -Staffing.crowding(node, layout.staying(node.shard())))
                        .thenComparingLong(this::crowdingAsPrimary))
                .map(node -> new Step.Detach(node.id()));
    }

    private Optional<Step> promote() {
        return kept.stream().filter(primary -> !layout.member(primary).stays()).flatMap(primary -> layout.staying(primary).stream())
                .min(Comparator.comparing(Member::kind).thenComparingLong(this::crowdingAsPrimary))
                .map(node -> new Step.Promote(node.id()));
    }

    private long crowdingAsPrimary(Member node) {
        return Staffing.crowding(node, kept.stream().map(layout::member).filter(Member::stays).toList());
    }

    private Optional<Step> moveSlots() {
        if (shape.keepsSlots() && layout.owners().size() == shape.shards()) {
            return Optional.empty();
        }
        Plan plan = Rebalance.bySlots(layout.members().stream().filter(node -> node.ownsSlots() || kept.contains(node.id()))
                .map(node -> new Holder(node.id(), node.slots(), kept.contains(node.id()) ? 1 : 0)).toList(), BALANCE_THRESHOLD_PERCENT);
        return plan.isEmpty() ? Optional.empty() : Optional.of(new Step.MoveSlots(plan));
    }

    private Optional<Step> remove(Predicate<Member> due) {
        return layout.members().stream().filter(node -> !node.stays() && !node.ownsSlots() && layout.shard(node.id()).size() <= 1)
                .filter(due).findFirst().map(node -> new Step.Remove(node.id()));
    }
}
