package io.granary.tools.kubernetes;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarSource;
import io.fabric8.kubernetes.api.model.HTTPGetAction;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.TestLauncher;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One pod, run as the kubelet runs it: a process with the arguments, environment and volumes of the manifest. Folders of the container
 * are folders below {@code files}, and their names are replaced in arguments and in files of the ConfigMap. Instead of a network of its
 * own, the process gets an address by further arguments.
 */
final class SimulatedPod {

    private static final int LOG_CHARS = 4000;
    private static final int ASK_TIMEOUT_MS = 5000;

    private final String name;
    private final Path files;
    private final PodSpec spec;
    private final Container container;
    private final Surroundings surroundings;
    private Process process;
    private String address;

    /**
     * What all pods share.
     *
     * @param zones the zones of the machines, which the pods use in turn
     * @param certificate the folder with the files of the Secret {@code granary-tls}; null without encryption
     */
    record Surroundings(Manifests manifests, ContainerImage image, PodNetwork network, String service, String password,
            List<String> zones, @Nullable Path certificate) {}

    SimulatedPod(String name, Path files, PodSpec spec, Surroundings surroundings) {
        this.name = name;
        this.files = files;
        this.spec = spec;
        this.container = spec.getContainers().getFirst();
        this.surroundings = surroundings;
    }

    private String hostName() {
        return name + "." + surroundings.service();
    }

    /** Starts the container at a new address. */
    void start() throws IOException {
        address = surroundings.network().attach(hostName());
        mountVolumes();
        Map<String, String> environment = environment();
        List<String> command = new ArrayList<>(List.of(surroundings.image().entrypoint()));
        for (String argument : container.getArgs()) {
            command.add(withFolders(expanded(argument, environment)));
        }
        command.addAll(List.of("--bind", address, "--bind-source-addr", address, "--metrics-bind", address));
        ProcessBuilder builder = new ProcessBuilder(command).directory(folder("/data").toFile())
                .redirectErrorStream(true).redirectOutput(Redirect.appendTo(log().toFile()));
        environment.put("PATH", surroundings.image().bin() + ":" + System.getenv("PATH"));
        environment.put("JAVA25_HOME", System.getProperty("java.home"));
        environment.put("JAVA_OPTS", TestLauncher.SHORT_LIFE + " -Djdk.net.hosts.file=" + surroundings.network().hosts());
        builder.environment().clear();
        builder.environment().putAll(environment);
        process = builder.start();
    }

    private Path log() {
        return files.resolve("log");
    }

    // ---- volumes ----

    private void mountVolumes() throws IOException {
        for (VolumeMount mount : container.getVolumeMounts()) {
            Files.createDirectories(folder(mount.getMountPath()));
        }
        for (Volume volume : spec.getVolumes()) {
            if (volume.getConfigMap() != null) {
                ConfigMap map = surroundings.manifests().named(ConfigMap.class, volume.getConfigMap().getName());
                for (Map.Entry<String, String> file : map.getData().entrySet()) {
                    Files.writeString(folder(mountPath(volume)).resolve(file.getKey()), withFolders(file.getValue()));
                }
            } else if (volume.getSecret() != null && surroundings.certificate() != null) {
                for (String file : List.of("tls.crt", "tls.key", "ca.crt")) {
                    Files.copy(surroundings.certificate().resolve(file), folder(mountPath(volume)).resolve(file),
                            StandardCopyOption.REPLACE_EXISTING);
                }
            }
        }
    }

    private String mountPath(Volume volume) {
        return container.getVolumeMounts().stream().filter(mount -> mount.getName().equals(volume.getName())).findFirst()
                .orElseThrow().getMountPath();
    }

    private Path folder(String path) {
        return files.resolve(path.substring(1));
    }

    private String withFolders(String text) {
        String changed = text;
        List<String> paths = container.getVolumeMounts().stream().map(VolumeMount::getMountPath)
                .sorted(Comparator.comparingInt(String::length).reversed()).toList();
        for (String path : paths) {
            changed = changed.replace(path + "/", folder(path) + "/");
        }
        return changed;
    }

