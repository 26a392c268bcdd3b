package io.granary.tools.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.ObjectFieldSelector;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetSpec;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.granary.node.config.Configuration;
import io.granary.tools.kubernetes.Manifests.NetworkPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kubernetes accepts the manifests, and what they refer to exists. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class ManifestsTest {

    private static final Path FOLDER = Chart.DEPLOY.resolve("kubernetes");

    private Manifests manifests;
    private StatefulSet set;
    private PodTemplateSpec pod;
    private Container container;

    @BeforeAll
    void build() throws IOException, InterruptedException {
        manifests = Manifests.built(FOLDER);
        set = manifests.named(StatefulSet.class, "granary");
        pod = set.getSpec().getTemplate();
        container = pod.getSpec().getContainers().getFirst();
    }

    @Test
    void aFieldThatKubernetesDoesNotKnowIsAnError() {
        assertThatThrownBy(() -> Manifests.parse("""
                apiVersion: v1
                kind: Service
                metadata: {name: granary}
                spec: {publishNotReadyAdresses: true}
                """)).hasMessageContaining("publishNotReadyAdresses");
    }

    @Test
    void aBooleanInPlaceOfATextIsAnError() {
        assertThatThrownBy(() -> Manifests.parse("""
                apiVersion: v1
                kind: ConfigMap
                metadata: {name: granary}
                data: {appendonly: yes}
                """)).hasMessageContaining("appendonly");
    }

    @Test
    void servicesAndBudgetSelectThePods() {
        assertThat(manifests.all(Service.class)).hasSize(3).allSatisfy(service ->
                assertThat(pod.getMetadata().getLabels()).containsAllEntriesOf(service.getSpec().getSelector()));
        assertThat(manifests.all(PodDisruptionBudget.class)).hasSize(1).allSatisfy(budget ->
                assertThat(pod.getMetadata().getLabels()).containsAllEntriesOf(budget.getSpec().getSelector().getMatchLabels()));
        assertThat(pod.getMetadata().getLabels()).containsAllEntriesOf(set.getSpec().getSelector().getMatchLabels());
    }

    @Test
    void servicesAndProbesUsePortsOfTheContainer() {
        List<String> ports = container.getPorts().stream().map(ContainerPort::getName).toList();
        Stream<String> targets = manifests.all(Service.class).stream().flatMap(service -> service.getSpec().getPorts().stream())
                .map(ServicePort::getTargetPort).map(target -> target.getStrVal());
        Stream<String> probed = Stream.of(container.getStartupProbe(), container.getLivenessProbe(), container.getReadinessProbe())
                .map(Probe::getHttpGet).map(request -> request.getPort().getStrVal());
        assertThat(Stream.concat(targets, probed)).hasSize(7).isSubsetOf(ports);
    }

    @Test
    void onlyTheNodesReachTheBus() {
        NetworkPolicy.Spec policy = manifests.all(NetworkPolicy.class).getFirst().spec();
        assertThat(policy.podSelector()).isEqualTo(set.getSpec().getSelector());
        List<NetworkPolicy.Port> others = container.getPorts().stream().filter(port -> !port.getName().equals("bus"))
                .map(port -> new NetworkPolicy.Port(port.getContainerPort())).toList();
        assertThat(policy.ingress()).containsExactly(
                new NetworkPolicy.Rule(List.of(new NetworkPolicy.Peer(policy.podSelector())), null), new NetworkPolicy.Rule(null, others));
    }

    @Test
    void volumesHaveTheirSources() {
        Stream<String> claimed = set.getSpec().getVolumeClaimTemplates().stream().map(claim -> claim.getMetadata().getName());
        Stream<String> listed = pod.getSpec().getVolumes().stream().map(Volume::getName);
        assertThat(container.getVolumeMounts()).extracting(VolumeMount::getName)
                .containsExactlyInAnyOrderElementsOf(Stream.concat(claimed, listed).toList());
        assertThat(pod.getSpec().getVolumes()).filteredOn(volume -> volume.getConfigMap() != null).hasSize(1)
                .allSatisfy(volume -> assertThat(manifests.named(ConfigMap.class, volume.getConfigMap().getName()).getData())
                        .containsKeys("granary.conf", "tls.conf"));
    }

    @Test
    void theJobThatEmptiesPodsHasTheirPassword() throws IOException {
        String objects = Files.readString(FOLDER.resolve("shrink.yaml"));
        Manifests job = Manifests.parse(objects.substring(objects.lastIndexOf("---")));
        assertThat(job.all(Job.class)).hasSize(1).allSatisfy(each ->
                assertThat(each.getSpec().getTemplate().getSpec().getContainers().getFirst().getEnv())
                        .contains(container.getEnv().getFirst()));
    }

    @Test
    void theRolloutJobHasTheImageAndCredentialsOfThePodsButNotTheirVolumeOrLabel() throws IOException, InterruptedException {
        PodTemplateSpec job = Manifests.printedByKubectl("annotate", "--local", "--filename=" + FOLDER.resolve("statefulset.yaml"), "a=b",
                "--output=jsonpath-file=" + FOLDER.resolve("rollout-job.jsonpath")).all(Job.class).getFirst().getSpec().getTemplate();
        Container own = job.getSpec().getContainers().getFirst();

        assertThat(own.getImage()).isEqualTo(container.getImage());
        assertThat(own.getEnv()).isEqualTo(container.getEnv());
        assertThat(own.getVolumeMounts()).extracting(VolumeMount::getName).containsExactly("configuration", "certificate")
                .isEqualTo(job.getSpec().getVolumes().stream().map(Volume::getName).toList());
        assertThat(job.getMetadata().getLabels().entrySet()).doesNotContainAnyElementsOf(pod.getMetadata().getLabels().entrySet());
    }

    /** kubectl chooses the namespace after the files are rendered. */
    @ParameterizedTest
    @ValueSource(strings = {"kubernetes", "three-nodes"})
    void theScaleGuardCoversThePodsInAnyNamespace(String name) throws IOException, InterruptedException {
        List<JsonNode> guard = Manifests.built(FOLDER.resolveSibling(name)).all(JsonNode.class);
        assertThat(guard).hasSize(2).noneMatch(object -> object.toString().contains("default"));
        assertThat(guard.getFirst().at("/spec/matchConstraints/resourceRules/0/resourceNames/0").asText()).isEqualTo("granary");
        assertThat(guard.getLast().at("/spec/policyName")).isEqualTo(guard.getFirst().at("/metadata/name"));
    }

    /** The controller of a rolling update ignores the budget, and pods that are down. */
    @Test
    void onlyEvictionsRestartPodsAndOnlyOneAtATime() {
        assertThat(set.getSpec().getUpdateStrategy().getType()).isEqualTo("OnDelete");
        assertThat(manifests.named(PodDisruptionBudget.class, "granary").getSpec().getMaxUnavailable().getIntVal()).isOne();
    }

    @Test
    void aNodeAcceptsItsConfigurationAndLearnsItsMachine() {
        String[] arguments = container.getArgs().stream().map(this::expanded).toArray(String[]::new);
        assertThat(arguments[0]).isEqualTo("/etc/granary/granary.conf");
        arguments[0] = FOLDER.resolve("granary.conf").toString();
        assertThat(Configuration.of(arguments).text("machine-name").value()).isEqualTo("spec.nodeName");
    }

    /** Replaces each {@code $(NAME)} by the field of the pod from which the variable comes. */
    private String expanded(String argument) {
        String text = argument;
        for (EnvVar variable : container.getEnv()) {
            ObjectFieldSelector field = variable.getValueFrom() == null ? null : variable.getValueFrom().getFieldRef();
            text = field == null ? text : text.replace("$(" + variable.getName() + ")", field.getFieldPath());
        }
        return text;
    }

    @Test
    void threePodsAreTheSeedsAndVotersOfOneShard(@TempDir Path volume) throws IOException, InterruptedException {
        Manifests three = Manifests.built(FOLDER.resolveSibling("three-nodes"));
        StatefulSetSpec pods = three.named(StatefulSet.class, "granary").getSpec();
        Configuration node = three.configuration(volume, false);

        assertThat(node.choice("appendfsync").value()).isEqualTo("always");
        assertThat(node.number("cluster-init-voters").intValue()).isEqualTo(pods.getReplicas()).isEqualTo(3);
        assertThat(node.text("cluster-seed-nodes").value()).contains("granary-2.").doesNotContain("granary-3.");
        assertThat(three.all(NetworkPolicy.class).getFirst().spec().ingress()).filteredOn(rule -> rule.from() == null).singleElement()
                .matches(rule -> rule.ports().contains(new NetworkPolicy.Port(node.number("sentinel-port").intValue())));
    }

    @ParameterizedTest
    @ValueSource(strings = {"kubernetes", "three-nodes"})
    void tlsReplacesEachPortThatTakesThePassword(String name, @TempDir Path volume) throws IOException, InterruptedException {
        Manifests built = Manifests.built(FOLDER.resolveSibling(name));
        Configuration plain = built.configuration(volume, false);
        Configuration encrypted = built.configuration(volume, true);
        for (String kind : List.of("", "standalone-", "standalone-replica-", "sentinel-")) {
            assertThat(encrypted.rawValue(kind + "port")).as(kind + "port").isEqualTo("0");
            assertThat(encrypted.rawValue(kind + "tls-port")).as(kind + "tls-port").isEqualTo(plain.rawValue(kind + "port"));
        }
    }

    /** A dead machine is detected within one and a half node timeouts. The election follows. */
    @Test
    void theServicesKeepTheirEndpointsDuringAFailover(@TempDir Path volume) throws IOException {
        Probe probe = container.getReadinessProbe();
        assertThat(1000L * probe.getPeriodSeconds() * (probe.getFailureThreshold() - 1))
                .isGreaterThanOrEqualTo(2 * manifests.configuration(volume, false).number("cluster-node-timeout").value());
    }

    /** The manual asks for five times the data, which take at most four fifths of the memory. */
    @Test
    void theVolumeHasFourTimesTheMemory() {
        Quantity storage = set.getSpec().getVolumeClaimTemplates().getFirst().getSpec().getResources().getRequests().get("storage");
        assertThat(storage.getNumericalAmount().longValue())
                .isGreaterThanOrEqualTo(4 * container.getResources().getLimits().get("memory").getNumericalAmount().longValue());
    }

    @Test
    void thePodsAreTheSeeds() {
        String service = set.getSpec().getServiceName();
        assertThat(manifests.named(Service.class, service).getSpec().getPublishNotReadyAddresses()).isTrue();
        String seeds = IntStream.range(0, set.getSpec().getReplicas())
                .mapToObj(i -> set.getMetadata().getName() + "-" + i + "." + service + ":6379").collect(Collectors.joining(" "));
        assertThat(manifests.all(ConfigMap.class).getFirst().getData().get("granary.conf"))
                .contains("\ncluster-seed-nodes " + seeds + "\n");
    }
}
