package io.granary.node.cluster;

import java.util.List;

/**
 * The passwords of a node as keys for the {@link BusHandshake}, at one moment. {@link BusPasswords} derives them.
 *
 * @param required whether a peer has to prove a key
 * @param current the keys that admit any peer
 * @param former the keys that admit only a member, which may have missed a rotation
 * @param offered the keys that this node proves: those above, and others that only a peer may accept; at most {@link #MAX}
 */
public record BusKeys(boolean required, List<String> current, List<String> former, List<String> offered) {

    static final int MAX = 32;
    static final BusKeys NONE = new BusKeys(false, List.of(), List.of(), List.of());

    /** What the keys that a peer has proven are worth. */
    enum Proof { NONE, FORMER, CURRENT }

    Proof proofOf(List<String> proven) {
        return proven.stream().anyMatch(current::contains) ? Proof.CURRENT
                : proven.stream().anyMatch(former::contains) ? Proof.FORMER : Proof.NONE;
    }

    /** Whether a link without a proof may have another result now than with the earlier keys. */
    boolean exceeds(BusKeys earlier) {
        return (required && !earlier.required) || !earlier.offered.containsAll(offered);
    }

    /** Never shows the keys. */
    @Override
    public String toString() {
        return offered.size() + " keys";
    }
}
