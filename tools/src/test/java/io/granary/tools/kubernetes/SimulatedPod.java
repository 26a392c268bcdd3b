package io.granary.tools.kubernetes;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarSource;
import io.fabric8.kubernetes.api.model.HTTPGetAction;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.TestLauncher;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One pod, run as the kubelet runs it: a process with the arguments, environment and volumes of the manifest. Folders of the container
 * are folders below {@code files}, and their names are replaced in arguments and in files of the ConfigMap. Instead of a network of its
 * own, a server gets an address by further arguments, and instead of a cgroup the directive {@code memory-limit}.
 */
final class SimulatedPod implements AutoCloseable {

    private static final int ASK_TIMEOUT_MS = 30_000;

    private final Pod pod;
    private final Container container;
    private final ContainerImage image;
    private final Surroundings surroundings;
    private final Path files;
    private final Map<String, String> environment = new ConcurrentHashMap<>();
    private Path workingFolder;
    private boolean started;
    /** The end of the readiness that the last successful probe has given. */
    private Deadline readiness = Deadline.inMs(-1);
    private volatile RunningProgram program;
    private volatile String address;
    private volatile Restart restart = Restart.NONE;

    /** What all pods share. */
    record Surroundings(ControlPlane api, Map<String, ContainerImage> images, PodNetwork network, Path folder) {}

    private enum Restart { NONE, WITH_DATA, WITHOUT_DATA }

    SimulatedPod(Pod pod, Surroundings surroundings) throws IOException {
        this.pod = pod;
        this.surroundings = surroundings;
        container = pod.getSpec().getContainers().getFirst();
        image = surroundings.images().get(container.getImage());
        files = Files.createTempDirectory(surroundings.folder(), name() + "-");
        workingFolder = files;
        for (VolumeMount mount : container.getVolumeMounts()) {
            mount(pod.getSpec().getVolumes().stream().filter(each -> each.getName().equals(mount.getName())).findFirst().orElseThrow(),
                    folder(mount.getMountPath()));
        }
    }

    String name() {
        return pod.getMetadata().getName();
    }

    String machine() {
        return pod.getSpec().getNodeName();
    }

    /** Null for the pod of a Job. */
    @Nullable String address() {
        return address;
    }

    /** The current process of the container. */
    RunningProgram program() {
        return program;
    }

    private String hostName() {
        return name() + "." + pod.getSpec().getSubdomain();
    }

    /** Starts the container. A server gets a new address. */
    void start() throws IOException {
        if (!container.getPorts().isEmpty()) {
            address = surroundings.network().attach(hostName());
        }
        for (EnvVar variable : container.getEnv()) {
            environment.put(variable.getName(), value(variable));
        }
        List<String> arguments = new ArrayList<>(container.getArgs().stream().map(this::expanded).toList());
        if (address != null) {
            arguments.addAll(List.of("--bind", address, "--bind-source-addr", address, "--metrics-bind", address));
            // all pods share the cores, and LZF is very slow without C2
            arguments.addAll(List.of("--io-threads", "1", "--rdbcompression", "no"));
            long memoryMb = container.getResources().getLimits().get("memory").getNumericalAmount().longValue() >> 20;
            arguments.addAll(List.of("--memory-limit", memoryMb + "mb"));
            environment.putIfAbsent("GRANARY_HEAP", memoryMb / 4 + "m");
        }
        if (pod.getSpec().getServiceAccountName() != null) {
            Path account = Files.createDirectory(files.resolve("serviceaccount"));
            environment.putAll(surroundings.api().project(pod.getSpec().getServiceAccountName(), account));
            arguments.replaceAll(script -> script.replace("granary rollout", "granary rollout --service-account " + account));
        }
        started = false;
        readiness = Deadline.inMs(-1);
        program = exec(arguments);
    }

