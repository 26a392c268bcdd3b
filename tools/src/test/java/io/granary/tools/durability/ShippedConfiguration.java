package io.granary.tools.durability;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.granary.node.config.ConfigLine;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import io.granary.tools.cluster.LocalCluster;
import io.granary.tools.granary.GranaryCli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.yaml.snakeyaml.Yaml;

/**
 * The directives that each shipped way to start Granary gives a node if the user chooses only a password. The package takes that in its
 * file, so its directives have none.
 *
 * <p>The real programs and manifests run against a stand-in for {@code granary-server}, which writes all that it gets into one
 * configuration file. A play of the simulator cannot start programs, so {@link #recordAll} leaves these files in the build directory.
 */
enum ShippedConfiguration {
    UP, IMAGE, COMPOSE, COMPOSE_THREE_NODES, PACKAGE, CHART, KUSTOMIZE, KUSTOMIZE_THREE_NODES;

    private static final Path REPOSITORY = Path.of("").toAbsolutePath().getParent();
    private static final Path RECORDS = Path.of("target", "shipped-configurations").toAbsolutePath();
    private static final ObjectMapper JSON = new ObjectMapper();

    /** Keeps the order in which the server reads its sources. */
    private static final String STAND_IN = """
            #!/bin/sh
            set -eu
            {
                printf '%s\\n' "${GRANARY_LINES_BEFORE:-}"
                case ${1:--} in -*) ;; *) cat "$1"; shift ;; esac
                printf '\\n%s\\n' "${GRANARY_LINES_AFTER:-}"
                for word; do
                    case $word in --*) printf '\\n%s' "${word#--}" ;; *) printf ' "%s"' "$word" ;; esac
                done
            } > "$RECORD.$$"
            mv "$RECORD.$$" "$RECORD"
            """;

    static void recordAll(Path scratch) throws IOException, InterruptedException {
        Files.createDirectories(RECORDS);
        Path standIn = Files.writeString(Files.createDirectory(scratch.resolve("bin")).resolve("granary-server"), STAND_IN);
        Files.setPosixFilePermissions(standIn, PosixFilePermissions.fromString("rwx------"));
        for (ShippedConfiguration configuration : values()) {
            Files.deleteIfExists(configuration.file());
            String output = configuration.record(scratch);
            assertThat(configuration.file()).as(output).exists();
        }
    }

    /** The words of each recorded line. */
    List<List<String>> directives() throws IOException {
        return Files.readAllLines(file()).stream().map(ConfigLine::directive).filter(words -> !words.isEmpty()).toList();
    }

    private Path file() {
        return RECORDS.resolve(name() + ".conf");
    }

    private String record(Path scratch) throws IOException, InterruptedException {
        return switch (this) {
            case UP -> run(scratch, Map.of(), List.of(System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1",
                    "-Dgranary.dist=" + scratch, "-cp", System.getProperty("java.class.path"), GranaryCli.class.getName(),
                    "up", "--data", scratch.resolve("data").toString(), "--port", Integer.toString(NodePorts.next(LocalCluster.NODES))));
            case IMAGE -> enter(scratch, Map.of(), List.of());
            case COMPOSE -> compose(scratch, "docker-compose.yml");
            case COMPOSE_THREE_NODES -> compose(scratch, "deploy/three-nodes/docker-compose.yml");
            case PACKAGE -> service(scratch, REPOSITORY.resolve("packages/debian"));
            case CHART -> pod(scratch, Programs.installed("helm/bin/helm").toString(), "template", "granary",
                    REPOSITORY.resolve("deploy/helm/granary").toString(), "--no-hooks", "--set=auth.existingSecret=granary");
            case KUSTOMIZE -> kustomize(scratch, "deploy/kubernetes");
            case KUSTOMIZE_THREE_NODES -> kustomize(scratch, "deploy/three-nodes");
        };
    }

