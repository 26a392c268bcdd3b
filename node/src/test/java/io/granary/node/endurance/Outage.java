package io.granary.node.endurance;

import io.granary.node.trial.JvmNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * How some nodes of a {@link Sweep} fail and return. Its name is, for example, {@code power/P1-then-P2+R2/P1-late}.
 *
 * @param first the nodes that fail at the moment
 * @param second the nodes that fail a little later, while the others have not replaced the first ones yet
 * @param late the nodes that return only when the others have had the time to replace them
 * @param unsaved the nodes whose disks hang from the moment on. The failure comes a little later, and these nodes restart twice.
 */
record Outage(boolean withoutPower, List<JvmNode> first, List<JvmNode> second, List<JvmNode> late, List<JvmNode> unsaved) {

    Outage(boolean withoutPower, List<JvmNode> first, List<JvmNode> second, List<JvmNode> late) {
        this(withoutPower, first, second, late, List.of());
    }

    /**
     * The outages of each set of the parties of a protocol: one node, a shard, a machine with nodes of two shards, all but one. Then follow
     * those of all nodes: at once, without one party, and with one party before the others.
     */
    static List<Outage> of(List<JvmNode> parties, List<JvmNode> nodes) {
        List<Outage> outages = new ArrayList<>();
        for (int bits = 1; bits < (1 << parties.size()) - 1; bits++) {
            int set = bits;
            outages.addAll(atOnce(IntStream.range(0, parties.size()).filter(i -> (set >> i & 1) != 0).mapToObj(parties::get).toList()));
        }
        outages.addAll(atOnce(nodes));
        for (JvmNode party : parties) {
            List<JvmNode> others = nodes.stream().filter(node -> node != party).toList();
            outages.add(new Outage(true, others, List.of(), List.of()));
            outages.add(new Outage(true, List.of(party), others, List.of()));
            parties.stream().filter(others::contains).forEach(late -> outages.add(beforeSaves(others, late)));
        }
        return outages.stream().distinct().toList();
    }

    /** The order of return matters most after a loss of power, which leaves the nodes of a shard with different data. */
    private static List<Outage> atOnce(List<JvmNode> nodes) {
        List<JvmNode> primaries = nodes.stream().filter(node -> node.view().myself().isPrimary()).toList();
        return List.of(
                new Outage(false, nodes, List.of(), List.of()),
                new Outage(true, nodes, List.of(), List.of()),
                new Outage(true, nodes, List.of(), primaries),
                new Outage(true, nodes, List.of(), nodes.subList(0, 1)));
    }

    /** Only one of the nodes can store what they decide, and it returns late. The party that runs on may know nothing of the decision. */
    private static Outage beforeSaves(List<JvmNode> nodes, JvmNode late) {
        return new Outage(true, nodes, List.of(), List.of(late), nodes.stream().filter(node -> node != late).toList());
    }

    @Override
    public String toString() {
        String fault = !unsaved.isEmpty() ? "unsaved/" : withoutPower ? "power/" : "kill/";
        return fault + names(first) + (second.isEmpty() ? "" : "-then-" + names(second))
                + (late.isEmpty() ? "/together" : "/" + names(late) + "-late");
    }

    private static String names(List<JvmNode> nodes) {
        return nodes.stream().map(JvmNode::toString).collect(Collectors.joining("+"));
    }
}
