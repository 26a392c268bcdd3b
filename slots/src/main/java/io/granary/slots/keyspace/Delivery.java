package io.granary.slots.keyspace;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/**
 * The record of a pop whose reply may not have reached its client. It keeps the elements, so that they can return to their queue. Any
 * thread may report the outcome. The lock of the slot guards all else.
 */
public final class Delivery {

    public enum State {
        /** A session of this node is sending the reply. */
        SENDING,
        /** The client has the reply. */
        DELIVERED,
        /** No session of this node will deliver the reply. The records from a primary or a file begin in this state. */
        UNDELIVERED
    }

    private static final long REVOKED = -1;
    private static final VarHandle SENT_MS;

    static {
        try {
            SENT_MS = MethodHandles.lookup().findVarHandle(Delivery.class, "sentMs", long.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final Deliveries.OfSlot owner;
    private final long id;
    private final PoppedElements elements;
    private final boolean logged;
    private SlotStore store;
    private int flushes;
    private boolean cancelled;
    private volatile State state;
    private volatile long sentMs;

    Delivery(Deliveries.OfSlot owner, long id, SlotStore store, PoppedElements elements, State state, boolean logged) {
        this.owner = owner;
        this.id = id;
        this.store = store;
        this.flushes = store.flushes();
        this.elements = elements;
        this.state = state;
        this.logged = logged;
    }

    public long id() {
        return id;
    }

    /** The store of the queue. Its database may have been swapped since the pop. */
    public SlotStore store() {
        return store;
    }

    /** Notes that the data were loaded again. */
    void moveTo(SlotStore loaded) {
        store = loaded;
        flushes = loaded.flushes();
        cancelled = false;
    }

    /** Notes that the queue was deleted. The log has the end of the record. */
    void cancel() {
        cancelled = true;
    }

    /** Whether the queue was deleted or flushed after the pop, so that the elements must not return. */
    public boolean isObsolete() {
        return cancelled || store.flushes() != flushes;
    }

    /** Valid until the record is removed. */
    public PoppedElements elements() {
        return elements;
    }

    /** What the record takes of the Java heap. From any thread. */
    public long heapBytes() {
        return Deliveries.heapBytesOf(elements);
    }

    /** See {@link Deliveries#shareBytes}. From any thread. */
    public long shareBytes() {
        return owner.shareBytes();
    }

    /** Whether the replication log has the record, and therefore needs its end. */
    public boolean isLogged() {
        return logged && !cancelled;
    }

    /** The Unix time at which the reply has left; 0 while it is withheld. */
    public long sentMs() {
        return sentMs;
    }

    /** Notes that the reply leaves now. Returns false if it must not, because it was {@linkplain #revoke revoked}. */
    public boolean send(long nowMs) {
        return SENT_MS.compareAndSet(this, 0L, Math.max(1, nowMs));
    }

    /** Lets the elements return, unless the reply has left. */
    public void revoke() {
        if (SENT_MS.compareAndSet(this, 0L, REVOKED)) {
            end(false);
        }
    }

    public State state() {
        return state;
    }

    /** Reports whether the client has got the reply. Only the first report counts. */
    public void end(boolean delivered) {
        if (state == State.SENDING) {
            state = delivered ? State.DELIVERED : State.UNDELIVERED;
            owner.ended(this);
        }
    }
}
