package io.granary.tools.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetSpec;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.granary.node.config.ConfigFileException;
import io.granary.node.config.Configuration;
import io.granary.slots.tier.Programs;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** What Helm renders from the chart, without a cluster. */
@Tag("system")
class ChartTest {

    private static final String SECRET = "--set=auth.existingSecret=granary";

    @TempDir
    private Path folder;

    private String run(Path program, String... arguments) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(program.toString());
        builder.command().addAll(List.of(arguments));
        builder.environment().clear();
        builder.environment().putAll(Map.of("PATH", "/usr/bin:/bin", "HOME", folder.toString(), "HELM", Chart.helm().toString()));
        return RunningProgram.start(builder, folder).finish(() -> {});
    }

    private String render(String... options) throws IOException {
        return run(Chart.helm(), Stream.concat(Stream.of("template", "shop", Chart.DIRECTORY), Stream.of(options)).toArray(String[]::new));
    }

    private StatefulSetSpec statefulSet(String values) throws IOException {
        return Manifests.parse(render("--no-hooks", "--set=auth.password=a," + values)).all(StatefulSet.class).getFirst().getSpec();
    }

    @ParameterizedTest
    @CsvSource({"cache, 1, 0, allkeys-hits", "three-nodes, 3, 3, noeviction", "sharded, 6, 0, noeviction"})
    void eachShapeLintsAndConfiguresItsNodes(String shape, int pods, int voters, String policy) throws IOException {
        run(Chart.helm(), "lint", "--strict", Chart.DIRECTORY, SECRET, "--set=shape=" + shape);
        Manifests objects = Manifests.parse(render("--no-hooks", SECRET, "--set=shape=" + shape));
        StatefulSetSpec set = objects.named(StatefulSet.class, "shop-granary").getSpec();
        Configuration node = objects.configuration(folder, false);

        assertThat(set.getReplicas()).isEqualTo(pods);
        assertThat(node.rawValue("cluster-seed-nodes").split(",")).hasSize(pods);
        assertThat(node.number("cluster-init-voters").intValue()).isEqualTo(voters);
        assertThat(node.rawValue("maxmemory-policy")).isEqualTo(policy);
        assertThat(node.rawValue("cluster-promise")).isEqualTo(pods > 1 ? "on" : "off");
        assertThat(node.rawValue("appendonly")).isEqualTo(pods > 1 ? "yes" : "no");
        assertThat(node.rawValue("appendfsync")).isEqualTo("always");
    }

    @ParameterizedTest
    @ValueSource(strings = {"on", "zones", "off"})
    void onlyAChosenPromiseReachesThePodsAndTheRunningCluster(String promise) throws IOException {
        assertThat(render(SECRET)).contains("GRANARY_PROMISE, value: \"\"").doesNotContain("granary promise");
        assertThat(render(SECRET, "--set=replicasEach=0,promise=" + promise))
                .contains("GRANARY_PROMISE, value: \"" + promise + "\"", "granary promise shop-granary:6379 " + promise);
    }

    @Test
    void aWriteQuorumInTheValuesOfTheLastReleaseKeepsItsStrength() throws IOException {
        Manifests objects = Manifests.parse(render("--no-hooks", SECRET, "--set=directives.cluster-write-quorum=zones"));
        assertThat(objects.configuration(folder, false).leastPromise().word()).isEqualTo("zones");
    }

    @Test
    void aClusterWithoutSavePointsKeepsItsAppendOnlyFile() throws IOException {
        Configuration node = Manifests.parse(render("--no-hooks", SECRET, "--set=directives.save=")).configuration(folder, false);
        assertThat(Stream.of("save", "appendonly").map(node::rawValue)).containsExactly("", "yes");
    }

    @ParameterizedTest
    @ValueSource(strings = {"cache", "three-nodes", "sharded"})
    void eachShapeTakesAllOptions(String shape) throws IOException {
        Manifests objects = Manifests.parse(render("--no-hooks", Chart.ALL_OPTIONS, "--set=shape=" + shape));
        Configuration node = objects.configuration(folder, false);

        assertThat(Stream.of("port", "standalone-port", "sentinel-port").map(node::rawValue)).containsOnly("0");
        assertThat(Stream.of("activedefrag", "slowlog-max-len").map(node::rawValue)).containsExactly("no", "1000000");
        assertThat(objects.all(StatefulSet.class).getFirst().getSpec().getTemplate().getSpec().getSecurityContext().getRunAsUser())
                .isNull();
    }

    @Test
    void anUpgradeRendersTheSameAsAnInstallation() throws IOException {
        String custom = "--set=monitoring.podMonitor=true,monitoring.alerts=true,tls.issuerRef.name=ca";
        assertThat(render(Chart.ALL_OPTIONS, custom)).isEqualTo(render(Chart.ALL_OPTIONS, custom, "--is-upgrade"))
                .contains("- shop-granary-0.shop-granary-nodes\n", "*.shop-granary-nodes.default.svc\"");
    }

    @ParameterizedTest
    @CsvSource({"--kube-version=1.30.0-eks, true", "--kube-version=1.29.9, false", "--set=scaleGuard=false, false",
        "--set=shape=cache, false"})
    void aClusterGetsTheScaleGuardWhereKubernetesHasIt(String option, boolean guarded) throws IOException {
        assertThat(render(SECRET, option).contains("ValidatingAdmissionPolicy")).isEqualTo(guarded);
    }

    @Test
    void theManifestsAreRenderedFromTheChart() throws IOException {
        Path rendered = folder.resolve("rendered");
        run(Chart.DEPLOY.resolve("helm/render"), rendered.toString());
        try (Stream<Path> files = Files.walk(rendered)) {
            assertThat(files.filter(Files::isRegularFile)).hasSize(14).allSatisfy(file ->
                    assertThat(Chart.DEPLOY.resolve(rendered.relativize(file))).as("Change the chart, and run deploy/helm/render")
                            .hasSameTextualContentAs(file));
        }
    }

    @Test
    void theChartHasTheVersionOfTheProduct() throws IOException {
        Map<String, Object> chart = new Yaml().load(Files.readString(Path.of(Chart.DIRECTORY, "Chart.yaml")));
        assertThat(Files.readAllLines(Path.of("../pom.xml"))).contains("  <version>" + chart.get("version") + "</version>");
        assertThat(chart).containsEntry("appVersion", chart.get("version"));
    }

    @Test
    void settingsRestartThePodsButScalingDoesNot() throws IOException {
        StatefulSetSpec before = statefulSet("shards=1");
        assertThat(statefulSet("shards=4,replicasEach=1").getTemplate()).isEqualTo(before.getTemplate());
        for (String change : List.of("directives.hz=20", "auth.password=b", "memory=2Gi", "image.tag=next", "labels.team=shop")) {
            StatefulSetSpec after = statefulSet(change);
            assertThat(after.getTemplate()).as(change).isNotEqualTo(before.getTemplate());
            after.setTemplate(before.getTemplate());
            assertThat(after).as("the immutable fields with " + change).isEqualTo(before);
        }
    }

    @Test
    void compressionAlsoCompressesFilesAndFullSyncs() throws IOException {
        assertThat(render(SECRET, "--set=directives.compression=yes")).contains("rdbcompression zstd", "repl-compression zstd");
        assertThat(render(SECRET, "--set=directives.compression=yes,directives.rdbcompression=yes,storage.size=9Gi"))
                .doesNotContain("zstd");
    }

    @Test
    void aDirectiveReplacesTheAnnouncedAddressOfThePod() throws IOException {
        assertThat(render(SECRET, "--set=directives.replica-announce-ip=127.0.0.9"))
                .contains("replica-announce-ip 127.0.0.9", "--cluster-announce-ip").doesNotContain("--replica-announce-ip");
    }

    @Test
    void theHooksAreNoEndpointsAndRunInEachOperation() throws IOException {
        Manifests hooks = Manifests.parse(render(SECRET, "--show-only=templates/hooks.yaml"));
        for (String phase : List.of("pre", "post")) {
            Job job = hooks.named(Job.class, "shop-granary-" + phase);
            assertThat(job.getMetadata().getAnnotations().get("helm.sh/hook").split(","))
                    .containsOnly(phase + "-install", phase + "-upgrade", phase + "-rollback");
            assertThat(job.getSpec().getTemplate().getMetadata().getLabels()).doesNotContainValue("shop-granary");
        }
    }

    /** When a Job times out, Helm deletes the earlier hooks that have the policy hook-succeeded. */
    @Test
    void theCredentialsOfAJobOutliveTheTimeoutOfHelm() throws IOException {
        assertThat(render("--set=auth.password=a", "--show-only=templates/hook-access.yaml").lines().map(String::strip))
                .filteredOn(line -> line.startsWith("helm.sh/hook-delete-policy"))
                .hasSize(4).containsOnly("helm.sh/hook-delete-policy: before-hook-creation");
    }

    @Test
    void theJobsCheckTheConfigurationOfTheNodes() throws IOException, ConfigFileException {
        Configuration.check(checkedConfiguration(Chart.ALL_OPTIONS, "--set=auth.usersSecret=users,directives.logfile=/data/log"));
        assertThatThrownBy(() -> Configuration.check(checkedConfiguration(SECRET, "--set=shape=cache,directives.hz=often")))
                .hasMessageContaining("integer");
    }

    private InputStream checkedConfiguration(String auth, String values) throws IOException {
        Job job = Manifests.parse(render(auth, values, "--show-only=templates/hooks.yaml")).named(Job.class, "shop-granary-pre");
        return new ByteArrayInputStream(job.getSpec().getTemplate().getSpec().getContainers().getFirst().getEnv().getLast().getValue()
                .getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void anOverriddenNameSelectsOnlyThePodsOfItsRelease() throws IOException {
        assertThat(render(SECRET, "--set=fullnameOverride=redis,scaleGuard=false").lines()
                .filter(line -> line.matches(" *(selector|matchLabels): .*")))
                .hasSizeGreaterThan(8).allMatch(line -> line.contains("app.kubernetes.io/instance: \"shop\""));
    }

    @Test
    void globalValuesApplyUnlessTheChartHasItsOwn() throws IOException {
        String global = "global.imageRegistry=all.example.com,global.storageClass=slow,global.imagePullSecrets[0]=a,"
                + "global.imagePullSecrets[1].name=b";
        StatefulSetSpec shared = statefulSet(global);
        assertThat(shared.getTemplate().getSpec().getContainers().getFirst().getImage()).startsWith("all.example.com/granary:");
        assertThat(shared.getVolumeClaimTemplates().getFirst().getSpec().getStorageClassName()).isEqualTo("slow");

        StatefulSetSpec own = statefulSet(global + ",image.registry=own.example.com,storage.className=fast,image.pullSecrets[0]=c");
        assertThat(own.getTemplate().getSpec().getContainers().getFirst().getImage()).startsWith("own.example.com/granary:");
        assertThat(own.getVolumeClaimTemplates().getFirst().getSpec().getStorageClassName()).isEqualTo("fast");
        assertThat(own.getTemplate().getSpec().getImagePullSecrets()).extracting("name").containsExactly("c", "a", "b");
    }

    @Test
    void twoPodsGetAWarning() throws IOException {
        String[] install = {"install", "shop", Chart.DIRECTORY, "--dry-run=client", SECRET, "--set=replicasEach=1"};
        assertThat(run(Chart.helm(), install)).contains("cannot fail over automatically");
    }

    @Test
    void twoSubchartsSelectOnlyTheirOwnPods() throws IOException {
        Path parent = folder.resolve("parent");
        run(Chart.helm(), "package", Chart.DIRECTORY, "--destination=" + parent.resolve("charts"));
        Files.writeString(parent.resolve("Chart.yaml"), """
                apiVersion: v2
                name: parent
                version: 1.0.0
                dependencies: [{name: granary, version: ">0.0.0-0", alias: pages}, {name: granary, version: ">0.0.0-0", alias: jobs}]
                """);
        Manifests objects = Manifests.parse(run(Chart.helm(), "template", "shop", parent.toString(), "--no-hooks",
                "--set=global.team=shop,pages.shape=cache,pages.auth.password=a,jobs.auth.password=b"));

        assertThat(objects.all(Service.class)).hasSize(7).allSatisfy(service -> assertThat(objects.all(StatefulSet.class))
                .filteredOn(set -> set.getSpec().getTemplate().getMetadata().getLabels().entrySet()
                        .containsAll(service.getSpec().getSelector().entrySet()))
                .singleElement().matches(set -> service.getMetadata().getName().startsWith(set.getMetadata().getName())));
    }

    @Test
    void aReleaseAlertsOnlyForItsOwnPods() throws IOException {
        String objects = render(SECRET, "--set=monitoring.podMonitor=true,monitoring.alerts=true", "--show-only=templates/monitoring.yaml");
        assertThat(objects).contains("targetLabel: job, replacement: default/shop-granary}");
        Files.writeString(folder.resolve("rules.yml"), objects.substring(objects.indexOf("  groups:")));
        Path test = Files.writeString(folder.resolve("test.yml"), """
                rule_files: [rules.yml]
                tests:
                  - interval: 1m
                    input_series:
                      - {series: 'up{job="default/shop-granary"}', values: 1x10}
                      - {series: 'up{job="other"}', values: 0x10}
                      - {series: 'granary_problem_slots{job="default/shop-granary", effect="no-writes"}', values: 1x10}
                      - {series: 'granary_problem_slots{job="other", effect="no-service"}', values: 1x10}
                    promql_expr_test:
                      - expr: count by (alertname) (ALERTS)
                        eval_time: 5m
                        exp_samples: [{labels: '{alertname="WritesRefused"}', value: 1}]
                """);
        assertThat(run(Programs.find("promtool"), "test", "rules", test.toString())).contains("SUCCESS");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            replicas=3                  | 'replicas' not allowed
            tls.enable=true             | 'enable' not allowed
            shards=0                    | at '/shards'
            memory=1G                   | such as 512Mi or 1Gi, not 1G
            architecture=standalone     | Use shape
            resources.limits.cpu=1      | Use memory, cpu and cpuLimit
            metrics.enabled=true        | Use monitoring.podMonitor
            auth.enabled=false          | authentication is always on
            memory=128Mi                | at least 256Mi
            auth.existingSecret=        | Set either auth.existingSecret or auth.password
            auth.previousPassword=old   | needs auth.password
            auth.users.shop=on >secret  | plaintext password
            shape=cache,shards=2        | A cache is one pod
            directives.port=7000        | Remove directives.port
            directives.compression=yes,directives.rdbcompression=yes | needs storage.size
            backup.schedule=@daily      | needs backup.existingClaim
            """)
    void wrongValuesAreRefused(String values, String message) {
        assertThatIOException().isThrownBy(() -> render(SECRET, "--set=" + values)).withMessageContaining(message);
    }
}
