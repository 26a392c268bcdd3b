package io.granary.tools.shape;

import io.granary.node.formation.Location;
import io.granary.slots.SlotSet;
import io.granary.tools.plan.Holder;
import io.granary.tools.plan.Plan;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The members of a cluster with their roles and slots.
 *
 * @param voters the IDs of the named voters; empty if the primaries with slots vote
 * @param canNameVoters whether all nodes support named voters
 */
record Layout(List<Member> members, List<String> voters, boolean canNameVoters) {

    Member member(String id) {
        return members.stream().filter(member -> member.id().equals(id)).findFirst().orElseThrow();
    }

    List<Member> owners() {
        return members.stream().filter(Member::ownsSlots).toList();
    }

    /** A primary and its replicas. */
    List<Member> shard(String primary) {
        return members.stream().filter(member -> member.joined() && member.shard().equals(primary)).toList();
    }

    /** The nodes of a shard that stay in the cluster. */
    List<Member> staying(String primary) {
        return shard(primary).stream().filter(Member::stays).toList();
    }

    /** Whether a shard has nodes in more than one machine or zone. */
    boolean spans(String primary, Function<Location, String> place) {
        return shard(primary).stream().map(Member::location).map(place).distinct().count() > 1;
    }

    boolean allShardsSpan(Function<Location, String> place) {
        return owners().stream().allMatch(owner -> spans(owner.id(), place));
    }

    /** The expected result of a step. */
    Layout after(Step step) {
        return switch (step) {
            case Step.Add(String node) -> moving(node, member(node).shard());
            case Step.SetVoters(List<String> named) -> new Layout(members, named, canNameVoters);
            case Step.Detach(String node) -> moving(node, node);
            case Step.Replicate(String node, String primary) -> moving(node, primary);
            case Step.Promote(String node) -> {
                Member former = member(member(node).shard());
                yield changing(each -> each.shard().equals(former.id()),
                        each -> each.in(node, each.id().equals(node) ? former.slots() : SlotSet.EMPTY));
            }
            case Step.MoveSlots(Plan plan) -> {
                Map<String, SlotSet> slots = plan.after(members.stream().map(each -> new Holder(each.id(), each.slots(), 1)).toList());
                yield changing(Member::isPrimary, each -> each.in(each.id(), slots.getOrDefault(each.id(), SlotSet.EMPTY)));
            }
            case Step.Remove(String node) ->
                    new Layout(members.stream().filter(each -> !each.id().equals(node)).toList(), voters, canNameVoters);
        };
    }

    Layout after(List<Step> steps) {
        Layout layout = this;
        for (Step step : steps) {
            layout = layout.after(step);
        }
        return layout;
    }

    private Layout moving(String node, String shard) {
        return changing(each -> each.id().equals(node), each -> each.in(shard, SlotSet.EMPTY));
    }

    private Layout changing(Predicate<Member> affected, UnaryOperator<Member> change) {
        return new Layout(members.stream().map(each -> affected.test(each) ? change.apply(each) : each).toList(), voters, canNameVoters);
    }
}
