package io.granary.tools.rollout;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A StatefulSet with its pods, in the order of their ordinals.
 *
 * @param observed whether the controller has seen the latest specification. Until then, outdated pods look current
 */
record StatefulSet(int replicas, boolean observed, JsonNode annotations, List<Pod> pods, String image) {

    private static final Pattern VERSION_TAG = Pattern.compile("granary[^/:]*:v?(\\d+\\.\\d+\\.\\d+)[^/]*$");

    static StatefulSet of(JsonNode set, JsonNode podList) {
        // the selector may also match the pods of Jobs
        Pattern own = Pattern.compile(Pattern.quote(set.at("/metadata/name").asText()) + "-\\d{1,9}");
        List<Pod> pods = Streams.stream(podList.path("items")).map(pod -> Pod.of(pod, set.at("/status/updateRevision").asText()))
                .filter(pod -> own.matcher(pod.name()).matches()).sorted(Comparator.comparingInt(Pod::ordinal)).toList();
        return new StatefulSet(set.at("/spec/replicas").asInt(),
                set.at("/status/observedGeneration").asLong() == set.at("/metadata/generation").asLong(),
                set.at("/metadata/annotations"), pods, set.at("/spec/template/spec/containers/0/image").asText());
    }

    /** The version that new pods will run, if their image is named after Granary, and its tag is a version. */
    Optional<String> version() {
        return VERSION_TAG.matcher(image).results().map(tag -> tag.group(1)).findFirst();
    }
}
