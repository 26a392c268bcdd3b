package io.granary.gossip.state;

import io.granary.gossip.LinkView;
import io.granary.gossip.PingExtension;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** One connection of the bus. */
public final class Link {

    public final long number;
    public final boolean inbound;
    public final long createdMs;

    /** The address of the peer; for an inbound link, its source address. */
    public final String peerIp;

    /** The local address; empty until the connection is established. */
    public String localIp;

    /** The node at the other end; null while the peer has not identified itself. */
    public @Nullable Node node;

    public boolean up;

    /** Whether this node has sent a FAIL about itself on this link. */
    boolean sentFailure;

    /** Whether the peer has advertised on this link that it reads short headers. Its next link may belong to a process that does not. */
    public boolean readsShortHeaders;

    /** The number of this link in the order of creation. It shows which of two links belongs to the newer process of a peer. */
    public long order;

    /** The claims that the peer knew when it last requested a vote on this link; null if it has not sent them. */
    public PingExtension.@Nullable KnownClaims claimsOfCandidate;

    /** The fingerprints of the claims that were sent on this link, and that the peer has not listed as known since. */
    Set<Long> sentClaims = Set.of();

    /** The same for the in-sync records and their fence. */
    Set<PingExtension> sentRecords = Set.of();

    /** The sequence number of the last message with such a claim. */
    public long lastUpdateSequence;
    /** The latest version of the voter list that the peer has sent on this link. */
    public long votersVersion;

    /** The cached view of this link. */
    public @Nullable LinkView view;

    public Link(long number, boolean inbound, long createdMs, String peerIp, String localIp) {
        this.number = number;
        this.inbound = inbound;
        this.createdMs = createdMs;
        this.peerIp = peerIp;
        this.localIp = localIp;
    }

    /** The node at the other end, which is always known for an outbound link. */
    public Node peer() {
        return Objects.requireNonNull(node);
    }

    /** Makes this node resend each claim that the peer does not know. */
    public void resetSentClaims() {
        sentRecords = Set.of();
        sentClaims = Set.of();
    }
}
