package io.granary.node.formation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotSet;
import io.granary.slots.tier.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How nodes with the same list of seeds form a cluster, in whatever order they start and stop. */
class FormationPlanTest {

    private static final String FORMED = """
            0 primary 0-5460, of 6
            1 primary 5461-10921, of 6
            2 primary 10922-16383, of 6
            3 replica of 0, of 6
            4 replica of 1, of 6
            5 replica of 2, of 6""";

    private final SplittableRandom random = new SplittableRandom(1);
    private final FormationWorld world = new FormationWorld(3, 1, random);

    /** In each round, every node asks the seeds and then takes its next step. */
    private void rounds(int count) {
        for (int round = 0; round < count; round++) {
            for (int place = 0; place < world.size(); place++) {
                world.survey(place, 0);
                world.step(place);
            }
        }
    }

    private void startAllBut(int... missing) {
        IntStream.range(0, world.size()).filter(i -> IntStream.of(missing).noneMatch(m -> m == i)).forEach(world::start);
    }

    @Test
    void sixBlankNodesBecomeThreePrimariesAndTheirReplicas() {
        startAllBut();
        rounds(5);
        assertThat(world.describe()).isEqualTo(FORMED);
    }

    /** Two nodes run in each of three zones, in any order. */
    @Test
    @Tag("system")
    void eachPrimaryHasItsReplicaInAnotherZone() {
        List<String> zones = new ArrayList<>(List.of("a", "a", "b", "b", "c", "c"));
        for (long seed = 0; seed < 100; seed++) {
            Collections.shuffle(zones, new Random(seed));
            FormationWorld zoned = new FormationWorld(3, 1, new SplittableRandom(seed));
            for (int i = 0; i < zoned.size(); i++) {
                zoned.place(i, zones.get(i));
                zoned.start(i);
            }
            for (int i = 0; i < 5 * zoned.size(); i++) {
                zoned.survey(i % zoned.size(), 0);
                zoned.step(i % zoned.size());
            }
            assertThat(zoned.inOneZone()).as("seed %d, zones %s: %s", seed, zones, zoned.describe()).isEmpty();
            assertThat(zoned.describe()).containsPattern("(?s)(replica.*){3}");
        }
    }

    /** Two nodes run on each of three machines of one zone, in any order. At first, the replicas often miss the answer of a seed. */
    @Test
    @Tag("system")
    void eachPrimaryHasItsReplicaOnAnotherMachine() {
        List<String> machines = new ArrayList<>(List.of("a", "a", "b", "b", "c", "c"));
        for (long seed = 0; seed < 30; seed++) {
            Collections.shuffle(machines, new Random(seed));
            FormationWorld pods = new FormationWorld(3, 1, new SplittableRandom(seed));
            for (int i = 0; i < pods.size(); i++) {
                pods.place(i, "eu-1");
                pods.placeOn(i, machines.get(i));
                pods.start(i);
            }
            for (int i = 0; i < 12 * pods.size(); i++) {
                int place = i % pods.size();
                pods.survey(place, place >= 3 && i < 6 * pods.size() ? 50 : 0);
                pods.step(place);
            }
            for (int replica = 3; replica < 6; replica++) {
                String ofPrimary = pods.machine(pods.at(replica).primary);
                assertThat(ofPrimary).as("seed %d, machines %s: %s", seed, machines, pods.describe()).isNotEqualTo(machines.get(replica));
            }
        }
    }

