package io.granary.tools.rollout;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;

/**
 * A pod of a StatefulSet.
 *
 * @param ip empty until the pod has one
 * @param outdated whether the pod has an earlier revision of the template
 * @param ready false while the pod terminates
 * @param diagnosis asked only if the pod is not ready
 */
record Pod(String name, String uid, String ip, boolean outdated, boolean ready, boolean terminating, PodDiagnosis diagnosis) {

    static Pod of(JsonNode pod, String updateRevision) {
        JsonNode metadata = pod.path("metadata");
        boolean terminating = metadata.hasNonNull("deletionTimestamp");
        boolean ready = Streams.stream(pod.at("/status/conditions"))
                .anyMatch(condition -> condition.path("type").asText().equals("Ready") && condition.path("status").asText().equals("True"));
        return new Pod(metadata.path("name").asText(), metadata.path("uid").asText(), pod.at("/status/podIP").asText(),
                !metadata.at("/labels/controller-revision-hash").asText().equals(updateRevision), ready && !terminating, terminating,
                PodDiagnosis.of(pod));
    }

    int ordinal() {
        return Integer.parseInt(name.substring(name.lastIndexOf('-') + 1));
    }
}
