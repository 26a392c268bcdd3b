package io.granary.node.formation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.NodeId;
import io.granary.node.formation.SpreadPlan.Move;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpreadPlanTest {

    private static final int FAILOVERS_MAX = 10;

    /** A shard is the machines of its nodes, the primary first. The zones are those of the machines a, b, c and so on; "-" is none. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            an even cluster stays                          | ab bc ca          | ---    | abc    | 0
            a difference of one stays                      | ab bc ca ab       | ---    | abca   | 0
            one machine cannot be helped                   | aa aa aa          | -      | aaa    | 0
            one failover is better than a chain            | ba bc ca          | ---    | abc    | 1
            a chain passes a primary on                    | ab ab bc          | ---    | bac    | 2
            a machine gets its whole share                 | ba ba bc bc ca ca | ---    | aabbcc | 2
            zones count                                    | da be cf          | xyzyzx | abc    | 1
            a chain may change its machine inside a zone   | ac bc de          | xxyyz  | cbe    | 2
            zones do not count if a node has none          | da be cf          | xyzyz- | dbc    | 0
            no machine gets half for the sake of two zones | ac ac bc bc ca cb | xxy    | aabbcc | 0
            """)
    void thePlansEndWithTheseMachines(String rule, String layout, String zones, String expected, int expectedFailovers) {
        Map<NodeId, Location> locations = new HashMap<>();
        List<List<NodeId>> shards = new ArrayList<>();
        for (String machines : layout.split(" ", -1)) {
            shards.add(new ArrayList<>());
            machines.chars().forEach(machine -> {
                NodeId node = new NodeId("%040x".formatted(locations.size()));
                String zone = String.valueOf(zones.charAt(machine - 'a')).replace("-", "");
                locations.put(node, new Location(zone, Character.toString(machine)));
                shards.getLast().add(node);
            });
        }
        int failovers = 0;
        for (List<Move> chain = next(shards, locations); !chain.isEmpty() && failovers < FAILOVERS_MAX; chain = next(shards, locations)) {
            chain.forEach(move -> shards.stream().filter(shard -> shard.contains(move.replica())).forEach(Collections::reverse));
            failovers += chain.size();
        }
        assertThat(shards.stream().map(shard -> locations.get(shard.getFirst()).host()).collect(Collectors.joining())).as(rule)
                .isEqualTo(expected);
        assertThat(failovers).isEqualTo(expectedFailovers);
    }

    private static List<Move> next(List<List<NodeId>> shards, Map<NodeId, Location> locations) {
        return new SpreadPlan(shards.stream().map(List::getFirst).toList(), locations)
                .next(shards.stream().map(shard -> new Move(shard.getFirst(), shard.getLast())).toList());
    }
}
