package io.granary.node.condition;

import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.Keyspace;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Waits until the last write that began before a pause has ended.
 *
 * <p>A command with keys checks for a pause again when it holds the lock of its slot. So this class sets the pause first and
 * then passes each lock once: after that, no earlier write is running. Commands that take locks in their body (EXEC, FLUSHALL)
 * use a {@link Gate} instead, one for each event loop. They enter the gate before they check for a pause, and the pause is set
 * before this class checks the gates. So either the command sees the pause, or this class sees the command.
 */
public final class PauseBarrier {

    private static final long POLL_NANOS = 20_000;

    private final Keyspace keyspace;
    private final List<Gate> gates = new CopyOnWriteArrayList<>();
    private final AtomicInteger transfers = new AtomicInteger();
    private volatile Pops pops = (_, _, _) -> true;

    /** What is about to leave this node. */
    public enum Leaving {
        /** All data go to a successor or a file, together with their delivery records. */
        NODE,
        /** Some keys go to another server. */
        KEYS,
        /** Slots go to another shard, which gets no delivery records. */
        SLOTS
    }

    /** The pops whose replies are on their way. */
    @FunctionalInterface
    public interface Pops {
        /**
         * Returns whether no element of these pops can return any more.
         *
         * @param queues the keys whose pops it waits for
         */
        boolean settle(IntPredicate slots, Predicate<byte[]> queues, Leaving leaving);
    }

    public PauseBarrier(Keyspace keyspace) {
        this.keyspace = keyspace;
    }

    /** Tells whether an event loop is running a write that takes its locks itself. */
    public static final class Gate {

        private volatile boolean inside;

        public void enter() {
            inside = true;
        }

        public void leave() {
            inside = false;
        }
    }

    /** Creates the gate of an event loop. */
    public Gate gate() {
        Gate gate = new Gate();
        gates.add(gate);
        return gate;
    }

    /**
     * Waits for writes that were running when the pause was set. The caller must not hold the lock of any slot. It must not be
     * a thread on which others depend, because a long command can delay it.
     */
    public void await() {
        for (int i = 0; i < keyspace.stripes(); i++) {
            keyspace.stripe(i).pass();
        }
        awaitGates();
    }

    /** Like {@link #await()}, for writes to held slots. */
    public void await(SlotSet slots) {
        if (slots.size() >= keyspace.stripes()) {
            await();
            return;
        }
        slots.forEach(slot -> keyspace.lock(slot).pass());
        awaitGates();
    }

    // ---- replies to pops ----

    public void pops(Pops ofNode) {
        pops = ofNode;
    }

    /**
     * Waits for a short time until the replies to the earlier pops have arrived, and logs that, so that the next owner of the data does not
     * repeat them. Call this after {@link #await()}, and before the end of the log is announced. Not for an event loop.
     */
    public void settlePops() {
        pops.settle(_ -> true, _ -> true, Leaving.NODE);
    }

    /** As {@link #settlePops()}, for held slots. Returns false if elements may still return to one of their keys. */
    public boolean settlePops(SlotSet slots) {
        return pops.settle(slots::contains, _ -> true, Leaving.SLOTS);
    }

    /**
     * As {@link #settlePops()}, for some keys of a held slot, after {@link #transferBegins}. Returns false if elements may still return to
     * one of them.
     */
    public boolean settlePops(int slot, List<byte[]> keys) {
        if (keyspace.deliveries().isEmpty()) {
            return true;
        }
        Set<ByteBuffer> names = keys.stream().map(ByteBuffer::wrap).collect(Collectors.toSet());
        return pops.settle(each -> each == slot, key -> names.contains(ByteBuffer.wrap(key)), Leaving.KEYS);
    }

    /** Whether this process has had a delivery record, of its own or of its primary. */
    public boolean hasSeenPops() {
        return keyspace.deliveries().wasUsed();
    }

    // ---- keys on their way to another server ----

    /**
     * Reports that keys are about to be sent to another server (MIGRATE). They are deleted here after they have arrived. The
     * caller must check for a pause after this call. Then either the caller sees the pause, or the thread that has set the
     * pause sees the transfer.
     */
    public void transferBegins() {
        transfers.incrementAndGet();
    }

    /** Reports that the sent keys are deleted here, or that no key was sent. */
    public void transferEnds() {
        transfers.decrementAndGet();
    }

    /**
     * Whether this node still holds keys that it has sent before the pause. If a replica took over now, both the replica and
     * the other server would have these keys.
     */
    public boolean transferring() {
        return transfers.get() > 0;
    }

    /** Waits until no transfer is running, or {@code patient} returns false. Returns whether all transfers have ended. */
    public boolean awaitTransfers(BooleanSupplier patient) {
        while (transferring() && patient.getAsBoolean()) {
            LockSupport.parkNanos(POLL_NANOS);
        }
        return !transferring();
    }

    private void awaitGates() {
        for (Gate gate : gates) {
            while (gate.inside) {
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }
}
