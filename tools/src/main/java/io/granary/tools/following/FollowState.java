package io.granary.tools.following;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reply of a node to CLUSTER FOLLOW STATUS.
 *
 * @param source the server that was named when the cluster began to follow; empty if the cluster follows none
 * @param phase {@code none}, {@code connecting}, {@code copying}, {@code following}, {@code stopped} while no node has a link to the
 *        source, or {@code ended} after a take-over
 * @param links one for each primary of the source
 * @param document the whole reply, for programs
 */
public record FollowState(String source, String phase, List<Link> links, JsonNode document) {

    private static final ObjectMapper JSON = new ObjectMapper();

    /**
     * The copy of one primary. A number is -1 if the nodes do not know it.
     *
     * @param name the name of the link in commands
     * @param runner the node that has the link; null if it is not known
     * @param lagMs how far the cluster is behind this primary
     * @param problem the reason why the link stands still; empty if it does not
     */
    public record Link(String name, String source, @Nullable Address runner, String phase, long keys, long keysTotal, long lagMs,
            String problem) {}

    static FollowState parse(String text) throws IOException {
        JsonNode document = JSON.readTree(text);
        List<Link> links = new ArrayList<>();
        for (JsonNode each : document.path("links")) {
            String source = each.path("source").asText("");
            String runner = each.path("runner").asText("");
            links.add(new Link(each.path("link").asText(source), source, runner.isEmpty() ? null : Address.parse(runner),
                    each.path("phase").asText(""), number(each, "keys"), number(each, "keysTotal"), number(each, "lagMs"),
                    each.path("problem").asText("")));
        }
        return new FollowState(document.path("source").asText(""), document.path("phase").asText("none"), links, document);
    }

    private static long number(JsonNode link, String field) {
        return link.path(field).asLong(-1);
    }

    /** Empty if the cluster belongs to no pair. */
    public Optional<PairState> pair() {
        return document.has("pair") ? Optional.of(PairState.of(document.get("pair"))) : Optional.empty();
    }

    /** Whether the cluster has a source, and refuses writes of clients. */
    public boolean isActive() {
        return !phase.equals("none") && !phase.equals("ended");
    }

    /** Whether the cluster has followed this server and its libraries of functions, until an operator stopped that. */
    public boolean hasLibrariesOf(Address server) {
        return document.path("librariesFrom").asText("").equals(server.host() + ":" + server.port());
    }

    /** Whether the cluster does not have all keys yet. */
    public boolean isCopying() {
        return phase.equals("copying");
    }

    /** Whether the cluster has all keys and follows the changes. */
    public boolean isFollowing() {
        return phase.equals("following") && !links.isEmpty() && links.stream().allMatch(link -> link.phase().equals("following"));
    }

    /** How far the cluster is behind the source, or -1 if a part of the source cannot be reached. */
    public long lagMs() {
        return links.stream().anyMatch(link -> link.lagMs() < 0) ? -1 : links.stream().mapToLong(Link::lagMs).max().orElse(-1);
    }

    /** The reasons why links stand still or why there are none, and why the old server refuses writes. */
    public List<String> problems() {
        Stream<String> refusal = Stream.ofNullable(document.path("refusal").textValue())
                .map(cause -> cause + ". Bring that node back, or repeat granary take-over");
        return Stream.concat(refusal, problemsOfLinks().stream()).toList();
    }

    private List<String> problemsOfLinks() {
        String problem = document.path("problem").asText("");
        return links.isEmpty() && !problem.isEmpty() && !problem.equals("null") ? List.of(problem)
                : links.stream().filter(link -> !link.problem().isEmpty()).map(link -> link.source() + ": " + link.problem()).toList();
    }

    /** Why the nodes had to copy all keys of a primary again. */
    public List<String> newCopies() {
        List<String> reasons = new ArrayList<>();
        for (JsonNode link : document.path("links")) {
            int copies = link.path("newCopies").asInt();
            if (copies > 0) {
                reasons.add("all keys of " + link.path("source").asText() + " were copied again"
                        + (copies == 1 ? "" : ", " + copies + " times") + ": " + link.path("newCopyReason").asText());
            }
        }
        return reasons;
    }

    /** The primaries that have lost the history of their copy. The cluster keeps their keys until the operator decides. */
    public List<String> heldSources() {
        return sourcesWith("held");
    }

    /** The primaries of which the cluster may lack keys, because their snapshot is not loaded to its end. */
    public List<String> incompleteSources() {
        return sourcesWith("incomplete");
    }

    private List<String> sourcesWith(String flag) {
        return document.path("links").valueStream().filter(link -> link.path(flag).asBoolean())
                .map(link -> link.path("source").asText()).toList();
    }

    /** The bytes of snapshots that have arrived. */
    public long bytes() {
        return document.path("links").valueStream().mapToLong(link -> link.path("bytes").asLong()).sum();
    }

    /** The keys copied so far. */
    public long keys() {
        return links.stream().mapToLong(link -> Math.max(0, link.keys())).sum();
    }

    /** The share of the snapshot that was copied, from 0 to 1. */
    public double share() {
        long keysTotal = links.stream().anyMatch(link -> link.keysTotal() < 0) ? 0 : links.stream().mapToLong(Link::keysTotal).sum();
        return keysTotal == 0 ? 0 : Math.min(1, (double) keys() / keysTotal);
    }
}
