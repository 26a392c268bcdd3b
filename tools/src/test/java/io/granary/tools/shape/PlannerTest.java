package io.granary.tools.shape;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.formation.Location;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.tier.Seeds;
import io.granary.tools.plan.Holder;
import io.granary.tools.plan.Move;
import io.granary.tools.plan.Plan;
import io.granary.tools.plan.Rebalance;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("seeded")
class PlannerTest {

    /** Each word is a shard, its primary first. Each letter is a node's machine, in upper case if the node leaves. */
    private static Layout layout(String shards, String newNodes) {
        List<Member> members = new ArrayList<>();
        String[] words = shards.split(" ", -1);
        for (int shard = 0; shard < words.length; shard++) {
            int primary = members.size();
            SlotSet slots = SlotSet.range(shard * Slot.COUNT / words.length, (shard + 1) * Slot.COUNT / words.length - 1);
            words[shard].chars().forEach(machine ->
                    members.add(member(members.size(), machine, true, primary, members.size() == primary ? slots : SlotSet.EMPTY)));
        }
        newNodes.chars().forEach(machine -> members.add(member(members.size(), machine, false, members.size(), SlotSet.EMPTY)));
        return new Layout(members, List.of(), true);
    }

    private static Member member(int number, int machine, boolean joined, int primary, SlotSet slots) {
        return new Member("n" + number, new Location("", Character.toString(Character.toLowerCase(machine))), Member.Kind.ORDINARY,
                Character.isLowerCase(machine), joined, "n" + primary, slots);
    }

