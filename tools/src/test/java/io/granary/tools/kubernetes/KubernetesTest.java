package io.granary.tools.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.granary.node.tls.TestCertificates;
import io.granary.slots.tier.Programs;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Helm changes a release while clients write, and loses no acknowledged write. A failed test keeps its directory, with all logs. */
@Tag("soak")
@Timeout(900)
@EnabledOnOs(OS.LINUX)
class KubernetesTest {

    private static final double WELL_FILLED = 0.65;
    private static final double LIGHTLY_FILLED = 0.1;
    private static final int SECONDS_MAX = 120;
    private static final String AS_TENANT = "--kube-as-user=tenant";
    private static final String UNSCHEDULABLE = """
            --set-json=affinity={"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": \
            [{"matchExpressions": [{"key": "missing", "operator": "Exists"}]}]}}}""";

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path folder;
    private Kubernetes kubernetes;
    private Release shop;

    @BeforeEach
    void start() throws IOException {
        kubernetes = new Kubernetes(folder);
        kubernetes.start(false);
        shop = new Release(kubernetes, "shop");
    }

    @AfterEach
    void stop() {
        kubernetes.close();
    }

    @Test
    @Tag("release")
    void theApiServerAcceptsEachShapeWithAllOptions() throws IOException {
        for (String shape : List.of("cache", "three-nodes", "sharded")) {
            String objects = kubernetes.helm("template", shape, Chart.DIRECTORY, Chart.ALL_OPTIONS, "--set=shape=" + shape);
            Path file = Files.writeString(folder.resolve(shape + ".yaml"), objects);
            assertThat(kubernetes.kubectl("apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "--filename=" + file))
                    .contains("statefulset.apps/", "cronjob.batch/", "role.rbac");
        }
    }

    @Test
    void aReleaseGrowsAndShrinksBesideAnother() throws IOException {
        Release cache = new Release(kubernetes, "pages");
        cache.install("shape=cache");
        try (Connection client = cache.pods().getFirst().connect()) {
            client.call("SET", "home", "cached");
        }
        shop.install("shape=three-nodes", "--wait");
        List<SimulatedPod> first = shop.pods();
        try (PodsUnderLoad pods = new PodsUnderLoad(kubernetes, shop.statefulSet())) {
            pods.fill(WELL_FILLED);
            pods.take("a shard is added", () -> shop.upgrade("shards=2,replicasEach=1", "--wait"));
            assertThat(shop.test()).contains("2 primaries, 2 replicas");
            pods.take("a rollback removes it", () -> shop.rollBack(1));
            pods.verify();
            pods.take("a removed pod returns with its volume", () -> shop.upgrade("shards=2,replicasEach=1"));
            pods.fill(WELL_FILLED);
            assertThat(shop.refusal("shards=1,replicasEach=2")).contains("the data would not fit");
            pods.verify();
        }
        assertThat(shop.pods()).as("scaling restarts no pod").containsAll(first);
        assertThat(cache.refusal("directives.maxmemory-policy=allkeys-lruu")).contains("allkeys-lruu");
        cache.test();
        try (Connection client = cache.pods().getFirst().connect()) {
            assertThat(client.text("GET", "home")).isEqualTo("cached");
        }
    }

    @Test
    void onlyTheHooksRemovePods() throws IOException {
        shop.install("shape=three-nodes", "--server-side=false");
        try (PodsUnderLoad pods = new PodsUnderLoad(kubernetes, shop.statefulSet())) {
            pods.fill(LIGHTLY_FILLED);
            pods.take("a shard is added by force", () -> shop.upgrade("shards=2,replicasEach=1", "--force-replace"));
            List<SimulatedPod> four = shop.pods();
            pods.take("the hooks are skipped", () -> {
                assertGuarded(() -> shop.withoutHooks("upgrade", Chart.DIRECTORY, "--reuse-values", "--set=shards=1,replicasEach=2"));
                assertGuarded(() -> shop.withoutHooks("rollback", "1"));
                assertGuarded(() -> shop.withoutHooks("rollback", "1", "--force-replace"));
                assertGuarded(() -> kubernetes.kubectl("scale", "statefulset", shop.statefulSet(), "--replicas=3"));
                kubernetes.kubectl("scale", "statefulset", shop.statefulSet(), "--replicas=0", "--dry-run=server");
            });
            pods.take("the StatefulSet is recreated with a smaller shape", () -> {
                kubernetes.kubectl("delete", "statefulset", shop.statefulSet(), "--cascade=orphan");
                assertThatIOException().isThrownBy(() -> shop.upgrade("shards=1,replicasEach=2"));
                assertThat(kubernetes.kubelet().lastJobOutput()).contains("shop-granary-3 may have data");
                shop.withoutHooks("upgrade", Chart.DIRECTORY, "--reuse-values", "--set=shards=1,replicasEach=2");
            });
            assertThat(shop.field(".spec.replicas")).isEqualTo("4");
            assertThat(shop.pods()).hasSize(4).hasSameElementsAs(four);
            pods.take("only the second hook runs", () -> runHook("post", kubernetes.helm("get", "hooks", "shop")));
            assertThat(shop.test()).contains("1 primary, 2 replicas");
            assertThat(shop.field(".spec.replicas")).isEqualTo("3");
            pods.verify();
        }
    }

    static void assertGuarded(ThrowingCallable change) {
        assertThatIOException().isThrownBy(change).withMessageContaining("would remove pods that may hold data");
    }

    /** Applies the hooks of one phase, as Argo CD does. */
    private void runHook(String phase, String objects) throws IOException {
        String hooks = Stream.of(objects.split("(?m)^---$")).filter(object -> object.contains(phase + "-upgrade"))
                .collect(Collectors.joining("---"));
        Path file = Files.writeString(folder.resolve("hooks.yaml"), hooks);
        kubernetes.kubectl("create", "--filename=" + file);
        kubernetes.kubectl("wait", "--for=condition=complete", "job/shop-granary-" + phase, "--timeout=" + SECONDS_MAX + "s");
        kubernetes.kubectl("delete", "--filename=" + file);
    }

    /** The owner of this release has permissions only in its namespace. */
    @Test
    @Tag("release")
    void aReleaseOfTheLastChartUpgradesAndScales() throws IOException {
        shop.installReleased("replicasEach=3,scaleGuard=false,fullnameOverride=" + shop.statefulSet());
        String oldVersion = shop.pods().getFirst().info("server").version();
        kubernetes.kubectl("create", "rolebinding", "tenant", "--clusterrole=cluster-admin", "--user=tenant");
        try (PodsUnderLoad pods = new PodsUnderLoad(kubernetes, shop.statefulSet())) {
            pods.fill(LIGHTLY_FILLED);
            shop.withoutHooks("upgrade", Chart.DIRECTORY, "--reuse-values", "--set=image.tag=local,replicasEach=2", AS_TENANT);
            assertThat(shop.field(".spec.replicas")).isEqualTo("4");
            pods.take("the upgrade and a scale-in", () -> shop.upgrade("replicasEach=2", AS_TENANT));
            assertThat(shop.pods()).hasSize(3).allSatisfy(pod -> assertThat(pod.info("server").version()).isNotEqualTo(oldVersion));
            pods.take("a scale-out, and the scale guard", () -> shop.upgrade("replicasEach=4,scaleGuard=true"));
            assertGuarded(() -> shop.withoutHooks("rollback", "1"));
            assertThat(shop.field(".spec.replicas")).isEqualTo("5");
            pods.verify();
        }
    }

    /** Argo CD renders the chart without a cluster, and applies it. The pods need not run for this. */
    @ParameterizedTest
    @ValueSource(strings = {"--server-side=false", "--server-side=true"})
    void appliedManifestsKeepTheirPodsWithoutHooks(String mode) throws IOException {
        kubernetes.kubectl("apply", mode, render(Chart.released(), "shards=2"));
        kubernetes.kubectl("apply", mode, render(Chart.DIRECTORY, "shards=2"));
        assertThat(shop.field(".spec.replicas")).isEqualTo("6");

        // the API server loads a new policy within a second
        await().atMost(Duration.ofSeconds(SECONDS_MAX)).untilAsserted(() -> assertGuarded(
                () -> kubernetes.kubectl("scale", "statefulset", shop.statefulSet(), "--replicas=1", "--dry-run=server")));
        assertGuarded(() -> kubernetes.kubectl("apply", mode, render(Chart.DIRECTORY, "shards=1")));
        assertGuarded(() -> kubernetes.kubectl("replace", render(Chart.DIRECTORY, "shards=1")));
        assertThat(shop.field(".spec.replicas")).isEqualTo("6");
    }

    /** Returns the argument that passes the objects to kubectl. */
    private String render(String chart, String values) throws IOException {
        return "--filename=" + Files.writeString(folder.resolve("objects.yaml"),
                kubernetes.helm("template", "shop", chart, "--no-hooks", "--set=auth.existingSecret=granary," + values, UNSCHEDULABLE));
    }

    /** Helm 3 has only client-side apply, which compares with the last successful revision. */
    @Test
    void anUnschedulablePodIsExplainedAndItsAffinityCanBeRemoved() throws IOException {
        shop.install("shape=cache", "--server-side=false");
        assertThatIOException().isThrownBy(() -> shop.upgrade("jobs.timeoutSeconds=10", UNSCHEDULABLE));
        assertThat(kubernetes.kubelet().lastJobOutput()).contains("shop-granary-0: Unschedulable", "affinity");
        shop.upgrade("shape=cache");
    }

    @Test
    void theClaimsOfALargerClusterAreNamed() throws IOException {
        shop.install("shards=2,replicasEach=1");
        shop.uninstall();
        assertThatIOException().isThrownBy(() -> shop.install("shape=three-nodes"));
        assertThat(kubernetes.kubelet().lastJobOutput()).contains("the claims data-shop-granary-0", "the pods shop-granary-3");
    }

    @Test
    void theMemoryAndThePasswordChange() throws IOException {
        shop.install("shape=three-nodes");
        kubernetes.kubectl("create", "secret", "generic", "next", "--from-literal=password=the next one");
        try (PodsUnderLoad pods = new PodsUnderLoad(kubernetes, shop.statefulSet())) {
            pods.fill(WELL_FILLED);
            assertThat(shop.refusal("auth.existingSecret=next")).containsIgnoringCase("password");
            pods.take("more memory and a second password",
                    () -> shop.upgrade("memory=352Mi,auth.existingSecret=next,auth.previousSecret=granary"));
            pods.switchTo("the next one");
            pods.fill(WELL_FILLED);
            assertThat(shop.refusal("memory=256Mi")).contains("memory");
            pods.take("the old password ends", () -> shop.upgrade("auth.previousSecret="));
            pods.verify();
        }
        for (SimulatedPod pod : shop.pods()) {
            assertThatIOException().isThrownBy(() -> pod.connect(Kubernetes.PASSWORD).close()).withMessageContaining("WRONGPASS");
        }
    }

    @Test
    void aFailedUpgradeRollsBackOrIsRepeated() throws IOException {
        shop.install("replicasEach=3");
        kubernetes.kubelet().tolerateCrashes(true);
        try (PodsUnderLoad pods = new PodsUnderLoad(kubernetes, shop.statefulSet())) {
            pods.fill(LIGHTLY_FILLED);
            pods.take("a new pod crashes",
                    () -> assertRollsBack(4, "replicasEach=4,directives.include=/missing.conf,jobs.timeoutSeconds=10"));
            pods.take("the StatefulSet is rejected after a pod has left",
                    () -> assertRollsBack(3, "replicasEach=2,podLabels.team=not valid"));
            pods.take("Helm gives up while its hook waits", this::abandonAnUpgrade);
            pods.take("the corrected upgrade", () -> shop.upgrade("replicasEach=2"));
            kubernetes.kubelet().tolerateCrashes(false);
            pods.take("the machine of the primary dies", this::failOverWithEndpoints);
            pods.verify();
        }
    }

    /** A killed Helm cannot record a failure, so its revision stays pending. */
    @Test
    void aKilledUpgradeResumes() throws IOException {
        shop.install("shape=three-nodes");
        List<SimulatedPod> before = shop.pods();
        String values = "shards=2,replicasEach=1,directives.timeout=3600";
        try (PodsUnderLoad pods = new PodsUnderLoad(kubernetes, shop.statefulSet())) {
            pods.fill(LIGHTLY_FILLED);
            pods.take("Helm is killed after the first restart, and runs again", () -> {
                try (RunningProgram _ = kubernetes.startHelm("upgrade", "shop", Chart.DIRECTORY, "--reuse-values", "--set=" + values)) {
                    await().atMost(Duration.ofSeconds(2 * SECONDS_MAX)).until(() -> !shop.pods().containsAll(before));
                }
                assertThatIOException().isThrownBy(() -> shop.upgrade(values)).withMessageContaining("another operation");
                kubernetes.kubectl("delete", "secret", "--selector=owner=helm,name=shop,status=pending-upgrade");
                shop.upgrade(values);
            });
            assertThat(shop.pods()).doesNotContainAnyElementsOf(before);
            assertThat(shop.test()).contains("2 primaries, 2 replicas");
            pods.verify();
        }
    }

    /** @param kept the number of pods that run throughout */
    private void assertRollsBack(int kept, String values) throws IOException {
        List<SimulatedPod> before = shop.pods();
        assertThatIOException().isThrownBy(() -> shop.upgrade(values, "--rollback-on-failure"))
                .withMessageContaining("has been rolled back");
        shop.assertDone();
        assertThat(shop.pods()).hasSameSizeAs(before).filteredOn(before::contains).hasSize(kept);
    }

    private void abandonAnUpgrade() throws IOException {
        try (RunningProgram helm = kubernetes.startHelm(
                "upgrade", "shop", Chart.DIRECTORY, "--reuse-values", "--set=replicasEach=2,directives.include=/missing.conf")) {
            await().atMost(Duration.ofSeconds(2 * SECONDS_MAX))
                    .until(() -> shop.pods().stream().anyMatch(pod -> !pod.program().process().isAlive()));
            helm.process().destroy();
            assertThatIOException().isThrownBy(() -> helm.finish(kubernetes::check)).withMessageContaining("UPGRADE FAILED");
        }
        assertThat(shop.endpoints()).as("the rollout stops at the first pod").hasSize(2);
    }

    private void failOverWithEndpoints() throws IOException {
        List<SimulatedPod> replicas = new ArrayList<>();
        String machine = "";
        for (SimulatedPod pod : shop.pods()) {
            if (pod.isPrimary()) {
                machine = pod.machine();
            } else {
                replicas.add(pod);
            }
        }
        kubernetes.kubelet().loseMachine(machine, false, () -> assertThat(Deadline.inSeconds(SECONDS_MAX).await(() -> {
            assertThat(shop.endpoints()).contains(replicas.getFirst().name(), replicas.getLast().name());
            return replicas.getFirst().isPrimary() || replicas.getLast().isPrimary();
        })).as("a replica takes over").isTrue());
        await().atMost(Duration.ofSeconds(SECONDS_MAX)).pollInterval(Duration.ofSeconds(1)).untilAsserted(shop::assertDone);
    }

    @Test
    @Tag("release")
    void theManifestsOfTheLastReleaseAreAdoptedAndUpgraded() throws IOException {
        String objects = kubernetes.kubectl("kustomize", Programs.installed("released/deploy/three-nodes").toString());
        Path file = Files.writeString(folder.resolve("released.yaml"), objects.replace("granary:local", "granary:released"));
        kubernetes.kubectl("apply", "--filename=" + file);
        kubernetes.rollout();
        Release adopted = new Release(kubernetes, "granary");
        String oldVersion = adopted.pods().getFirst().info("server").version();
        String storage = kubernetes.kubectl("get", "pvc", "data-granary-0", "-o=jsonpath={.spec.resources.requests.storage}");
        try (PodsUnderLoad pods = new PodsUnderLoad(kubernetes, "granary")) {
            pods.fill(LIGHTLY_FILLED);
            pods.take("Helm adopts and upgrades the pods", () -> adopted.install("storage.size=" + storage,
                    "--values=" + Chart.DEPLOY.resolve("three-nodes/values.yaml"), "--take-ownership", "--server-side=false"));
            assertThat(adopted.pods()).allSatisfy(pod -> assertThat(pod.info("server").version()).isNotEqualTo(oldVersion));
            assertGuarded(() -> kubernetes.kubectl("scale", "statefulset", "granary", "--replicas=2"));
            pods.take("Helm changes a field that kubectl has set", () -> adopted.upgrade("replicasEach=3"));
            assertThat(adopted.test()).contains("1 primary, 3 replicas");
            pods.verify();
        }
    }

    @Test
    void theDataOutliveAnUninstallAndReturnWithTls() throws IOException {
        kubernetes.kubectl("create", "secret", "generic", "users", "--from-literal=users.conf=user till on >cash ~* +@all");
        String values = "auth.existingSecret=,auth.password=inline,auth.asFiles=true,auth.usersSecret=users";
        shop.install(values);
        call("SET", "order", "paid");
        TestCertificates certificates = TestCertificates.in(folder);
        kubernetes.kubectl("create", "secret", "generic", "shop-granary-tls", "--from-file=ca.crt=" + certificates.file("ca.crt"),
                "--from-file=tls.crt=" + certificates.file("node.crt"), "--from-file=tls.key=" + certificates.file("node.key"));
        assertThat(shop.refusal("tls.enabled=true")).contains("granary.io/tls");

        shop.uninstall();
        kubernetes.kubectl("get", "secret", "shop-granary-auth");
        kubernetes.kubectl("create", "--filename=" + Files.writeString(folder.resolve("claim.yaml"), """
                apiVersion: v1
                kind: PersistentVolumeClaim
                metadata: {name: backups}
                spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
                """));
        shop.install(values + ",tls.enabled=true,directives.tls-auth-clients=yes,backup.schedule=@daily,backup.existingClaim=backups");
        assertThat(call("--user", "till", "-a", "cash", "GET", "order")).contains("paid");
        assertThatIOException().isThrownBy(() -> shop.pods().getFirst().connect("inline").close());

        kubernetes.kubectl("create", "job", "now", "--from=cronjob/shop-granary-backup");
        kubernetes.kubectl("wait", "--for=condition=complete", "job/now", "--timeout=" + SECONDS_MAX + "s");
        assertThat(kubernetes.kubelet().lastJobOutput()).contains("Backup of 1 primary");
    }

    private String call(String... words) throws IOException {
        List<String> command = new ArrayList<>(List.of("granary", "call", "shop-granary:6379", "--only-primaries"));
        command.addAll(List.of(words));
        return shop.pods().getFirst().exec(command).finish(kubernetes::check);
    }
}
