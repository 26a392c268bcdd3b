package io.granary.node.formation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Nodes are numbers. A text has a letter for the zone of each node, the primaries first. */
class ReplicaPlacementTest {

    private static Map<Integer, Integer> place(int primaries, String zones, Function<Integer, Location> locations) {
        List<Integer> nodes = IntStream.range(0, zones.length()).boxed().toList();
        return ReplicaPlacement.of(nodes.subList(0, primaries), nodes.subList(primaries, nodes.size()), locations);
    }

    @ParameterizedTest
    @CsvSource({"3, abcabc", "3, aabbcc", "3, abbacc", "3, abcabcabc", "3, aabbbcacc", "2, abab", "4, aabbaabb"})
    void noReplicaIsInTheZoneOfItsPrimary(int primaries, String zones) {
        Map<Integer, Integer> placed = place(primaries, zones, node -> new Location(zones.substring(node, node + 1), ""));
        assertThat(placed).allSatisfy((replica, primary) -> assertThat(zones.charAt(replica)).isNotEqualTo(zones.charAt(primary)));
        assertThat(placed.values().stream().collect(Collectors.groupingBy(each -> each, Collectors.counting())).values())
                .hasSize(primaries).containsOnly((long) (zones.length() / primaries - 1));
    }

    @Test
    void withoutAPlaceToSpreadToReplicasAreDealtOutInTurn() {
        assertThat(place(3, "aaaaaa", _ -> new Location("a", "one"))).containsExactlyInAnyOrderEntriesOf(Map.of(3, 0, 4, 1, 5, 2));
        assertThat(place(3, "aaaaaa", _ -> new Location("", ""))).containsExactlyInAnyOrderEntriesOf(Map.of(3, 0, 4, 1, 5, 2));
    }

    @Test
    void aSharedHostCountsMoreThanASharedZoneAndThePrimaryBreaksATie() {
        Location primary = new Location("a", "one");
        List<Location> others = List.of(new Location("b", "two"), primary);
        assertThat(Stream.of(new Location("b", "three"), new Location("a", "three"), others.getFirst(), primary)
                .map(replica -> ReplicaPlacement.crowding(replica, primary, others)).toList()).isSorted().doesNotHaveDuplicates();
        assertThat(ReplicaPlacement.crowding(new Location("c", "three"), primary, others)).isZero();
    }
}
