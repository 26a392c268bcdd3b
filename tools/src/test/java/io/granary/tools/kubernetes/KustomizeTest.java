package io.granary.tools.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.tls.TestCertificates;
import io.granary.tools.cluster.InfoText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** The rendered manifests keep their guarantees while clients write. A failed test keeps its directory, with all logs. */
@Tag("soak")
@Timeout(600)
@EnabledOnOs(OS.LINUX)
class KustomizeTest {

    private static final String FIRST = "granary-0.granary-nodes:6379";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;
    private Kubernetes kubernetes;

    @BeforeEach
    void prepare() throws IOException {
        kubernetes = new Kubernetes(folder);
    }

    @AfterEach
    void stop() {
        kubernetes.close();
    }

    private PodsUnderLoad applyUnderLoad() throws IOException {
        kubernetes.apply();
        kubernetes.rollout();
        return new PodsUnderLoad(kubernetes, "granary");
    }

    @Test
    void anUpdateLeavesTheLastCopyAndEachMachineMayDie() throws IOException {
        kubernetes.start(false);
        // with the built-in rolling update
        kubernetes.edit("statefulset.yaml", "  updateStrategy:", "  # updateStrategy:");
        try (PodsUnderLoad pods = applyUnderLoad()) {
            assertSpread();
            String machine = kubernetes.kubelet().pod("granary-0").machine();
            pods.take("an update begins while a pod cannot start", () -> {
                kubernetes.kubectl("cordon", machine);
                kubernetes.kubectl("delete", "pod", "granary-0");
                List<SimulatedPod> others = kubernetes.kubelet().pods();
                kubernetes.edit("statefulset.yaml", "  # updateStrategy:", "  updateStrategy:");
                kubernetes.edit("granary.conf", "maxmemory auto", "maxmemory 100mb");
                kubernetes.apply();
                try (RunningProgram rollout = kubernetes.startRollout()) {
                    await().untilAsserted(() -> assertThat(kubernetes.kubelet().lastJobOutput())
                            .contains("these pods are ready:\n  granary-0: Unschedulable"));
                    assertThat(kubernetes.kubelet().pods()).hasSize(5).hasSameElementsAs(others);
                    kubernetes.kubectl("uncordon", machine);
                    rollout.finish(kubernetes::check);
                }
                assertThat(kubernetes.kubelet().pods()).hasSize(6).doesNotContainAnyElementsOf(others);
            });
            assertSpread();
            pods.take("a pod and its volume are deleted", () -> kubernetes.deleteWithVolume(1));
            assertSpread();
            pods.verify();
            pods.take("a machine dies", () -> kubernetes.kubelet().loseMachine(machine, false, () -> awaitPrimariesOutside(machine, pods)));
            kubernetes.rollout();
            assertSpread();
        }
    }

    /** The manifests do not mention the promise. */
    @Test
    @Tag("release")
    void theClusterHasThePromiseAndARolloutKeepsIt() throws IOException {
        kubernetes.start(false);
        try (PodsUnderLoad pods = applyUnderLoad()) {
            pods.take("an update", kubernetes::update);
            pods.verify();
            assertThat(kubernetes.exec("granary", "promise", FIRST)).contains("linearizable; each write is on two machines");
        }
    }

    @Test
    void theClaimsGrowAsTheManualSaysWithoutARestart() throws IOException {
        kubernetes.start(false);
        kubernetes.edit("statefulset.yaml", "storage: 2Gi", "storage: 1Gi");
        kubernetes.apply();
        kubernetes.rollout();
        List<SimulatedPod> pods = kubernetes.kubelet().pods();

        kubernetes.edit("statefulset.yaml", "storage: 1Gi", "storage: 2Gi");
        for (String claim : kubernetes.kubectl("get", "pvc", "-l", "app.kubernetes.io/name=granary", "-o", "name").lines().toList()) {
            kubernetes.kubectl("patch", claim, "-p", "{\"spec\": {\"resources\": {\"requests\": {\"storage\": \"2Gi\"}}}}");
        }
        kubernetes.kubectl("delete", "statefulset", "granary", "--cascade=orphan");
        kubernetes.apply();
        kubernetes.rollout();

        assertThat(kubernetes.kubelet().pods()).hasSameElementsAs(pods);
        assertThat(kubernetes.kubectl("get", "pvc", "--no-headers", "--output=custom-columns=:spec.resources.requests.storage").lines())
                .hasSize(6).containsOnly("2Gi");
    }