    private String service(Path scratch, Path debian) throws IOException, InterruptedException {
        String line = Files.readAllLines(debian.resolve("granary.service")).stream().filter(each -> each.startsWith("ExecStart="))
                .findFirst().orElseThrow();
        return run(scratch, Map.of(), Stream.of(line.split(" "))
                .map(word -> word.replace("ExecStart=/usr", scratch.toString()).replace("/etc/granary/", debian + "/")).toList());
    }

    /** The services differ only in their ports and addresses. */
    private String compose(Path scratch, String file) throws IOException, InterruptedException {
        String withDefaults = Files.readString(REPOSITORY.resolve(file)).replaceAll("\\$\\{\\w+:-([^}]*)}", "$1");
        JsonNode service = JSON.<JsonNode>valueToTree(new Yaml().load(withDefaults)).at("/services/node1");
        Map<String, String> environment = new HashMap<>();
        service.path("environment").properties().forEach(variable -> environment.put(variable.getKey(), variable.getValue().asText("")));
        return enter(scratch, environment,
                Stream.concat(service.path("entrypoint").valueStream().skip(1), service.path("command").valueStream())
                        .map(JsonNode::asText).toList());
    }

    private String kustomize(Path scratch, String directory) throws IOException, InterruptedException {
        return pod(scratch, Programs.find("kubectl").toString(), "kustomize", REPOSITORY.resolve(directory).toString());
    }

    /** Starts the container of the StatefulSet that a command prints. Each secret that it requires has the name of its key as its value. */
    private String pod(Path scratch, String... command) throws IOException, InterruptedException {
        List<JsonNode> objects = new ArrayList<>();
        new Yaml().loadAll(run(scratch, Map.of(), List.of(command))).forEach(object -> objects.add(JSON.valueToTree(object)));
        Path volume = Files.createDirectory(scratch.resolve(name()));
        for (Map.Entry<String, JsonNode> file : first("ConfigMap", objects).path("data").properties()) {
            Files.writeString(volume.resolve(file.getKey()), file.getValue().asText());
        }
        JsonNode container = first("StatefulSet", objects).at("/spec/template/spec/containers/0");
        Map<String, String> environment = new HashMap<>();
        for (JsonNode variable : container.path("env")) {
            JsonNode secret = variable.at("/valueFrom/secretKeyRef");
            boolean required = secret.isObject() && !secret.path("optional").asBoolean();
            environment.put(variable.path("name").asText(), (required ? secret.path("key") : variable.path("value")).asText());
        }
        return enter(scratch, environment,
                container.path("args").valueStream().map(word -> word.asText().replace("/etc/granary/", volume + "/")).toList());
    }

    private static JsonNode first(String kind, List<JsonNode> objects) {
        return objects.stream().filter(object -> object.path("kind").asText().equals(kind)).findFirst().orElseThrow();
    }

    private String enter(Path scratch, Map<String, String> environment, List<String> arguments) throws IOException, InterruptedException {
        return run(scratch, environment, Stream.concat(Stream.of(REPOSITORY + "/docker/entrypoint"), arguments.stream()).toList());
    }

    /** Returns the output, whatever the exit code is: {@code granary up} fails, because its nodes end at once. */
    private String run(Path scratch, Map<String, String> environment, List<String> command) throws IOException, InterruptedException {
        Path output = Files.createTempFile(scratch, name(), ".log");
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
        builder.environment().clear();
        builder.environment().putAll(environment);
        builder.environment().merge("GRANARY_PASSWORD", "password", (given, other) -> given.isEmpty() ? other : given);
        builder.environment().putAll(
                Map.of("PATH", scratch + "/bin:/usr/bin:/bin", "HOME", scratch.toString(), "RECORD", file().toString()));
        Process process = builder.start();
        try {
            assertThat(process.waitFor(TIMEOUT_MS, TimeUnit.MILLISECONDS)).as("%s ends", command).isTrue();
        } finally {
            process.destroyForcibly();
        }
        return Files.readString(output);
    }
}
