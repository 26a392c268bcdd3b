package io.granary.node.condition;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tells whether the move of a MIGRATING slot was interrupted, so that the target may have copies of keys that are still here. If a client
 * deleted such a key here, the next request would be redirected to the copy. So a primary does not change these keys. It trusts only the
 * moves that it has seen from their beginning.
 *
 * <p>A source that has stalled may send old values long after it was replaced. It has connected before it checked its lease. So the target
 * takes no keys over connections from before that failover. From any thread.
 */
public final class KeyMoves {

    private final Set<Integer> intact = ConcurrentHashMap.newKeySet();
    private final Set<Integer> reversed = ConcurrentHashMap.newKeySet();
    /** For each slot whose source was replaced, a client ID from that moment. */
    private final Map<Integer, Long> fences = new ConcurrentHashMap<>();

    /** This primary opens a slot that was closed. */
    public void begin(int slot) {
        intact.add(slot);
    }

    /** MIGRATE has sent keys that it could not remove here. */
    public void interrupt(int slot) {
        intact.remove(slot);
    }

    /**
     * From now on, the keys of an open slot move to its owner. Neither node may create a key, because the other one may have it. The mark
     * outlasts the open slot, so a request never sees the open slot without it.
     */
    public void reverse(int slot) {
        reversed.add(slot);
    }

    /** The keys of a slot are about to move away from its owner, or the process that awaited them is gone. */
    public void forward(int slot) {
        reversed.remove(slot);
    }

    public boolean isReversed(int slot) {
        return reversed.contains(slot);
    }

    /** An IMPORTING slot has another owner now. Later connections have a higher ID than {@code clientId}. */
    public void sourceReplaced(int slot, long clientId) {
        fences.put(slot, clientId);
    }

    /** Whether a connection may come from a replaced source of the slot. */
    public boolean isFenced(int slot, long clientId) {
        return clientId < fences.getOrDefault(slot, 0L);
    }

    void interruptAll() {
        intact.clear();
        reversed.clear();
    }

    /** Whether the keys that are left of a MIGRATING slot must not change. */
    public boolean isInterrupted(int slot) {
        return !intact.contains(slot);
    }
}