    /** No machine has two copies of a shard, or two primaries. */
    private void assertSpread() {
        await().untilAsserted(() -> {
            Map<String, List<String>> machinesOfShards = new HashMap<>();
            List<String> machinesOfPrimaries = new ArrayList<>();
            for (SimulatedPod pod : kubernetes.kubelet().pods()) {
                InfoText replication = pod.info("replication");
                machinesOfShards.computeIfAbsent(replication.text("master_replid"), _ -> new ArrayList<>()).add(pod.machine());
                if (replication.text("role").equals("master")) {
                    machinesOfPrimaries.add(pod.machine());
                }
            }
            assertThat(machinesOfShards.values()).hasSize(3).allSatisfy(machines -> assertThat(machines).doesNotHaveDuplicates());
            assertThat(machinesOfPrimaries).hasSameSizeAs(Kubernetes.MACHINES).doesNotHaveDuplicates();
        });
    }

    private void awaitPrimariesOutside(String machine, PodsUnderLoad pods) throws IOException {
        await().until(() -> {
            int primaries = 0;
            for (SimulatedPod pod : kubernetes.kubelet().pods()) {
                primaries += !pod.machine().equals(machine) && pod.isPrimary() ? 1 : 0;
            }
            return primaries == 3;
        });
        pods.awaitMore();
    }

    @Test
    void theClusterGrowsAndShrinksAsTheManualSays() throws IOException {
        kubernetes.start(false);
        try (PodsUnderLoad pods = applyUnderLoad()) {
            pods.take("two pods become a shard", () -> {
                kubernetes.edit("statefulset.yaml", "replicas: 6", "replicas: 8");
                kubernetes.apply();
                kubernetes.rollout();
                kubernetes.exec("sh", "-c", "granary reshape $(seq -f granary-%g.granary-nodes:6379 0 7) --shards 4 --replicas 1 --yes");
            });
            assertThat(kubernetes.exec("granary", "check", FIRST)).contains("4 primaries, 4 replicas").doesNotContain("own host");
            kubernetes.edit("statefulset.yaml", "replicas: 8", "replicas: 6");
            KubernetesTest.assertGuarded(kubernetes::apply);
            KubernetesTest.assertGuarded(() -> kubernetes.kubectl("scale", "statefulset", "granary", "--replicas=6"));
            pods.take("the shard leaves", () -> {
                runShrinkJob();
                kubernetes.apply();
                kubernetes.rollout();
            });
            assertThat(kubernetes.kubelet().pods()).hasSize(6);
            // as Kubernetes repeats a Job whose pod was lost
            runShrinkJob();
            assertThat(kubernetes.exec("granary", "check", FIRST)).contains("3 primaries, 3 replicas");
            pods.verify();
        }
    }

    private void runShrinkJob() throws IOException {
        kubernetes.kubectl("apply", "-f", kubernetes.manifest("shrink.yaml"));
        kubernetes.kubectl("wait", "--for=condition=complete", "job/granary-shrink", "--timeout=1h");
        kubernetes.kubectl("delete", "-f", kubernetes.manifest("shrink.yaml"));
    }

    @Test
    void encryptedPodsFormAClusterAndReturnToIt() throws IOException {
        kubernetes.start(false);
        TestCertificates certificates = TestCertificates.in(folder);
        kubernetes.kubectl("create", "secret", "generic", "granary-tls", "--from-file=ca.crt=" + certificates.file("ca.crt"),
                "--from-file=tls.crt=" + certificates.file("node.crt"), "--from-file=tls.key=" + certificates.file("node.key"));
        kubernetes.edit("granary.conf", "# include /etc/granary/tls.conf", "include /etc/granary/tls.conf");
        kubernetes.apply();
        kubernetes.rollout();
        kubernetes.delete(0);
        assertThat(kubernetes.exec("granary", "check", "granary-3.granary-nodes:6379", "--tls", "--cacert", "/etc/granary-tls/ca.crt"))
                .contains("3 primaries, 3 replicas, 16,384 of 16,384 slots covered");
    }