    /** Starts a command in the container, as {@code kubectl exec} does. */
    RunningProgram exec(List<String> command) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(image.entrypoint()).directory(workingFolder.toFile());
        command.forEach(word -> builder.command().add(withFolders(word)));
        String hosts = "-Djdk.net.hosts.file=" + surroundings.network().hosts();
        builder.environment().clear();
        builder.environment().putAll(environment);
        builder.environment().putAll(Map.of(
                "PATH", image.bin() + ":" + System.getenv("PATH"), "JAVA25_HOME", System.getProperty("java.home"),
                "JAVA_OPTS", TestLauncher.SHORT_LIFE + " " + hosts, "GRANARY_CLI_OPTS", hosts, "GRANARY_REHEARSAL", "no"));
        return RunningProgram.start(builder, files);
    }

    // ---- volumes ----

    private void mount(Volume volume, Path folder) throws IOException {
        if (volume.getPersistentVolumeClaim() != null) {
            String claim = ControlPlane.NAMESPACE + "/persistentvolumeclaims/" + volume.getPersistentVolumeClaim().getClaimName();
            String bound = surroundings.api().get(claim, PersistentVolumeClaim.class).orElseThrow().getSpec().getVolumeName();
            workingFolder = Files.createDirectories(surroundings.folder().resolve(bound));
            Files.createSymbolicLink(folder, workingFolder);
            return;
        }
        Files.createDirectories(folder);
        if (volume.getEmptyDir() != null) {
            return;
        }
        Map<String, String> contents = volume.getSecret() != null ? secret(volume.getSecret().getSecretName()) : surroundings.api()
                .get(ControlPlane.NAMESPACE + "/configmaps/" + volume.getConfigMap().getName(), ConfigMap.class).orElseThrow().getData();
        for (Map.Entry<String, String> file : contents.entrySet()) {
            Files.writeString(folder.resolve(file.getKey()), withFolders(file.getValue()));
        }
    }

    /** The texts in a Secret; none if it does not exist. */
    private Map<String, String> secret(String name) throws IOException {
        Map<String, String> texts = new HashMap<>();
        surroundings.api().get(ControlPlane.NAMESPACE + "/secrets/" + name, Secret.class).ifPresent(secret -> secret.getData()
                .forEach((key, value) -> texts.put(key, new String(Base64.getDecoder().decode(value), StandardCharsets.UTF_8))));
        return texts;
    }

    private Path folder(String path) {
        return files.resolve(path.substring(1));
    }

    private String withFolders(String text) {
        String changed = text;
        for (VolumeMount mount : container.getVolumeMounts()) {
            changed = changed.replace(mount.getMountPath() + "/", folder(mount.getMountPath()) + "/");
        }
        return changed;
    }

    // ---- environment ----

    private String value(EnvVar variable) throws IOException {
        EnvVarSource source = variable.getValueFrom();
        if (source == null) {
            return variable.getValue() == null ? "" : withFolders(variable.getValue());
        }
        if (source.getSecretKeyRef() != null) {
            return secret(source.getSecretKeyRef().getName()).getOrDefault(source.getSecretKeyRef().getKey(), "");
        }
        return switch (source.getFieldRef().getFieldPath()) {
            case "metadata.name" -> name();
            case "metadata.namespace" -> pod.getMetadata().getNamespace();
            case "spec.nodeName" -> machine();
            case "status.podIP" -> address == null ? "" : address;
            case "metadata.labels['" + Kubernetes.ZONE_LABEL + "']" ->
                    pod.getMetadata().getLabels().getOrDefault(Kubernetes.ZONE_LABEL, "");
            default -> throw new IllegalArgumentException("unknown field " + source.getFieldRef().getFieldPath());
        };
    }

    /** Replaces {@code $(NAME)} by the value of the variable. */
    private String expanded(String argument) {
        String text = argument;
        for (Map.Entry<String, String> variable : environment.entrySet()) {
            text = text.replace("$(" + variable.getKey() + ")", variable.getValue());
        }
        return text;
    }

    // ---- the node ----

    /** Connects with the pod's own password. */
    Connection connect() throws IOException {
        return connect(environment.get("GRANARY_PASSWORD"));
    }

    Connection connect(String password) throws IOException {
        return Connection.open(new Address(address, PodNetwork.CLIENT_PORT), new Access(null, password, ASK_TIMEOUT_MS));
    }

    InfoText info(String section) throws IOException {
        try (Connection connection = connect()) {
            return InfoText.parse(connection.text("INFO", section));
        }
    }

    boolean isPrimary() throws IOException {
        return info("replication").text("role").equals("master");
    }

    /** Probes the container. It stays ready for the shortest time in which a kubelet could reach the failure threshold. */
    boolean isReady() {
        Probe probe = container.getReadinessProbe();
        started = started || passes(container.getStartupProbe());
        if (started && passes(probe)) {
            readiness = Deadline.inSeconds(probe.getPeriodSeconds() * (probe.getFailureThreshold() - 1));
            return true;
        }
        return program.process().isAlive() && !readiness.passed();
    }

    private boolean passes(Probe probe) {
        HTTPGetAction get = probe.getHttpGet();
        int port = container.getPorts().stream().filter(each -> each.getName().equals(get.getPort().getStrVal())).findFirst()
                .map(ContainerPort::getContainerPort).orElseThrow();
        URI uri = URI.create("http://" + address + ":" + port + get.getPath());
        try {
            HttpURLConnection request = (HttpURLConnection) uri.toURL().openConnection();
            int timeoutMs = (int) TimeUnit.SECONDS.toMillis(probe.getTimeoutSeconds());
            request.setConnectTimeout(timeoutMs);
            request.setReadTimeout(timeoutMs);
            try {
                return request.getResponseCode() == HttpURLConnection.HTTP_OK;
            } finally {
                request.disconnect();
            }
        } catch (IOException _) {
            return false;
        }
    }

    // ---- the end ----

    /** The process no longer runs, and its connections stay open, as if its machine had lost its power. */
    void pause() throws IOException {
        RunningProgram.start(new ProcessBuilder("kill", "-STOP", Long.toString(program.process().pid())), files).finish(() -> {});
    }

    /** From any thread. The thread of the pod carries it out in {@link #restartIfAsked}. */
    void askForRestart(boolean losesData) {
        restart = losesData ? Restart.WITHOUT_DATA : Restart.WITH_DATA;
    }

    boolean restartIfAsked() throws IOException {
        if (restart == Restart.NONE) {
            return false;
        }
        program.close();
        if (restart == Restart.WITHOUT_DATA) {
            try (Stream<Path> contents = Files.walk(workingFolder)) {
                for (Path file : contents.skip(1).sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
        restart = Restart.NONE;
        start();
        return true;
    }

    /** Sends SIGTERM. Fails if the process does not end in its grace period. */
    void terminate() throws IOException {
        program.process().destroy();
        if (!Deadline.inSeconds(pod.getSpec().getTerminationGracePeriodSeconds().intValue()).await(() -> !program.process().isAlive())) {
            throw program.failure("has not ended in its grace period");
        }
        surroundings.network().detach(hostName());
    }

    @Override
    public String toString() {
        return name() + " at " + address;
    }

    @Override
    public void close() {
        if (program != null) {
            program.close();
        }
    }
}
