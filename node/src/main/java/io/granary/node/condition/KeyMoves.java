package io.granary.node.condition;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tells whether the move of a MIGRATING slot was interrupted, so that the target may have copies of keys that are still here. If a client
 * deleted such a key here, the next request would be redirected to the copy. So a primary with a write quorum does not change these keys.
 * It trusts only the moves that it has seen from their beginning. From any thread.
 */
public final class KeyMoves {

    private final Set<Integer> intact = ConcurrentHashMap.newKeySet();

    /** This primary opens a slot that was closed. */
    public void begin(int slot) {
        intact.add(slot);
    }

    /** MIGRATE has sent keys that it could not remove here. */
    public void interrupt(int slot) {
        intact.remove(slot);
    }

    void interruptAll() {
        intact.clear();
    }

    boolean isInterrupted(int slot) {
        return !intact.contains(slot);
    }
}
