package io.granary.tools.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.slots.tier.Programs;
import io.granary.tools.client.Address;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A Kubernetes with three machines and local volumes, and a copy of {@code deploy/kubernetes}. The methods do what the manual tells an
 * operator to do.
 */
final class Kubernetes implements AutoCloseable {

    static final String PASSWORD = "correct \"horse\" \\ battery";
    static final String ZONE_LABEL = "topology.kubernetes.io/zone";
    static final List<String> MACHINES = List.of("machine-a", "machine-b", "machine-c");

    private static final int VOLUMES_EACH = 4;
    private static final Duration DELETION = Duration.ofMinutes(5);

    private final Path manifests;
    private final ControlPlane controlPlane;
    private final PodNetwork network;
    private final SimulatedKubelet kubelet;

    Kubernetes(Path folder) throws IOException {
        manifests = Files.createDirectory(folder.resolve("manifests"));
        try (Stream<Path> files = Files.list(Chart.DEPLOY.resolve("kubernetes"))) {
            for (Path file : files.toList()) {
                Files.copy(file, manifests.resolve(file.getFileName()), StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
        controlPlane = new ControlPlane(folder.resolve("control-plane"));
        network = new PodNetwork(folder.resolve("hosts"));
        ContainerImage current = ContainerImage.in(folder.resolve("image"), Chart.DEPLOY.getParent(), TestDistribution.built());
        ContainerImage released = ContainerImage.in(folder.resolve("released"), Programs.installed("released"), Programs.lastRelease());
        kubelet = new SimulatedKubelet(new SimulatedPod.Surroundings(
                controlPlane, Map.of("granary:local", current, "granary:released", released), network, folder));
    }

    /** Starts Kubernetes, without pods. With {@code zones}, each machine is in a zone of its own. */
    void start(boolean zones) throws IOException {
        controlPlane.start();
        for (String machine : MACHINES) {
            controlPlane.send("POST", "/api/v1/nodes", """
                    {"metadata": {"name": "%1$s", "labels": {"kubernetes.io/hostname": "%1$s" %2$s}},
                     "status": {"capacity": {"cpu": "4", "memory": "16Gi", "pods": "110"},
                                "conditions": [{"type": "Ready", "status": "True"}]}}
                    """.formatted(machine, zones ? ", \"%s\": \"zone-of-%s\"".formatted(ZONE_LABEL, machine) : ""));
        }
        controlPlane.send("POST", "/apis/storage.k8s.io/v1/storageclasses", """
                {"metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
                 "provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer", "allowVolumeExpansion": true}
                """);
        for (int i = 0; i < VOLUMES_EACH; i++) {
            addVolumes();
        }
        kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted");
        kubectl("create", "secret", "generic", "granary", "--from-literal=password=" + PASSWORD);
        kubectl("create", "secret", "generic", "granary-bus", "--from-literal=secret=the-secret-of-this-bus");
        kubelet.start();
    }

    /** Gives each machine one more empty volume. */
    private void addVolumes() throws IOException {
        for (String machine : MACHINES) {
            controlPlane.send("POST", "/api/v1/persistentvolumes", """
                    {"metadata": {"generateName": "volume-"},
                     "spec": {"storageClassName": "local", "capacity": {"storage": "8Gi"}, "accessModes": ["ReadWriteOnce"],
                              "local": {"path": "/unused"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [
                                  {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["%s"]}]}]}}}}
                    """.formatted(machine));
        }
    }

    /** The path of a file in the copy of {@code deploy/kubernetes}. */
    String manifest(String file) {
        return manifests.resolve(file).toString();
    }

    /** Replaces a text in one of these files. */
    void edit(String file, String text, String changed) throws IOException {
        String before = Files.readString(manifests.resolve(file));
        assertThat(before).contains(text);
        Files.writeString(manifests.resolve(file), before.replace(text, changed));
    }

    String kubectl(String... arguments) throws IOException {
        return controlPlane.run("kubectl", arguments).finish(this::check);
    }

    String helm(String... arguments) throws IOException {
        return startHelm(arguments).finish(this::check);
    }

    RunningProgram startHelm(String... arguments) throws IOException {
        return controlPlane.run(Chart.helm().toString(), arguments);
    }

    void apply() throws IOException {
        kubectl("apply", "-k", manifests.toString());
    }

    RunningProgram startRollout() throws IOException {
        return controlPlane.run(manifest("rollout"));
    }

    /** Returns when all pods are up to date and ready. */
    void rollout() throws IOException {
        startRollout().finish(this::check);
    }

    /** {@code kubectl exec granary-0}. Returns what the command has printed; its status must be 0. */
    String exec(String... command) throws IOException {
        return kubelet.pod("granary-0").exec(List.of(command)).finish(this::check);
    }

    void update() throws IOException {
        kubectl("rollout", "restart", "statefulset", "granary");
        rollout();
    }

    void delete(int pod) throws IOException {
        replace(List.of("pod/granary-" + pod));
    }

    void deleteWithVolume(int pod) throws IOException {
        addVolumes();
        replace(List.of("pvc/data-granary-" + pod, "pod/granary-" + pod));
    }

    void deleteAll() throws IOException {
        replace(kubelet.pods().stream().map(pod -> "pod/" + pod.name()).toList());
    }

    /**
     * Deletes objects, and waits for their successors. kubectl's own wait may take a new pod for the old one of this name, and never end.
     */
    private void replace(List<String> objects) throws IOException {
        List<String> old = uids(objects);
        assertThat(old).hasSameSizeAs(objects);
        kubectl(Stream.concat(Stream.of("delete", "--wait=false"), objects.stream()).toArray(String[]::new));
        await().atMost(DELETION).pollInterval(Duration.ofMillis(500)).until(() -> uids(objects), now -> Collections.disjoint(now, old));
        rollout();
    }

    private List<String> uids(List<String> objects) throws IOException {
        Stream<String> get = Stream.of("get", "--ignore-not-found", "--no-headers", "--output=custom-columns=:metadata.uid");
        return kubectl(Stream.concat(get, objects.stream()).toArray(String[]::new)).lines().toList();
    }

    SimulatedKubelet kubelet() {
        return kubelet;
    }

    /** A list of the addresses of a StatefulSet's pods, which changes with them. */
    List<Address> addresses(String statefulSet) {
        return network.clientAddresses(statefulSet);
    }

    /** Fails if a container or a part of Kubernetes has failed. */
    void check() throws IOException {
        controlPlane.check();
        kubelet.check();
    }

    @Override
    public void close() {
        kubelet.close();
        controlPlane.close();
    }
}
