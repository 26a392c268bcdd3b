package io.granary.tools.rollout;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The few requests that a rollout sends to the API server, as the service account of its pod. */
public final class KubernetesApi implements AutoCloseable {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long REPLY_BYTES_MAX = 32 << 20;
    private static final int TOO_MANY_REQUESTS = 429;
    private static final int POLL_MS = 500;

    private final URI server;
    private final Path account;
    private final String namespace;
    private final HttpClient client;
    private final Supplier<Deadline> deadlines;

    /** Requests that are safe to repeat. */
    interface Requests<T> {
        T send() throws IOException;
    }

    /** A failure that may pass: an unavailable API server, or an eviction that the disruption budget forbids for now. */
    static final class TryLater extends IOException {

        private static final long serialVersionUID = 1L;

        TryLater(String reason) {
            super(reason);
        }
    }

    /**
     * @param account the directory with the files {@code token}, {@code ca.crt} and {@code namespace}
     * @param deadlines limits each wait
     */
    public KubernetesApi(URI server, Path account, Supplier<Deadline> deadlines) throws IOException {
        this.server = server;
        this.account = account;
        this.deadlines = deadlines;
        namespace = Files.readString(account.resolve("namespace")).strip();
        client = HttpClient.newBuilder().sslContext(trusting(account.resolve("ca.crt"))).version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(TIMEOUT).build();
    }

