package io.granary.tools.cluster;

import io.granary.node.problem.ProblemCode;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.Failover.Manner;
import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The steps after which every slot has one owner with all its keys, and no slot is MIGRATING or IMPORTING ("open").
 *
 * <p>A primary that is down is replaced by its best running replica, if it has one. An open hand-over of slots may wait for the answer or
 * the vote of a lost primary, and neither side takes other slots meanwhile. So the cluster then forgets these primaries, and the
 * nodes decide the hand-over themselves. Both change the owners, so the other steps of such a plan are only a forecast.
 *
 * <p>Each other slot that is in question (without an owner, with several, open, or with stray keys) is looked at by itself:
 *
 * <ol>
 *   <li>The owner of the slot is the node that claims it; if several nodes claim it, the one with the highest config epoch,
 *       because the others would lose the slot to this node anyway. A slot without an owner goes to the primary with most of its
 *       keys. If it has no keys, it goes to the primary with the fewest slots.
 *   <li>If the owner migrates the slot to a node that imports it or has keys of it, and the slot is open on no other node, the
 *       move is completed.
 *   <li>Otherwise all keys of the slot are collected at the owner, and the slot is closed everywhere.
 * </ol>
 *
 * Slots that need the same repair share one step. Owners are settled before keys are sent, as a node only takes keys of slots
 * that it owns.
 */
public final class RepairPlan {

    /** How many slots one node gets before the next one is chosen. */
    private static final int RUN = 64;

    private final Survey survey;
    /** How many keys of each slot in question every primary has. */
    private final Map<NodeReport, int[]> keys = new LinkedHashMap<>();
    /** How many slots each node has that can get more. */
    private final Map<NodeReport, Integer> load = new LinkedHashMap<>();
    /** The slots that need each action. */
    private final Map<RepairStep.Action, SlotSet> grouped = new LinkedHashMap<>();

    private NodeReport idlest;

    private RepairPlan(Survey survey) {
        this.survey = survey;
    }

    /** @param strays whether to look for keys in all slots of all primaries, and not only in the slots in question */
    public static List<RepairStep> of(Survey survey, boolean strays, Access access) throws IOException {
        RepairPlan plan = new RepairPlan(survey);
        SlotSet questioned = plan.inQuestion();
        SlotSet inherited = plan.promotions(access);
        for (NodeReport primary : survey.dataPrimaries()) {
            int[] counts = StrayKeys.counts(primary, strays ? SlotSet.ALL : questioned, access);
            plan.keys.put(primary, counts);
            plan.load.put(primary, primary.slots().size());
            if (strays) {
                questioned = questioned.plus(SlotSet.ALL.minus(primary.slots()).filter(slot -> counts[slot] > 0));
            }
        }
        if (plan.load.isEmpty()) {
            throw new ClusterUnhealthy("no primary answers");
        }
        ClusterVoters voters = survey.voters();
        if (voters.lackMajority()) {
            plan.grouped.put(new RepairStep.ForceVoters(voters.down(), voters.survivors(),
                    new VoterSwitch(survey, access).loss(voters.survivors())), SlotSet.ALL);
        }
        questioned.minus(inherited).minus(plan.handOvers(inherited, access)).forEach(plan::consider);
        plan.lostPeers();
        return plan.steps();
    }

    /** Plans the promotions, and returns their slots. */
    private SlotSet promotions(Access access) throws IOException {
        boolean majority = survey.voters().isMajority(NodeReport::runs);
        SlotSet inherited = SlotSet.EMPTY;
        for (NodeReport former : survey.down()) {
            SlotSet slots = former.slots().minus(survey.covered());
            NodeReport replica = survey.successor(former).orElse(null);
            if (replica == null) {
                continue;
            }
            // A primary without slots has no election, but its replica may have the last copy of keys that were moving.
            SlotSet rescued = !slots.isEmpty() ? slots
                    : OpenHandOvers.slotsAt(replica, access).and(lostSlots()).plus(migratingTo(former, survey));
            if (!rescued.isEmpty()) {
                Manner manner = majority && !slots.isEmpty() ? Manner.FORCE : Manner.TAKEOVER;
                grouped.put(new RepairStep.Promote(former, replica, manner), rescued);
                load.put(replica, slots.size());
                inherited = inherited.plus(slots);
            }
        }
        return inherited;
    }

    /** The slots that running owners move to a primary key by key. */
    public static SlotSet migratingTo(NodeReport target, Survey survey) {
        return !target.hasEntry() || !target.self().isPrimary() ? SlotSet.EMPTY : SlotSet.of(survey.primaries().stream()
                .flatMap(owner -> owner.self().open().stream().filter(open -> owner.slots().contains(open.slot())))
                .filter(open -> !open.importing() && open.peerId().equals(target.id())).mapToInt(OpenSlot::slot));
    }

    private SlotSet lostSlots() {
        return survey.lostOwners().stream().map(NodeReport::slots).reduce(SlotSet.EMPTY, SlotSet::plus).minus(survey.covered());
    }

    /** Plans the end of the open hand-overs of present and future primaries, and returns their slots. */
    private SlotSet handOvers(SlotSet inherited, Access access) throws IOException {
        List<String> lost = survey.lostOwners().stream().map(NodeReport::id).toList();
        SlotSet undecided = SlotSet.EMPTY;
        for (NodeReport primary : load.keySet()) {
            SlotSet slots = OpenHandOvers.slotsAt(primary, access);
            undecided = undecided.plus(slots);
            SlotSet free = slots.minus(survey.covered()).minus(inherited);
            if (!free.isEmpty() && lost.isEmpty()) {
                // their owner is forgotten, and this node has the keys
                grouped.put(new RepairStep.Cover(primary), free);
            }
        }
        if (!undecided.isEmpty() && !lost.isEmpty()) {
            forget(lost, undecided);
        }
        return undecided;
    }

