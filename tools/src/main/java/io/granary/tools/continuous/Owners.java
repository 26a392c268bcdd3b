package io.granary.tools.continuous;

import io.granary.slots.SlotSet;
import io.granary.tools.cluster.OpenSlot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Which nodes have the data of which slots, by one round of answers. A slot is left out if that is uncertain.
 *
 * @param claims no two of them have the same slot
 */
record Owners(List<Claim> claims, List<Move> moves) {

    /** A primary has all keys of these slots. */
    record Claim(NodeAnswer primary, SlotSet slots) {}

    /** The keys of a slot move one by one (CLUSTER SETSLOT), so each target has a part of them. An aborted move leaves a target. */
    record Move(int slot, NodeAnswer source, List<NodeAnswer> targets) {

        boolean isSameAs(Move other) {
            return slot == other.slot && source.id().equals(other.source.id()) && logs().equals(other.logs());
        }

        private List<String> logs() {
            return targets.stream().map(NodeAnswer::id).toList();
        }
    }

    /** If two nodes claim a slot, the higher config epoch wins, also if only other nodes tell of this claim. */
    static Owners of(List<NodeAnswer> answers) {
        Map<String, NodeAnswer> serving = new LinkedHashMap<>();
        answers.stream().filter(NodeAnswer::serves).sorted(Comparator.comparingLong(NodeAnswer::configEpoch).reversed())
                .forEach(primary -> serving.put(primary.nodeId(), primary));
        NavigableMap<Long, SlotSet> ofOthers = new TreeMap<>();
        answers.stream().flatMap(answer -> answer.known().stream())
                .filter(node -> !node.slots().isEmpty() && !serving.containsKey(node.id()))
                .forEach(node -> ofOthers.merge(node.configEpoch(), SlotSet.of(node.slots()), SlotSet::plus));
        Map<Integer, Set<String>> targets = targets(answers);

        List<Claim> claims = new ArrayList<>();
        List<Move> moves = new ArrayList<>();
        SlotSet taken = SlotSet.EMPTY;
        for (NodeAnswer primary : serving.values()) {
            SlotSet own = ofOthers.tailMap(primary.configEpoch(), false).values().stream()
                    .reduce(primary.slots().minus(taken), SlotSet::minus);
            taken = taken.plus(own);
            for (Map.Entry<Integer, Set<String>> open : targets.entrySet()) {
                List<String> others = open.getValue().stream().filter(id -> !id.equals(primary.nodeId())).toList();
                if (own.contains(open.getKey()) && !others.isEmpty()) {
                    own = own.minus(SlotSet.of(open.getKey()));
                    if (serving.keySet().containsAll(others)) {
                        moves.add(new Move(open.getKey(), primary, others.stream().map(serving::get).toList()));
                    }
                }
            }
            claims.add(new Claim(primary, own));
        }
        return new Owners(claims, moves);
    }

    /** The IDs of the nodes to which keys move one by one, by slot. The nodes do not answer at the same time, so only one may tell it. */
    private static Map<Integer, Set<String>> targets(List<NodeAnswer> answers) {
        Map<Integer, Set<String>> targets = new TreeMap<>();
        for (NodeAnswer answer : answers) {
            for (OpenSlot open : answer.primary() ? answer.self().open() : List.<OpenSlot>of()) {
                targets.computeIfAbsent(open.slot(), _ -> new TreeSet<>()).add(open.importing() ? answer.nodeId() : open.peerId());
            }
        }
        return targets;
    }
}
