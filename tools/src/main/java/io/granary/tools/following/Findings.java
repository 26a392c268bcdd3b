package io.granary.tools.following;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;

/**
 * What the nodes have found out about a take-over, before or after it.
 *
 * @param gaps the ways in which the old servers could accept writes afterwards
 * @param warnings what else the operator has to know
 */
public record Findings(List<String> gaps, List<String> warnings) {

    /** Joins the replies to CLUSTER FOLLOW CHECK or TAKEOVER. */
    public static Findings of(List<JsonNode> replies) {
        List<String> gaps = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        for (JsonNode reply : replies) {
            reply.path("gaps").forEach(gap -> gaps.add(gap.asText()));
            reply.path("warnings").forEach(warning -> warnings.add(warning.asText()));
            if (reply.has("problem")) {
                warnings.add("a take-over would fail now: " + reply.path("problem").asText());
            }
        }
        return new Findings(gaps, warnings.stream().distinct().toList());
    }
}
