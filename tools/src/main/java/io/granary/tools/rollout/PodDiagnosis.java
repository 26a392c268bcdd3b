package io.granary.tools.rollout;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Reason;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Explains why a pod is not ready.
 *
 * @param status why Kubernetes does not run the pod; empty if it does
 * @param probe the URL of the readiness probe; null if the pod has none, or no address
 */
record PodDiagnosis(String status, @Nullable URI probe) {

    private static final int PROBE_TIMEOUT_MS = 2000;
    private static final int REPLY_BYTES_MAX = 1024;

    static PodDiagnosis of(JsonNode pod) {
        Stream<String> scheduling = Streams.stream(pod.at("/status/conditions"))
                .filter(condition -> condition.path("type").asText().equals("PodScheduled")).map(PodDiagnosis::text);
        // the termination message has the end of the log
        Stream<String> containers = Stream.of("/status/initContainerStatuses", "/status/containerStatuses")
                .flatMap(list -> Streams.stream(pod.at(list))).filter(container -> container.path("state").has("waiting"))
                .flatMap(container -> Stream.of(container.at("/state/waiting"), container.at("/lastState/terminated")))
                .map(PodDiagnosis::text);
        String status = Stream.concat(scheduling, containers).filter(text -> !text.isEmpty()).collect(Collectors.joining("; "));
        return new PodDiagnosis(pod.path("metadata").hasNonNull("deletionTimestamp") ? "terminating" : status, probe(pod).orElse(null));
    }

    private static String text(JsonNode state) {
        return state.has("message") ? state.path("reason").asText() + ": " + state.path("message").asText().strip()
                : state.path("reason").asText();
    }

    private static Optional<URI> probe(JsonNode pod) {
        String ip = pod.at("/status/podIP").asText();
        return Streams.stream(pod.at("/spec/containers")).flatMap(container -> {
            JsonNode request = container.at("/readinessProbe/httpGet");
            return Streams.stream(container.path("ports")).filter(port -> !ip.isEmpty() && port.path("name").equals(request.get("port")))
                    .map(port -> URI.create("http://" + new Address(ip, port.path("containerPort").asInt()))
                            .resolve(request.path("path").asText()));
        }).findFirst();
    }

    /** The reason that Kubernetes gives, or else the node's reply to the probe. Kubernetes does not record that reply. */
    String reason() {
        if (!status.isEmpty() || probe == null) {
            return status.isEmpty() ? "starting" : status;
        }
        try {
            HttpURLConnection request = (HttpURLConnection) probe.toURL().openConnection(Proxy.NO_PROXY);
            request.setConnectTimeout(PROBE_TIMEOUT_MS);
            request.setReadTimeout(PROBE_TIMEOUT_MS);
            try {
                InputStream reply = request.getResponseCode() == HttpURLConnection.HTTP_OK ? null : request.getErrorStream();
                return reply == null ? "waiting for its next probe"
                        : new String(reply.readNBytes(REPLY_BYTES_MAX), StandardCharsets.UTF_8).strip();
            } finally {
                request.disconnect();
            }
        } catch (IOException failure) {
            return probe.getPath() + " does not answer: " + Reason.of(failure);
        }
    }
}