    /** Gives up the lost ends of key-by-key migrations. Without a majority, the other ends would wait for their keys. */
    private void lostPeers() {
        for (NodeReport peer : survey.down().stream().filter(node -> survey.successor(node).isEmpty()).toList()) {
            SlotSet halfMoved = peer.slots().minus(survey.covered())
                    .filter(slot -> !holders(slot).isEmpty() || survey.primaries().stream().anyMatch(each -> open(each, slot) != null))
                    .plus(migratingTo(peer, survey));
            if (!halfMoved.isEmpty()) {
                forget(List.of(peer.id()), halfMoved);
            }
        }
    }

    private void forget(List<String> primaries, SlotSet slots) {
        // a replica that returns would introduce its primary again
        List<NodeReport> shards = survey.down().stream()
                .filter(node -> primaries.contains(node.id()) || (node.hasEntry() && primaries.contains(node.self().primaryId()))).toList();
        grouped.merge(new RepairStep.Forget(shards), slots, SlotSet::plus);
    }

    private SlotSet inQuestion() {
        SlotSet stray = survey.complaints().map(Complaint::problem).filter(problem -> problem.is(ProblemCode.STRAY_KEYS))
                .map(NodeProblem::slots).reduce(SlotSet.EMPTY, SlotSet::plus);
        return SlotSet.ALL.minus(survey.covered()).plus(survey.coveredTwice()).plus(survey.openSlots()).plus(stray);
    }

    private void consider(int slot) {
        List<NodeReport> owners = survey.primaries().stream().filter(primary -> primary.slots().contains(slot))
                .sorted(Comparator.comparing((NodeReport primary) -> primary.self().configEpoch()).reversed()).toList();
        NodeReport owner = owners.isEmpty() ? heir(slot) : owners.getFirst();
        List<NodeReport> others = owners.size() > 1 ? owners.subList(1, owners.size()) : List.of();
        if (owners.isEmpty()) {
            load.merge(owner, 1, Integer::sum);
            group(slot, new RepairStep.Cover(owner));
        } else if (!others.isEmpty()) {
            group(slot, new RepairStep.Settle(owner, others));
        }
        List<NodeReport> opened = survey.primaries().stream().filter(primary -> open(primary, slot) != null).toList();
        List<NodeReport> holders = holders(slot).stream()
                .filter(each -> !each.equals(owner) && !others.contains(each)).toList();
        NodeReport target = owners.size() == 1 ? targetOf(slot, owner, opened) : null;
        if (target != null && holders.stream().allMatch(target::equals)) {
            group(slot, new RepairStep.Finish(owner, target));
        } else if (!opened.isEmpty() || !holders.isEmpty()) {
            group(slot, new RepairStep.Collect(owner, holders, opened));
        }
    }

    private void group(int slot, RepairStep.Action action) {
        grouped.merge(action, SlotSet.of(slot), SlotSet::plus);
    }

    private List<NodeReport> holders(int slot) {
        return keys.entrySet().stream().filter(entry -> entry.getValue()[slot] > 0).map(Map.Entry::getKey).toList();
    }

    /** The new owner of a slot that has none. */
    private NodeReport heir(int slot) {
        return holders(slot).stream().max(Comparator.comparing(each -> keys.get(each)[slot])).orElseGet(this::idlest);
    }

    /** The primary with the fewest slots. The choice changes only after a number of slots, so that ranges stay together. */
    private NodeReport idlest() {
        NodeReport least = Collections.min(load.keySet(), Comparator.comparing(load::get));
        if (idlest == null || load.get(idlest) >= load.get(least) + RUN) {
            idlest = least;
        }
        return idlest;
    }

    private static OpenSlot open(NodeReport node, int slot) {
        return node.self().open().stream().filter(open -> open.slot() == slot).findFirst().orElse(null);
    }

    /**
     * The target of a move that is open on no third node, if the target reports it, too, or has keys; else null. To close the slot at the
     * source first would hide these keys for a moment.
     */
    private NodeReport targetOf(int slot, NodeReport owner, List<NodeReport> opened) {
        OpenSlot out = open(owner, slot);
        if (out == null || out.importing() || opened.size() > 2) {
            return null;
        }
        if (opened.size() == 1) {
            return holders(slot).stream().filter(holder -> holder.id().equals(out.peerId())).findAny().orElse(null);
        }
        NodeReport other = opened.get(opened.getFirst().equals(owner) ? 1 : 0);
        OpenSlot in = open(other, slot);
        return in.importing() && in.peerId().equals(owner.id()) && out.peerId().equals(other.id()) ? other : null;
    }

    private List<RepairStep> steps() {
        return grouped.entrySet().stream().map(entry -> new RepairStep(entry.getKey(), entry.getValue()))
                .sorted(Comparator.comparing(RepairPlan::turn)).toList();
    }

    private static int turn(RepairStep step) {
        return switch (step.action()) {
            case RepairStep.Promote _ -> 0;
            // with new voters first, another replica could be elected, and acknowledge writes until the promotion
            case RepairStep.ForceVoters _ -> 1;
            case RepairStep.Forget _ -> 2;
            case RepairStep.Cover _ -> 3;
            case RepairStep.Settle _ -> 4;
            case RepairStep.Finish _ -> 5;
            case RepairStep.Collect _ -> 6;
        };
    }
}