    @ParameterizedTest
    @CsvSource({
        "ab bc ca, '', 3, 1, ''",
        "ab bc ca, ab, 4, 1, add add replicate move-slots",
        "ab bc ca, dd, 4, 1, add add replicate replicate replicate move-slots",
        "ab bc ca AB, '', 3, 1, move-slots remove remove",
        "Ab bc ca Ba, '', 3, 1, failover move-slots replicate remove remove",
        "AB bc ca, ab, 3, 1, add add replicate replicate failover remove remove",
        "a b c, bac, 3, 1, add add add replicate replicate replicate",
        "ab bc CA, '', 2, 1, set-voters move-slots remove remove",
        "abcd, '', 2, 1, set-voters detach replicate move-slots"})
    void usualChangesTakeFewStepsAndSpreadEachShard(String shards, String newNodes, int count, int replicas, String actions) {
        Layout layout = layout(shards, newNodes);
        List<Step> plan = Planner.plan(layout, new Shape(count, replicas, false), false);
        assertThat(plan.stream().map(Step::action).collect(Collectors.joining(" "))).isEqualTo(actions);
        assertThat(layout.after(plan).allShardsSpan(Location::host)).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "ab bc ca, '', 3, 1, false", "ab bc ca, abc, 3, 2, false", "Abc bcA caB, '', 3, 1, false",
        "ab bc ca, ab, 4, 1, true", "ab bc CA, '', 2, 1, true"})
    void weightsCanStayUnlessTheNumberOfShardsChanges(String shards, String newNodes, int count, int replicas, boolean moves) {
        Layout even = layout(shards, newNodes);
        Layout weighted = even.after(new Step.MoveSlots(Rebalance.bySlots(even.owners().stream()
                .map(owner -> new Holder(owner.id(), owner.slots(), owner.id().equals("n0") ? 3 : 1)).toList(), 0)));
        Shape shape = new Shape(count, replicas, false);
        assertThat(Planner.plan(weighted, shape, false)).anyMatch(Step.MoveSlots.class::isInstance);
        assertThat(Planner.plan(weighted, shape.keepingSlots(), false).stream().anyMatch(Step.MoveSlots.class::isInstance))
                .isEqualTo(moves);
    }

    @Test
    @Tag("system")
    void anyLayoutReachesAnyShapeSafelyDespiteFailovers() {
        for (long seed : Seeds.of(500, 20_000)) {
            Random random = new Random(new SplittableRandom(seed).nextLong());
            Shape shape = new Shape(random.nextInt(1, 6), random.nextInt(3), true);
            try {
                play(randomLayout(shape, random), shape, random);
            } catch (AssertionError | RuntimeException failure) {
                throw new AssertionError("seed " + seed, failure);
            }
        }
    }

    private static Layout randomLayout(Shape shape, Random random) {
        int machines = random.nextInt(1, 6);
        int missing = shape.dataNodes();
        StringBuilder shards = new StringBuilder();
        for (int shard = random.nextInt(1, 6); shard > 0; shard--) {
            for (int node = random.nextInt(1, 5); node > 0; node--) {
                boolean stays = missing > 0 && random.nextInt(4) > 0;
                missing -= stays ? 1 : 0;
                shards.appendCodePoint((stays ? 'a' : 'A') + random.nextInt(machines));
            }
            shards.append(' ');
        }
        Layout layout = layout(shards.toString().strip(),
                random.ints(missing, 'a', 'a' + machines).mapToObj(Character::toString).collect(Collectors.joining()));
        return layout.after(new Step.SetVoters(
                layout.members().stream().filter(Member::joined).limit(random.nextInt(6)).map(Member::id).toList()));
    }

    private static void play(Layout start, Shape shape, Random random) {
        Layout layout = start;
        int steps = 0;
        boolean voters = random.nextBoolean();
        for (List<Step> plan = Planner.plan(layout, shape, voters); !plan.isEmpty(); plan = Planner.plan(layout, shape, voters)) {
            Step step = plan.getFirst();
            assertThat(++steps).isLessThan(Planner.stepsMax(start));
            assertThat(isSafe(step, layout, shape)).as("%s in %s", step, layout).isTrue();
            layout = disturbed(layout, step, random);
        }
        assertThat(layout.members()).hasSize(shape.dataNodes()).allMatch(Member::stays);
        assertThat(layout.owners()).hasSize(shape.shards());
        for (Member owner : layout.owners()) {
            assertThat(layout.shard(owner.id())).hasSize(shape.nodesPerShard());
            assertThat(owner.slots().size() * shape.shards() / (double) Slot.COUNT).isBetween(0.97, 1.03);
        }
        if ((voters || shape.replicas() > 0) && shape.dataNodes() >= 3) {
            assertThat(voters || !layout.voters().isEmpty() ? layout.voters().size() : shape.shards()).isGreaterThanOrEqualTo(3);
        }
    }

    private static boolean isSafe(Step step, Layout layout, Shape shape) {
        return switch (step) {
            case Step.Add(String node) -> !layout.member(node).joined();
            case Step.SetVoters(List<String> voters) -> voters.stream().map(layout::member).allMatch(node -> node.joined() && node.stays());
            case Step.Detach(String node) -> !layout.member(node).isPrimary() && mayDropData(node, layout, shape);
            case Step.Replicate(String node, String primary) -> layout.member(primary).isPrimary() && mayDropData(node, layout, shape);
            case Step.Promote(String node) -> !layout.member(node).isPrimary() && layout.member(layout.member(node).shard()).ownsSlots();
            case Step.MoveSlots(Plan plan) -> plan.targets().stream()
                    .allMatch(target -> layout.member(target).ownsSlots() || layout.shard(target).size() >= shape.nodesPerShard());
            case Step.Remove(String node) -> !layout.voters().contains(node) && mayDropData(node, layout, shape);
        };
    }

    private static boolean mayDropData(String id, Layout layout, Shape shape) {
        Member node = layout.member(id);
        if (node.isPrimary()) {
            return !node.ownsSlots() && layout.shard(id).size() == 1;
        }
        return !layout.member(node.shard()).ownsSlots() || layout.shard(node.shard()).size() > Math.min(2, shape.nodesPerShard());
    }

    /** A migration may stop half way, an emptied shard may replicate the new owner, and any replica may take over. */
    private static Layout disturbed(Layout before, Step step, Random random) {
        Layout layout = before.after(step);
        if (step instanceof Step.MoveSlots(Plan plan) && random.nextBoolean()) {
            Move move = plan.moves().getFirst();
            layout = before.after(new Step.MoveSlots(new Plan(List.of(move))));
            for (Member node : layout.member(move.source()).ownsSlots() ? List.<Member>of() : layout.shard(move.source())) {
                layout = layout.after(new Step.Replicate(node.id(), move.target()));
            }
        }
        Member node = layout.members().get(random.nextInt(layout.members().size()));
        return random.nextInt(4) == 0 && layout.member(node.shard()).ownsSlots() ? layout.after(new Step.Promote(node.id())) : layout;
    }
}