    @Test
    @Timeout(900)
    void noWriteIsLostInOneStepOfEachKind() throws IOException {
        prepareZones();
        try (PodsUnderLoad pods = applyUnderLoad()) {
            pods.take("an update", kubernetes::update);
            pods.take("all pods are deleted", kubernetes::deleteAll);
            pods.take("a pod and its volume are deleted", () -> kubernetes.deleteWithVolume(0));
            pods.take("a pod is deleted", () -> kubernetes.delete(1));
            pods.verify();
            loseZone(pods, Kubernetes.MACHINES.getFirst(), true);
            pods.verify();
        }
    }

    @Test
    @Timeout(7200)
    @Tag("seeded")
    @Tag("scale")
    void noWriteIsLostInManySteps() throws IOException {
        prepareZones();
        takeSteps(true);
    }

    /** Nine pods in three zones, as the manual describes them. */
    private void prepareZones() throws IOException {
        kubernetes.start(true);
        String last = "granary-5.granary-nodes:6379";
        kubernetes.edit("granary.conf", last,
                last + " granary-6.granary-nodes:6379 granary-7.granary-nodes:6379 granary-8.granary-nodes:6379");
        kubernetes.edit("granary.conf", "cluster-init-replicas 1", "cluster-init-replicas 2");
        kubernetes.edit("statefulset.yaml", "GRANARY_PROMISE, value: \"\"", "GRANARY_PROMISE, value: zones");
        kubernetes.edit("statefulset.yaml", "replicas: 6", "replicas: 9");
    }

    @Test
    @Timeout(7200)
    @Tag("seeded")
    @Tag("scale")
    void noWriteIsLostInManyStepsOfSixPods() throws IOException {
        kubernetes.start(false);
        takeSteps(false);
    }

    /** Takes random steps. {@code -Dgranary.seed} repeats them, and {@code -Dgranary.rounds} is their number. */
    private void takeSteps(boolean losesZones) throws IOException {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        try (PodsUnderLoad pods = applyUnderLoad()) {
            for (int round = 0; round < Integer.getInteger("granary.rounds", 40); round++) {
                int pod = random.nextInt(kubernetes.kubelet().pods().size());
                switch (random.nextInt(losesZones ? 10 : 8)) {
                    case 0 -> pods.take("an update", kubernetes::update);
                    case 1 -> pods.take("all pods are deleted", kubernetes::deleteAll);
                    case 2, 3 -> pods.take("pod " + pod + " and its volume are deleted", () -> kubernetes.deleteWithVolume(pod));
                    case 8, 9 -> loseZone(pods, Kubernetes.MACHINES.get(pod % Kubernetes.MACHINES.size()), random.nextBoolean());
                    default -> pods.take("pod " + pod + " is deleted", () -> kubernetes.delete(pod));
                }
                pods.verify();
            }
        }
    }

    /** The other zones go on, and do not need the disks of the lost zone, if they have most primaries. */
    private void loseZone(PodsUnderLoad pods, String machine, boolean withVolumes) throws IOException {
        int primaries = 0;
        for (SimulatedPod pod : kubernetes.kubelet().pods()) {
            primaries += pod.machine().equals(machine) && pod.isPrimary() ? 1 : 0;
        }
        boolean goesOn = primaries < 2;
        String what = goesOn ? withVolumes ? " and its volumes are lost" : " is lost" : " with most primaries is lost";
        pods.take("the zone of " + machine + what, () -> {
            kubernetes.kubelet().loseMachine(machine, goesOn && withVolumes, () -> {
                if (goesOn) {
                    awaitPrimariesOutside(machine, pods);
                }
            });
            kubernetes.rollout();
        });
    }
}
