package io.granary.tools.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A Helm release of the chart. Values have the syntax of {@code --set}. */
record Release(Kubernetes kubernetes, String name) {

    String statefulSet() {
        return name.equals("granary") ? name : name + "-granary";
    }

    List<SimulatedPod> pods() {
        return kubernetes.kubelet().pods(statefulSet());
    }

    /** Installs the smallest pods, with the password {@link Kubernetes#PASSWORD}. */
    void install(String values, String... options) throws IOException {
        deploy("install", "--set=image.tag=local,auth.existingSecret=granary,memory=256Mi", values, options);
    }

    /** The same with the chart and the image of the last release. */
    void installReleased(String values) throws IOException {
        kubernetes.helm("install", name, Chart.released(), "--set=image.tag=released,auth.existingSecret=granary,memory=256Mi," + values);
    }

    void upgrade(String values, String... options) throws IOException {
        deploy("upgrade", "--reuse-values", values, options);
    }

    private void deploy(String command, String base, String values, String... options) throws IOException {
        Stream<String> arguments = Stream.of(command, name, Chart.DIRECTORY, base, "--set=" + values);
        kubernetes.helm(Stream.concat(arguments, Stream.of(options)).toArray(String[]::new));
        assertDone();
    }

    /** Runs a Helm command without hooks. */
    void withoutHooks(String command, String... arguments) throws IOException {
        kubernetes.helm(Stream.concat(Stream.of(command, name, "--no-hooks"), Stream.of(arguments)).toArray(String[]::new));
    }

    /** A field of the StatefulSet. */
    String field(String path) throws IOException {
        return kubernetes.kubectl("get", "statefulset", statefulSet(), "-o=jsonpath={" + path + "}");
    }

    void uninstall() throws IOException {
        kubernetes.helm("uninstall", name);
        await().pollInterval(Duration.ofSeconds(1)).until(() -> ofPods("{.metadata.name}").isEmpty());
    }

    void rollBack(int revision) throws IOException {
        kubernetes.helm("rollback", name, Integer.toString(revision));
        assertDone();
    }

    /** When Helm reports success, exactly the wanted pods exist, and all are ready and up to date. */
    void assertDone() throws IOException {
        String[] wanted = kubernetes.kubectl("get", "statefulset", statefulSet(), "-o=jsonpath={.spec.replicas} {.status.updateRevision}")
                .split(" ");
        assertThat(ofPods("{.metadata.labels.controller-revision-hash} {.status.conditions[?(@.type=='Ready')].status}"))
                .hasSize(Integer.parseInt(wanted[0])).containsOnly(wanted[1] + " True");
    }

    /** Requires that an upgrade fails before it changes the StatefulSet. Returns the output of the hook. */
    String refusal(String values) throws IOException {
        String before = field(".metadata.generation");
        assertThatIOException().isThrownBy(() -> upgrade(values)).withMessageContaining("pre-upgrade hooks failed");
        assertThat(field(".metadata.generation")).isEqualTo(before);
        return kubernetes.kubelet().lastJobOutput();
    }

    /** Runs {@code helm test}, and returns the output of its pod. */
    String test() throws IOException {
        kubernetes.helm("test", name);
        return kubernetes.kubelet().lastJobOutput();
    }

    /** The ready pods, which are the endpoints of the Services. The API server accepts no EndpointSlice with loopback addresses. */
    List<String> endpoints() throws IOException {
        return ofPods("{.metadata.name} {.status.conditions[?(@.type=='Ready')].status}").stream()
                .filter(line -> line.endsWith(" True")).map(line -> line.split(" ")[0]).toList();
    }

    private List<String> ofPods(String fields) throws IOException {
        return kubernetes.kubectl("get", "pods", "--selector=app.kubernetes.io/name=" + statefulSet(),
                "-o=jsonpath={range .items[*]}" + fields + "{'\\n'}{end}").lines().toList();
    }
}
