package io.granary.node.features.following.link;

import io.granary.gossip.NodeView;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The status of a link at one moment.
 *
 * @param link the name of the link
 * @param upstream the address of the server that this node receives from
 * @param phase what the link does
 * @param keys the keys of the snapshot that were sent
 * @param keysTotal about how many keys the snapshot has; -1 if that is not known
 * @param bytes the bytes of the snapshot that have arrived
 * @param bytesTotal the length of the snapshot; 0 if the upstream has not announced it
 * @param bytesPerSecond what arrives from the upstream
 * @param offset the offset of the upstream up to which the owners have everything; -1 while the snapshot is copied
 * @param upstreamOffset the end of the upstream's log, as far as it is known here
 * @param problem why the link is stalled, or null
 * @param newCopies how often this node had to copy all keys again
 * @param newCopyReason why it had to do so the last time, or null
 * @param held whether the link waits for the operator to allow a new copy
 * @param incomplete whether reads can miss keys, because a snapshot is not loaded to its end
 * @param breakSeconds how long the connection may be lost without a new copy; -1 if that is not known
 */
public record LinkStatus(
        String link, String upstream, Phase phase, long keys, long keysTotal, long bytes, long bytesTotal, long bytesPerSecond, long offset,
        long upstreamOffset, long lagMs, @Nullable String problem, int newCopies, @Nullable String newCopyReason, boolean held,
        boolean incomplete, long breakSeconds) {

    /** A silent upstream shows no other symptom until {@code repl-timeout} has passed. */
    private static final long LAG_MS_MAX = 10_000;

    private static final long UNKNOWN = -1;

    public enum Phase {
        /** The runner does not know the progress of the earlier one yet. */
        CONNECTING,
        /** The owners do not have the whole snapshot. */
        COPYING,
        FOLLOWING;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public String json(NodeView runner) {
        return new Json()
                .put("link", link)
                .put("source", upstream)
                .put("runner", runner.address())
                .put("phase", phase.text())
                .put("keys", keys)
                .put("keysTotal", keysTotal)
                .put("bytes", bytes)
                .put("bytesTotal", bytesTotal == 0 ? UNKNOWN : bytesTotal)
                .put("bytesPerSecond", bytesPerSecond)
                .put("offset", offset)
                .put("sourceOffset", upstreamOffset)
                .put("lagMs", phase == Phase.FOLLOWING ? lagMs : UNKNOWN)
                .put("problem", problem)
                .put("newCopies", newCopies)
                .put("newCopyReason", newCopyReason)
                .put("held", held)
                .put("incomplete", incomplete)
                .put("breakSeconds", breakSeconds)
                .toString();
    }

    /** Why the first link that does not keep up fails to do so; null if all keep up. */
    static @Nullable String stall(List<LinkStatus> links) {
        return links.stream().map(link -> {
            boolean late = link.phase() == Phase.FOLLOWING && link.lagMs() > LAG_MS_MAX;
            String reason = link.problem() == null && late ? "the cluster is " + link.lagMs() / 1000 + " s behind" : link.problem();
            return reason == null || links.size() == 1 ? reason : link.upstream() + ": " + reason;
        }).filter(Objects::nonNull).findFirst().orElse(null);
    }
}
