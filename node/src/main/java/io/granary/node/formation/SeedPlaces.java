package io.granary.node.formation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeView;
import io.granary.node.formation.SeedReport.Told;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Remembers which node has answered for each seed. If a node loses its volume, its next process has another ID and answers for the
 * same seed. The old ID then names no node any more, and stays in the cluster as a failed member until it is forgotten.
 */
final class SeedPlaces {
    private static final Pattern HOLDER = Pattern.compile("(?m)^place (\\d{1,9}) (\\p{XDigit}{40})$");
    private static final Pattern SUCCESSOR = Pattern.compile("(?m)^former (\\p{XDigit}{40}) (\\p{XDigit}{40})$");


    /** The ID of the node that was last found at each place in the list of seeds. */
    private final Map<Integer, String> holders = new TreeMap<>();
    /** The IDs that have lost their place, each with the ID that has it now. */
    private final Map<String, String> successors = new TreeMap<>();

    /** One line for each place, and for each former ID that is still a member. */
    String text(ClusterView view) {
        StringBuilder text = new StringBuilder();
        holders.forEach((place, id) -> text.append("place " + place + " " + id + "\n"));
        view.nodes().stream().map(node -> node.id().hex()).filter(successors::containsKey)
                .forEach(id -> text.append("former " + id + " " + successors.get(id) + "\n"));
        return text.toString();
    }

    /** Reads the {@link #text} of an earlier process. */
    void restore(String text) {
        HOLDER.matcher(text).results().forEach(line -> holders.put(Integer.valueOf(line.group(1)), line.group(2)));
        SUCCESSOR.matcher(text).results().forEach(line -> successors.put(line.group(1), line.group(2)));
    }

    /** Notes who has answered. The reports are in the order of the seeds. */
    void note(List<SeedReport> reports) {
        for (int i = 0; i < reports.size(); i++) {
            if (reports.get(i) instanceof Told told) {
                String holder = told.self().id();
                String before = holders.put(i, holder);
                successors.remove(holder);
                if (before != null && !before.equals(holder)) {
                    successors.replaceAll((_, successor) -> successor.equals(before) ? holder : successor);
                    successors.put(before, holder);
                }
            }
        }
    }

    /**
     * The members whose place another member has taken. They have failed, own no slots and have no replicas, so nothing is lost when
     * the cluster forgets them. A member that also answers for another seed has taken no place: it has the former address of a node
     * that may come back.
     */
    List<NodeView> retired(ClusterView view) {
        return view.nodes().stream().filter(node -> {
            String successor = successors.get(node.id().hex());
            return successor != null && Collections.frequency(holders.values(), successor) == 1
                    && node.is(NodeFlag.FAIL) && FormationPlan.isLost(node)
                    && view.ownedBy(node).isEmpty() && view.replicasOf(node.id()).isEmpty()
                    && view.nodes().stream().anyMatch(
                            other -> other.id().hex().equals(successor) && !FormationPlan.isLost(other));
        }).toList();
    }
}
