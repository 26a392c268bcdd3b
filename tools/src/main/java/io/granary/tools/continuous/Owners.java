package io.granary.tools.continuous;

import io.granary.slots.SlotSet;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.cluster.OpenSlot;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Which nodes have the data of which slots, by one round of answers. A slot is left out if that is uncertain.
 *
 * @param claims no two of them have the same slot
 * @param replicas by the ID of each replica, the slots of its primary
 */
record Owners(List<Claim> claims, List<Move> moves, Map<String, SlotSet> replicas) {

    /** A primary has all keys of these slots. */
    record Claim(NodeAnswer primary, SlotSet slots) {}

    /** The keys of a slot move one by one (CLUSTER SETSLOT), so each of two primaries has a part of them. */
    record Move(int slot, NodeAnswer source, NodeAnswer target) {

        boolean isSameAs(Move other) {
            return slot == other.slot && source.id().equals(other.source.id()) && target.id().equals(other.target.id());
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
        Map<Integer, String> targets = targets(answers);

        List<Claim> claims = new ArrayList<>();
        List<Move> moves = new ArrayList<>();
        SlotSet taken = SlotSet.EMPTY;
        for (NodeAnswer primary : serving.values()) {
            SlotSet own = ofOthers.tailMap(primary.configEpoch(), false).values().stream()
                    .reduce(primary.slots().minus(taken), SlotSet::minus);
            taken = taken.plus(own);
            for (Map.Entry<Integer, String> open : targets.entrySet()) {
                if (own.contains(open.getKey()) && !open.getValue().equals(primary.nodeId())) {
                    own = own.minus(SlotSet.of(open.getKey()));
                    NodeAnswer target = serving.get(open.getValue());
                    if (target != null) {
                        moves.add(new Move(open.getKey(), primary, target));
                    }
                }
            }
            claims.add(new Claim(primary, own));
        }
        return new Owners(claims, moves, replicas(answers));
    }

    /** The IDs of the nodes to which keys move one by one, by slot. The nodes do not answer at the same time, so only one may tell it. */
    private static Map<Integer, String> targets(List<NodeAnswer> answers) {
        Map<Integer, String> targets = new TreeMap<>();
        for (NodeAnswer answer : answers) {
            for (OpenSlot open : answer.primary() ? answer.self().open() : List.<OpenSlot>of()) {
                if (open.importing()) {
                    targets.put(open.slot(), answer.nodeId());
                } else {
                    targets.putIfAbsent(open.slot(), open.peerId());
                }
            }
        }
        return targets;
    }

    private static Map<String, SlotSet> replicas(List<NodeAnswer> answers) {
        Map<String, SlotSet> replicas = new HashMap<>();
        for (NodeAnswer answer : answers) {
            String primaryId = answer.self().primaryId();
            answer.known().stream().filter(node -> node.id().equals(primaryId)).map(NodeEntry::slots)
                    .forEach(slots -> replicas.put(answer.nodeId(), SlotSet.of(slots)));
        }
        return replicas;
    }
}
