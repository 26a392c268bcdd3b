package io.granary.tools.shape;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.formation.Location;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.tier.Seeds;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Placement;
import io.granary.tools.cluster.ReplicaExchange;
import io.granary.tools.cluster.Reports;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** No command undoes the placement of another. The advice of {@code status} follows the plan of {@code rebalance --zones}. */
@Tag("seeded")
class PlacementAgreementTest {

    private static final int PORT_OF_NODE_0 = 7000;

    @Test
    void noCommandChangesThePlacementOfCreate() {
        forRandomClusters(1, (shape, random) -> {
            Layout created = created(shape, random);

            assertThat(reshape(created, shape)).isEmpty();
            assertThat(rebalance(created)).isEmpty();
        });
    }

    /** With one replica per shard, the commands differ on purpose: see {@link #onlyRebalanceMovesTheOnlyReplicaOfAShard}. */
    @Test
    void rebalanceKeepsThePlacementOfReshape() {
        forRandomClusters(2, (shape, random) -> {
            Layout start = arbitrary(shape, random.nextInt(1, shape.shards() + 2), random);

            assertThat(rebalance(start.after(reshape(start, shape)))).isEmpty();
        });
    }

    /** Unlike rebalance, reshape may confine a shard to one zone, if that spreads another shard over more machines. */
    @Test
    void reshapeKeepsThePlacementOfRebalance() {
        forRandomClusters(1, (shape, random) -> {
            Layout start = arbitrary(shape, shape.shards(), random);
            Layout rebalanced = start.after(rebalance(start));
            List<Step> steps = reshape(rebalanced, shape);

            assertThat(rebalance(rebalanced)).isEmpty();
            if (!steps.isEmpty()) {
                Layout exchanged = rebalanced.after(steps.subList(0, 2));
                assertThat(rebalanced.owners()).as("a shard that loses its second zone by %s", steps)
                        .anyMatch(owner -> rebalanced.spans(owner.id(), Location::zone) && !exchanged.spans(owner.id(), Location::zone));
            }
        });
    }

    @Test
    void onlyRebalanceMovesTheOnlyReplicaOfAShard() {
        Layout layout = dealt(Stream.of("a", "b", "a", "c").map(machine -> new Location("", machine)).toList(), 2);

        assertThat(reshape(layout, new Shape(2, 1, false))).isEmpty();
        assertThat(layout.after(rebalance(layout)).allShardsSpan(Location::host)).isTrue();
    }

    private static void forRandomClusters(int replicasMin, BiConsumer<Shape, Random> check) {
        for (long seed : Seeds.of(200, 5000)) {
            Random random = new Random(new SplittableRandom(seed).nextLong());
            try {
                check.accept(new Shape(random.nextInt(2, 5), random.nextInt(replicasMin, 4), false), random);
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("seed " + seed, failure);
            }
        }
    }

    private static List<Location> locations(Shape shape, Random random) {
        int zones = random.nextInt(1, 4);
        return random.ints(shape.dataNodes(), 0, random.nextInt(2, 7))
                .mapToObj(machine -> new Location("zone-" + machine % zones, "machine-" + machine)).toList();
    }

    private static Layout created(Shape shape, Random random) {
        Map<Address, Location> nodes = new LinkedHashMap<>();
        locations(shape, random).forEach(location -> nodes.put(Address.local(PORT_OF_NODE_0 + nodes.size()), location));
        Placement placement = Placement.of(List.copyOf(nodes.keySet()), nodes, shape.replicas());
        return new Layout(nodes.entrySet().stream().map(node -> new Member(id(node.getKey()), node.getValue(), Member.Kind.ORDINARY,
                true, true, id(placement.primaries().getOrDefault(node.getKey(), node.getKey())),
                SlotSet.of(Stream.ofNullable(placement.slots().get(node.getKey())).toList()))).toList(), List.of(), false);
    }

    private static Layout arbitrary(Shape shape, int shards, Random random) {
        return dealt(locations(shape, random), shards);
    }

    /** The nodes join the shards in turn, wherever they run. */
    private static Layout dealt(List<Location> locations, int shards) {
        List<Member> members = new ArrayList<>();
        for (int node = 0; node < locations.size(); node++) {
            SlotSet slots = node < shards ? SlotSet.range(node * Slot.COUNT / shards, (node + 1) * Slot.COUNT / shards - 1) : SlotSet.EMPTY;
            members.add(new Member("" + node, locations.get(node), Member.Kind.ORDINARY, true, true, "" + node % shards, slots));
        }
        return new Layout(members, List.of(), false);
    }

    private static String id(Address node) {
        return Integer.toString(node.port() - PORT_OF_NODE_0);
    }

    private static List<Step> reshape(Layout layout, Shape shape) {
        return Planner.plan(layout, shape, false);
    }

    private static List<Step> rebalance(Layout layout) {
        Reports reports = new Reports();
        for (Member node : layout.members()) {
            String host = "node-" + node.id();
            reports.zone(host, node.location().zone()).machine(node.location().host(), host);
            if (node.isPrimary()) {
                reports.primary(Integer.parseInt(node.id()), host, 1, "");
            } else {
                reports.replica(Integer.parseInt(node.id()), host, Integer.parseInt(node.shard()));
            }
        }
        return ReplicaExchange.plan(reports.survey()).stream().flatMap(exchange -> Stream.of(exchange.first(), exchange.second()))
                .<Step>map(move -> new Step.Replicate(id(move.replica().address()), id(move.primary().address()))).toList();
    }
}