    /** Deletes the volume with the data of a pod that is down. */
    void loseVolume() throws IOException {
        try (Stream<Path> contents = Files.walk(folder("/data"))) {
            for (Path file : contents.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    // ---- environment ----

    private Map<String, String> environment() {
        Map<String, String> values = new LinkedHashMap<>();
        for (EnvVar variable : container.getEnv()) {
            values.put(variable.getName(), variable.getValue() != null ? variable.getValue() : value(variable.getValueFrom()));
        }
        return values;
    }

    private String value(EnvVarSource source) {
        if (source.getSecretKeyRef() != null) {
            return surroundings.password();
        }
        return switch (source.getFieldRef().getFieldPath()) {
            case "metadata.name" -> name;
            case "metadata.namespace" -> "default";
            case "metadata.labels['topology.kubernetes.io/zone']" -> zone();
            default -> throw new IllegalArgumentException("unknown field " + source.getFieldRef().getFieldPath());
        };
    }

    /** The zone of the machine; empty if the machines have none. */
    String zone() {
        List<String> zones = surroundings.zones();
        int ordinal = Integer.parseInt(name.substring(name.lastIndexOf('-') + 1));
        return zones.isEmpty() ? "" : zones.get(ordinal % zones.size());
    }

    /** Replaces {@code $(NAME)} by the value of the variable. */
    private static String expanded(String argument, Map<String, String> environment) {
        String text = argument;
        for (Map.Entry<String, String> variable : environment.entrySet()) {
            text = text.replace("$(" + variable.getKey() + ")", variable.getValue());
        }
        return text;
    }

    // ---- the node ----

    boolean isPrimary() throws IOException {
        Access access = new Access(null, surroundings.password(), ASK_TIMEOUT_MS);
        try (Connection connection = Connection.open(new Address(address, PodNetwork.CLIENT_PORT), access)) {
            return connection.text("INFO", "replication").contains("role:master");
        }
    }

    // ---- probes ----

    /** Waits until the container has started and is ready, in the time that its probes allow. */
    void awaitReady(int seconds) throws IOException {
        Probe startup = container.getStartupProbe();
        if (!Deadline.inSeconds(startup.getPeriodSeconds() * startup.getFailureThreshold()).await(() -> passes(startup))) {
            throw new IOException(name + " would be restarted, because it does not start:\n" + lastWords());
        }
        if (!Deadline.inSeconds(seconds).await(() -> passes(container.getReadinessProbe()))) {
            throw new IOException(name + " is not ready after " + seconds + " s: " + reason() + "\n" + lastWords());
        }
    }

    /** Whether the liveness probe passes. */
    boolean isAlive() throws IOException {
        return passes(container.getLivenessProbe());
    }

    private boolean passes(Probe probe) throws IOException {
        if (!process.isAlive()) {
            throw new IOException(name + " has ended with status " + process.exitValue() + ":\n" + lastWords());
        }
        try {
            return request(probe).getResponseCode() == HttpURLConnection.HTTP_OK;
        } catch (IOException _) {
            return false;
        }
    }

    private String reason() throws IOException {
        try (var body = request(container.getReadinessProbe()).getErrorStream()) {
            return body == null ? "" : new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    private HttpURLConnection request(Probe probe) throws IOException {
        HTTPGetAction get = probe.getHttpGet();
        int port = container.getPorts().stream().filter(each -> each.getName().equals(get.getPort().getStrVal())).findFirst()
                .map(ContainerPort::getContainerPort).orElseThrow();
        HttpURLConnection request = (HttpURLConnection) URI.create("http://" + address + ":" + port + get.getPath()).toURL().openConnection();
        int timeoutMs = (int) TimeUnit.SECONDS.toMillis(probe.getTimeoutSeconds());
        request.setConnectTimeout(timeoutMs);
        request.setReadTimeout(timeoutMs);
        return request;
    }

    /** The end of the log. */
    String lastWords() throws IOException {
        String all = Files.readString(log());
        return all.substring(Math.max(0, all.length() - LOG_CHARS));
    }

    // ---- the end ----

    /** The process no longer runs, and its connections stay open, as if its machine had lost its power. */
    void pause() throws IOException, InterruptedException {
        if (new ProcessBuilder("kill", "-STOP", Long.toString(process.pid())).inheritIO().start().waitFor() != 0) {
            throw new IOException("cannot pause " + this);
        }
    }

    /** Sends SIGTERM. */
    void terminate() {
        process.destroy();
    }

    /** Waits until the process has ended. Returns false, and kills the process, if it takes longer than the grace period. */
    boolean awaitEnd() throws IOException, InterruptedException {
        boolean ended = process.waitFor(spec.getTerminationGracePeriodSeconds(), TimeUnit.SECONDS);
        if (!ended) {
            kill();
        }
        surroundings.network().detach(hostName());
        return ended;
    }

    /** Ends the process at once, as when its machine dies. */
    void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    @Override
    public String toString() {
        return name + " at " + address;
    }
}
