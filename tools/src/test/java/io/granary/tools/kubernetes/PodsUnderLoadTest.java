package io.granary.tools.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What the manual promises for pods holds while clients write. */
@Timeout(300)
@EnabledOnOs(OS.LINUX)
class PodsUnderLoadTest {

    private static final Path REPOSITORY = Path.of("").toAbsolutePath().getParent();

    @TempDir
    private Path folder;

    private static Manifests manifests() throws IOException, InterruptedException {
        return Manifests.built(REPOSITORY.resolve("deploy/kubernetes"));
    }

    @Test
    @Tag("system")
    void noWriteIsLostWhenPodsAreDeleted() throws IOException, InterruptedException {
        try (PodsUnderLoad pods = new PodsUnderLoad(folder, REPOSITORY, manifests())) {
            pods.take("a primary is deleted", kubernetes -> kubernetes.delete(0));
            pods.take("a primary and its volume are deleted", kubernetes -> kubernetes.deleteWithVolume(1));
            pods.verify();
        }
    }

    /** Nine pods in three zones, as the manual describes them. */
    @Test
    @Tag("soak")
    @Timeout(7200)
    @Tag("seeded")
    void noWriteIsLostInManySteps() throws IOException, InterruptedException {
        Manifests manifests = manifests();
        String last = "granary-5.granary-nodes:6379";
        manifests.configure(last, last + " granary-6.granary-nodes:6379 granary-7.granary-nodes:6379 granary-8.granary-nodes:6379");
        manifests.configure("cluster-init-replicas 1", "cluster-init-replicas 2\ncluster-write-quorum zones");
        manifests.all(StatefulSet.class).getFirst().getSpec().setReplicas(9);
        takeSteps(manifests, true);
    }

    @Test
    @Tag("soak")
    @Timeout(7200)
    @Tag("seeded")
    void noWriteIsLostInManyStepsOfSixPods() throws IOException, InterruptedException {
        takeSteps(manifests(), false);
    }

    /**
     * Takes random steps. {@code -Dgranary.seed} repeats them, and {@code -Dgranary.rounds} is their number. Clients may wait for long
     * only while all pods or a zone are down.
     */
    private void takeSteps(Manifests manifests, boolean losesZones) throws IOException, InterruptedException {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        double longestMs = 0;
        try (PodsUnderLoad pods = new PodsUnderLoad(folder, REPOSITORY, manifests)) {
            for (int round = 0; round < Integer.getInteger("granary.rounds", 100); round++) {
                int pod = random.nextInt(pods.kubernetes().size());
                switch (random.nextInt(losesZones ? 10 : 8)) {
                    case 0 -> longestMs = Math.max(longestMs, pods.take("an update", SimulatedKubernetes::update));
                    case 1 -> pods.take("all pods are deleted", SimulatedKubernetes::deleteAll);
                    case 2, 3 -> longestMs = Math.max(longestMs,
                            pods.take("pod " + pod + " and its volume are deleted", kubernetes -> kubernetes.deleteWithVolume(pod)));
                    case 8, 9 -> loseZone(pods, PodsUnderLoad.ZONES.get(random.nextInt(PodsUnderLoad.ZONES.size())), random.nextBoolean());
                    default -> longestMs = Math.max(longestMs, pods.take("pod " + pod + " is deleted", kubernetes -> kubernetes.delete(pod)));
                }
                pods.verify();
            }
        }
        System.out.printf("longest wait in planned changes: %.0f ms%n", longestMs);
    }

    /** The other zones go on, and do not need the disks of the lost zone, if they have most primaries. */
    private static void loseZone(PodsUnderLoad pods, String zone, boolean withVolumes) throws IOException, InterruptedException {
        boolean goesOn = pods.kubernetes().hasMostPrimariesOutside(zone);
        String name = "zone " + zone + (goesOn ? withVolumes ? " and its volumes are lost" : " is lost" : " with most primaries is lost");
        pods.take(name, kubernetes -> kubernetes.loseZone(zone, goesOn && withVolumes, () -> {
            if (goesOn) {
                pods.awaitMore();
            }
        }));
    }

    @Test
    @Tag("soak")
    void theClusterGrowsAndShrinksAsTheManualSays() throws IOException, InterruptedException {
        String first = "granary-0.granary-nodes:6379";
        try (PodsUnderLoad pods = new PodsUnderLoad(folder, REPOSITORY, manifests())) {
            pods.take("two pods become a shard", kubernetes -> {
                kubernetes.scale(8);
                kubernetes.run(List.of("granary", "add-node", "granary-7.granary-nodes:6379", first,
                        "--primary-id", "granary-6.granary-nodes:6379"));
                kubernetes.run(List.of("granary", "rebalance", first, "--use-empty-primaries"));
            });
            assertThat(pods.kubernetes().run(List.of("granary", "check", first))).contains("4 primaries, 4 replicas");
            pods.take("the shard leaves", kubernetes -> {
                assertThat(kubernetes.runJob(REPOSITORY.resolve("deploy/kubernetes/shrink.yaml"))).contains("3 primaries, 3 replicas");
                kubernetes.scale(6);
            });
            // as Kubernetes repeats a Job whose pod was lost
            pods.kubernetes().runJob(REPOSITORY.resolve("deploy/kubernetes/shrink.yaml"));
            pods.verify();
        }
    }
}