    /** Unlike the connections to nodes, this context also verifies the server's name. */
    private static SSLContext trusting(Path authorities) throws IOException {
        try (InputStream in = Files.newInputStream(authorities)) {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (Certificate authority : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("ca-" + store.size(), authority);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException failure) {
            throw new IOException(authorities + ": " + failure.getMessage(), failure);
        }
    }

    /** Outlasts a restart of the API server, and the time that a new pod waits for its network. */
    <T> T retrying(Requests<T> requests) throws IOException {
        Deadline deadline = deadlines.get();
        while (true) {
            try {
                return requests.send();
            } catch (TryLater failure) {
                if (deadline.passed()) {
                    throw failure;
                }
                Deadline.pause(POLL_MS);
            }
        }
    }

    /** Deletes a Job if it exists, and waits until its pods have ended. */
    public void cancelJob(String name) throws IOException {
        Deadline deadline = deadlines.get();
        String job = "jobs/" + encoded(name);
        retrying(() -> send(request("apis/batch/v1", job + "?propagationPolicy=Foreground").DELETE()));
        while (!retrying(() -> send(request("apis/batch/v1", job))).isMissingNode()) {
            if (deadline.passed()) {
                throw new IOException("the Job " + name + " has not ended in time");
            }
            Deadline.pause(POLL_MS);
        }
    }

    /** Empty if the StatefulSet does not exist. */
    Optional<StatefulSet> statefulSet(String name) throws IOException {
        JsonNode set = send(request("apis/apps/v1", "statefulsets/" + encoded(name)));
        if (set.isMissingNode()) {
            return Optional.empty();
        }
        String selector = set.at("/spec/selector/matchLabels").properties().stream()
                .map(label -> label.getKey() + "=" + label.getValue().asText()).collect(Collectors.joining(","));
        return Optional.of(StatefulSet.of(set, send(request("api/v1", "pods?labelSelector=" + encoded(selector)))));
    }

    /** The number of pods that a StatefulSet demands; 0 if it does not exist. */
    public int replicas(String name) throws IOException {
        return retrying(() -> send(request("apis/apps/v1", "statefulsets/" + encoded(name)))).at("/spec/replicas").asInt();
    }

    /** Sets the number of pods, if the StatefulSet exists. */
    public void scale(String name, int replicas) throws IOException {
        retrying(() -> patchStatefulSet(name, JSON.valueToTree(Map.of("spec", Map.of("replicas", replicas)))));
        disownReplicas(name);
    }

    /** Removes all field managers of {@code replicas}. Otherwise the next server-side apply of another number would be a conflict. */
    private void disownReplicas(String name) throws IOException {
        retrying(() -> {
            JsonNode metadata = send(request("apis/apps/v1", "statefulsets/" + encoded(name))).path("metadata");
            ObjectNode patch = JSON.createObjectNode();
            ObjectNode changed = patch.putObject("metadata").put("resourceVersion", metadata.path("resourceVersion").asText());
            for (JsonNode manager : metadata.path("managedFields")) {
                if (manager.path("fieldsV1") instanceof ObjectNode fields && fields.path("f:spec") instanceof ObjectNode spec
                        && spec.without("f:replicas").isEmpty()) {
                    fields.remove("f:spec");
                }
                changed.withArrayProperty("managedFields").add(manager);
            }
            return patchStatefulSet(name, patch);
        });
    }

    private JsonNode patchStatefulSet(String name, JsonNode patch) throws IOException {
        return send(request("apis/apps/v1", "statefulsets/" + encoded(name)).header("Content-Type", "application/merge-patch+json")
                .method("PATCH", HttpRequest.BodyPublishers.ofString(patch.toString())));
    }

    /** Needs only the permission to list pods. */
    Optional<Pod> pod(String name) throws IOException {
        JsonNode pods = send(request("api/v1", "pods?fieldSelector=" + encoded("metadata.name=" + name)));
        return Optional.ofNullable(pods.path("items").get(0)).map(pod -> Pod.of(pod, ""));
    }

    boolean hasConfigMap(String name) throws IOException {
        return !send(request("api/v1", "configmaps/" + encoded(name))).isMissingNode();
    }

    /** Returns false if the namespace no longer exists. */
    boolean createConfigMap(String name) throws IOException {
        return !post("configmaps", Map.of("apiVersion", "v1", "kind", "ConfigMap", "metadata", Map.of("name", name))).isMissingNode();
    }

    /** Returns whether it existed. */
    boolean deleteConfigMap(String name) throws IOException {
        return !send(request("api/v1", "configmaps/" + encoded(name)).DELETE()).isMissingNode();
    }

    /** The precondition protects a successor with the same name. */
    void evict(Pod pod) throws IOException {
        post("pods/" + pod.name() + "/eviction", Map.of("apiVersion", "policy/v1", "kind", "Eviction",
                "metadata", Map.of("name", pod.name()), "deleteOptions", Map.of("preconditions", Map.of("uid", pod.uid()))));
    }

    private JsonNode post(String path, Map<String, Object> object) throws IOException {
        return send(request("api/v1", path).header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(object))));
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    /** Reads the token each time, because the kubelet renews it. */
    private HttpRequest.Builder request(String group, String path) throws IOException {
        return HttpRequest.newBuilder(server.resolve("/" + group + "/namespaces/" + namespace + "/" + path))
                .timeout(TIMEOUT).header("Authorization", "Bearer " + Files.readString(account.resolve("token")).strip());
    }

    /** Returns a missing node for an object that does not exist. */
    private JsonNode send(HttpRequest.Builder request) throws IOException {
        HttpResponse<String> reply;
        try {
            reply = client.send(request.build(), HttpResponse.BodyHandlers.limiting(HttpResponse.BodyHandlers.ofString(), REPLY_BYTES_MAX));
        } catch (IOException failure) {
            throw new TryLater("the API server at " + server + " does not answer (" + failure + ")");
        } catch (InterruptedException interrupt) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", interrupt);
        }
        int status = reply.statusCode();
        if (status < HttpURLConnection.HTTP_MULT_CHOICE) {
            return JSON.readTree(reply.body());
        }
        if (status == HttpURLConnection.HTTP_NOT_FOUND) {
            return JSON.missingNode();
        }
        String reason = "Kubernetes answers " + status + ": "
                + (reply.body().startsWith("{") ? JSON.readTree(reply.body()).path("message").asText() : reply.body().strip());
        boolean passes = status == TOO_MANY_REQUESTS || status == HttpURLConnection.HTTP_CONFLICT
                || status >= HttpURLConnection.HTTP_INTERNAL_ERROR;
        throw passes ? new TryLater(reason) : new IOException(reason);
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}