    @Test
    void aNodeThatLostItsVolumeFollowsAPrimaryInAnotherZone() {
        String[] zones = {"a", "b", "c", "b", "c", "a"};
        IntStream.range(0, zones.length).forEach(i -> world.place(i, zones[i]));
        startAllBut();
        rounds(5);
        // two shards lack a replica; the list of seeds names the first for this node, which its zone has already
        world.stop(4);
        world.stop(5);
        world.wipe(5);
        world.place(5, "b");
        world.start(5);
        rounds(5);
        assertThat(world.describe()).contains("5 replica of 2");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 5})
    void nothingIsFoundedWhileOneIsMissingAndAllIsWhenItComes(int late) {
        startAllBut(late);
        rounds(5);
        assertThat(world.clusters()).isEmpty();
        assertThat(world.describe()).doesNotContain("primary", "replica");
        world.start(late);
        rounds(5);
        assertThat(world.describe()).isEqualTo(FORMED);
    }

    @Test
    void whoWaitsSaysForWhom() {
        startAllBut(4);
        world.survey(0, 0);
        assertThat(world.step(0)).isEqualTo(new Step.Wait("n4:6379 is missing (down)"));
        world.survey(1, 0);
        assertThat(world.step(1)).isEqualTo(new Step.Wait("the first seed, n0:6379, has not founded the cluster yet"));
    }

    @Test
    void aNodeOfAnOlderClusterIsJoinedAndNothingIsFoundedBesideIt() {
        startAllBut();
        world.at(4).slots = SlotSet.range(100, 200);
        rounds(5);
        assertThat(world.describe()).contains("4 primary 100-200, of 6").doesNotContain("0 primary");
    }

    @Test
    void aPrimaryThatLostItsVolumeComesBackAsTheReplicaOfItsSuccessor() {
        startAllBut();
        rounds(5);
        world.wipe(1);
        world.failOver(4);
        world.start(1);
        rounds(3);
        assertThat(world.describe()).contains("1 replica of 4", "4 primary 5461-10921");
    }

    @Test
    void aPrimaryThatLostItsVolumeBeforeItIsReplacedTakesNothing() {
        startAllBut();
        rounds(5);
        world.wipe(1);
        world.start(1);
        rounds(3);
        assertThat(world.describe()).contains("1 empty, of 7", "4 replica of gone");
        world.failOver(4);
        rounds(3);
        assertThat(world.describe()).contains("1 replica of 4", "4 primary 5461-10921");
    }

    @Test
    void theFounderThatLostItsVolumeJoinsWhatItHasFounded() {
        startAllBut();
        rounds(5);
        world.wipe(0);
        world.failOver(3);
        world.start(0);
        rounds(3);
        assertThat(world.describe()).contains("0 replica of 3", "3 primary 0-5460");
        assertThat(world.clusters()).hasSize(1);
    }

    @Test
    void aNodeThatWasStoppedOnItsWayInGoesOn() {
        startAllBut();
        world.survey(0, 0);
        assertThat(world.step(0)).isEqualTo(new Step.TakeSlots(0, 5460, 1, null));
        world.stopOnceSlotsAreTaken(1);
        rounds(5);
        assertThat(world.describe()).contains("1 (down) primary 5461-10921, of 1", "3 replica of 0");
        world.start(1);
        rounds(3);
        assertThat(world.describe()).isEqualTo(FORMED);
    }

    /** Nodes stop and start at any moment, and keep their volumes. They see the other seeds late, or not at all. */
    @Test
    @Tag("seeded")
    @Tag("system")
    void whateverTheOrderOneClusterIsFormed() {
        for (long seed : Seeds.of(30, 1000)) {
            FormationWorld trial = trial(seed, 0);
            for (int i = 0; i < trial.size(); i++) {
                trial.start(i);
            }
            for (int round = 0; round < 8; round++) {
                for (int i = 0; i < trial.size(); i++) {
                    trial.survey(i, 0);
                    trial.step(i);
                }
            }
            assertThat(trial.clusters()).as("seed %d: %s", seed, trial.describe()).hasSize(1);
            assertThat(trial.describe()).as("seed %d", seed).doesNotContain("empty", "(down)");
            assertThat(IntStream.range(0, trial.size()).map(i -> trial.at(i).slots.size()).sum()).as("seed %d", seed)
                    .isEqualTo(16384);
        }
    }

    /** As before, but nodes may also lose their volumes. */
    @Test
    @Tag("seeded")
    @Tag("system")
    void whateverIsLostNothingIsStolenAndThereAreNeverTwoClusters() {
        for (long seed : Seeds.of(30, 1000)) {
            assertThat(trial(seed, 4).clusters().size()).as("seed %d", seed).isLessThanOrEqualTo(1);
        }
    }

    private static FormationWorld trial(long seed, int wipePercent) {
        SplittableRandom random = new SplittableRandom(seed);
        int primaries = 1 + random.nextInt(4);
        FormationWorld trial = new FormationWorld(primaries, primaries == 1 ? 1 : random.nextInt(3), random);
        try {
            for (int i = 0; i < 300; i++) {
                int place = random.nextInt(trial.size());
                int dice = random.nextInt(100);
                if (dice < wipePercent) {
                    trial.wipe(place);
                } else if (dice < 25) {
                    trial.start(place);
                } else if (dice < 28) {
                    trial.stop(place);
                } else if (dice < 34) {
                    trial.failOver(place);
                } else if (dice < 65) {
                    trial.survey(place, 10);
                } else {
                    trial.step(place);
                }
                assertThat(trial.clusters().size()).as("step %d", i).isLessThanOrEqualTo(1);
            }
        } catch (AssertionError failure) {
            throw new AssertionError("seed " + seed + "\n" + trial.describe(), failure);
        }
        return trial;
    }
}
