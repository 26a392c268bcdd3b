package io.granary.node.formation;

import io.granary.node.config.Configuration;
import io.granary.node.config.SeedNodes;
import io.granary.node.config.SeedNodes.Seed;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.List;

/**
 * The cluster that the nodes are to form, from the {@link #DIRECTIVES}.
 *
 * @param primaries how many of the first seeds become primaries; 0 if the nodes do not form the cluster themselves
 * @param replicasEach how many replicas every primary is to have
 * @param voters how many of the first seeds become named voters; 0 if the nodes leave the voters as they are
 */
record FormationSettings(List<Seed> seeds, int primaries, int replicasEach, int voters) {

    static final List<String> DIRECTIVES =
            List.of("cluster-seed-nodes", "cluster-init-primaries", "cluster-init-replicas", "cluster-init-voters");

    static FormationSettings of(Configuration configuration) {
        return new FormationSettings(
                SeedNodes.of(configuration.text(DIRECTIVES.get(0)).value()),
                configuration.number(DIRECTIVES.get(1)).intValue(),
                configuration.number(DIRECTIVES.get(2)).intValue(),
                configuration.number(DIRECTIVES.get(3)).intValue());
    }

    /** The number of seeds that must answer before the cluster is founded. */
    int founders() {
        return primaries * (1 + replicasEach);
    }

    /** The first share of slots of the primary at this index of the list. The sizes of the shares differ by at most one. */
    SlotSet share(int place) {
        return SlotSet.range(firstSlot(place), firstSlot(place + 1) - 1);
    }

    int firstSlot(int place) {
        return Slot.COUNT * place / primaries;
    }

    /** The settings in one line. Nodes with the same configuration have the same line. */
    String text() {
        return String.join(",", seeds.stream().map(Seed::toString).toList()) + ' ' + primaries + ' ' + replicasEach + ' ' + voters;
    }
}
