package io.granary.tools.kubernetes;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.LogicalType;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.CronJob;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.policy.v1.PodDisruptionBudget;
import io.granary.node.config.Configuration;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.yaml.snakeyaml.Yaml;

/**
 * The objects that Helm or {@code kubectl apply -k} sends to Kubernetes. As in Kubernetes, a field that does not exist or has another type
 * is an error.
 */
record Manifests(List<Object> objects) {

    /** The fields of this kind that the manifests use. */
    record NetworkPolicy(String apiVersion, String kind, ObjectMeta metadata, Spec spec) {

        record Spec(LabelSelector podSelector, List<String> policyTypes, List<Rule> ingress) {}

        record Rule(List<Peer> from, List<Port> ports) {}

        record Peer(LabelSelector podSelector) {}

        record Port(int port) {}
    }

    private static final Map<String, Class<?>> KINDS = Map.of(
            "v1/ConfigMap", ConfigMap.class,
            "v1/Secret", Secret.class,
            "v1/Service", Service.class,
            "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy", JsonNode.class,
            "admissionregistration.k8s.io/v1/ValidatingAdmissionPolicyBinding", JsonNode.class,
            "apps/v1/StatefulSet", StatefulSet.class,
            "batch/v1/Job", Job.class,
            "batch/v1/CronJob", CronJob.class,
            "networking.k8s.io/v1/NetworkPolicy", NetworkPolicy.class,
            "policy/v1/PodDisruptionBudget", PodDisruptionBudget.class);

    private static final ObjectMapper STRICT = JsonMapper.builder()
            .annotationIntrospector(new WithoutUnknownFields())
            .addModule(new SimpleModule().addDeserializer(Quantity.class, new QuantityReader()))
            // YAML reads an unquoted "yes" as a boolean, and Kubernetes accepts none as a text
            .withCoercionConfig(LogicalType.Textual, config -> List.of(
                    CoercionInputShape.Boolean, CoercionInputShape.Integer, CoercionInputShape.Float).forEach(
                    shape -> config.setCoercion(shape, CoercionAction.Fail)))
            .build();

    /** A quantity may be a text or a number. The model's own reader is for Jackson 3. */
    private static final class QuantityReader extends JsonDeserializer<Quantity> {
        @Override
        public Quantity deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            return new Quantity(parser.getText());
        }
    }

    /** The classes of the model keep unknown fields in a map, so Jackson would not report them. */
    private static final class WithoutUnknownFields extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1;

        @Override
        public Boolean hasAnySetter(Annotated member) {
            return false;
        }
    }

    /** Builds a folder with {@code kubectl kustomize}. */
    static Manifests built(Path folder) throws IOException, InterruptedException {
        return printedByKubectl("kustomize", folder.toString());
    }

    static Manifests printedByKubectl(String... arguments) throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder(Programs.find("kubectl").toString()).redirectError(Redirect.INHERIT);
        command.command().addAll(List.of(arguments));
        Process kubectl = command.start();
        String yaml = new String(kubectl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (kubectl.waitFor() != 0) {
            throw new IOException(command.command() + " failed");
        }
        return parse(yaml);
    }

    static Manifests parse(String yaml) throws IOException {
        List<Object> objects = new ArrayList<>();
        for (Object document : new Yaml().loadAll(yaml)) {
            JsonNode tree = STRICT.valueToTree(document);
            String kind = tree.path("apiVersion").asText() + "/" + tree.path("kind").asText();
            Class<?> type = KINDS.get(kind);
            if (type == null) {
                throw new IOException("no object of the kind " + kind + " is expected");
            }
            objects.add(STRICT.treeToValue(tree, type));
        }
        return new Manifests(objects);
    }

    /** What a pod reads from its ConfigMap. With {@code tls}, the operator has enabled the line that includes {@code tls.conf}. */
    Configuration configuration(Path volume, boolean tls) throws IOException {
        for (ConfigMap files : all(ConfigMap.class)) {
            for (Map.Entry<String, String> file : files.getData().entrySet()) {
                String text = tls ? file.getValue().replace("# include /etc", "include /etc") : file.getValue();
                Files.writeString(volume.resolve(file.getKey()), text.replace("/etc/granary/", volume + "/"));
            }
        }
        List<String> arguments = all(StatefulSet.class).getFirst().getSpec().getTemplate().getSpec().getContainers().getFirst().getArgs();
        return Configuration.of(arguments.getFirst().replace("/etc/granary/", volume + "/"));
    }

    <T> List<T> all(Class<T> type) {
        return objects.stream().filter(type::isInstance).map(type::cast).toList();
    }

    <T extends HasMetadata> T named(Class<T> type, String name) {
        return all(type).stream().filter(object -> object.getMetadata().getName().equals(name)).findFirst()
                .orElseThrow(() -> new IllegalArgumentException("there is no " + type.getSimpleName() + " " + name));
    }
}
