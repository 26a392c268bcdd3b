package io.granary.node.process;

import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** The successive {@link MemoryClaim}s of one task on a background thread. Each gets more memory than the one before. */
public final class Claimant {

    private final MemoryClaims claims;
    private @Nullable MemoryClaim previous;

    Claimant(MemoryClaims claims) {
        this.claims = claims;
    }

    /**
     * Waits for the next claim. Returns false at once if the task has to be refused instead. The caller holds no lock of a slot.
     *
     * @param bytes the least amount of free memory that the task needs; 0 if it does not know
     */
    public boolean await(long bytes) {
        MemoryClaim claim = claims.open(bytes, 0, 0, Set.of(), previous);
        if (claim == null) {
            return false;
        }
        for (long pauseNanos = claim.advance(); pauseNanos != MemoryClaim.ENDED; pauseNanos = claim.advance()) {
            LockSupport.parkNanos(pauseNanos);
        }
        previous = claim;
        return true;
    }
}
