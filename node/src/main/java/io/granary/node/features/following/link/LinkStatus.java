package io.granary.node.features.following.link;

import io.granary.gossip.NodeView;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How far a link is at one moment.
 *
 * @param link the name of the link
 * @param upstream the address of the server that this node receives from
 * @param phase what the link does
 * @param keys the keys of the snapshot that were sent
 * @param keysTotal about how many keys the snapshot has; -1 if that is not known
 * @param bytes the bytes of the snapshot that have arrived
 * @param bytesTotal the length of the snapshot; 0 if the upstream has not told it
 * @param bytesPerSecond what arrives from the upstream
 * @param offset the offset of the upstream up to which the owners have everything; -1 while the snapshot is copied
 * @param upstreamOffset the end of the upstream's log, as far as it is known here
 * @param problem why the link stands still, or null
 * @param newCopies how often this node had to copy all keys again
 * @param newCopyReason why it had to do so the last time, or null
 * @param held whether the link waits for the operator to allow a new copy
 * @param incomplete whether reads can miss keys, because a snapshot is not loaded to its end
 * @param breakSeconds how long the connection may be lost without a new copy; -1 if that is not known
 */
record LinkStatus(
        String link, String upstream, Phase phase, long keys, long keysTotal, long bytes, long bytesTotal, long bytesPerSecond, long offset,
        long upstreamOffset, long lagMs, @Nullable String problem, int newCopies, @Nullable String newCopyReason, boolean held,
        boolean incomplete, long breakSeconds) {

    private static final long UNKNOWN = -1;

    enum Phase {
        /** The runner does not know yet how far an earlier one has come. */
        CONNECTING,
        /** The owners do not have the whole snapshot. */
        COPYING,
        FOLLOWING;

        String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    String json(NodeView runner) {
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
}
