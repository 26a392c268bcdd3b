package io.granary.node.condition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.Restriction.Action;
import io.granary.node.condition.Restriction.Trigger;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The rows of the {@link Restriction} table that are active on this node, and the clients that wait for their end. A client is suspended
 * under the same monitor that ends a restriction, so it cannot miss its wake-up. A woken client's request is checked again from the start.
 */
public final class Restrictions {

    private static final long ALWAYS = bits(Trigger.REQUEST);
    private static final long SLOW_PATH = bits(Trigger.NODE) | bits(Trigger.NODE_AND_SLOT_LOCK);
    private static final long UNDER_LOCK = bits(Trigger.SLOT_LOCK) | bits(Trigger.NODE_AND_SLOT_LOCK);

    /** Written under the monitor. */
    private volatile State state = new State(ALWAYS, SlotSet.EMPTY);
    @GuardedBy("this")
    private final List<Waiter> waiters = new ArrayList<>();
    @GuardedBy("this")
    private Runnable onChange = () -> { };

    /**
     * The restrictions at one moment. A decision that depends on several of them reads the state once.
     *
     * @param active one bit for each row
     * @param held the slots to which {@link Restriction#HELD_SLOTS} applies
     */
    public record State(long active, SlotSet held) {

        /** Whether requests may skip the table. */
        public boolean allowsFastPath() {
            return (active & SLOW_PATH) == 0;
        }

        /** Whether a write has to check restrictions again while it holds its lock. */
        public boolean appliesUnderLock() {
            return (active & UNDER_LOCK) != 0;
        }

        public boolean isActive(Restriction row) {
            return (active & bit(row)) != 0;
        }

        /** Whether writes to a slot wait. For a negative slot: whether commands that change all slots wait. */
        public boolean holds(int slot) {
            return isActive(Restriction.HELD_SLOTS) && (slot < 0 || held.contains(slot));
        }
    }

    private record Waiter(ClientSession session, Restriction reason) {}

    private static long bits(Trigger trigger) {
        return Restriction.TABLE.stream().filter(row -> row.trigger() == trigger).mapToLong(Restrictions::bit).sum();
    }

    private static long bit(Restriction row) {
        return 1L << row.ordinal();
    }

    /** The current state. Each change publishes a new object. */
    public State state() {
        return state;
    }

    public boolean isActive(Restriction row) {
        return state.isActive(row);
    }

    /** Begins or ends a state. Its end wakes the clients that wait for it. */
    public synchronized void set(Restriction row, boolean on) {
        change(with(state.active(), row, on));
    }

    /** Changes several states in one step. */
    public synchronized void set(Map<Restriction, Boolean> rows) {
        long next = state.active();
        for (Map.Entry<Restriction, Boolean> row : rows.entrySet()) {
            next = with(next, row.getKey(), row.getValue());
        }
        change(next);
    }

    /** Replaces the held slots, and wakes clients if a slot is no longer held. */
    synchronized void hold(SlotSet slots) {
        boolean frees = !state.held().minus(slots).isEmpty();
        publish(new State(with(state.active(), Restriction.HELD_SLOTS, !slots.isEmpty()), slots));
        if (frees) {
            wakeIf(reason -> reason == Restriction.HELD_SLOTS);
        }
    }

    private static long with(long bits, Restriction row, boolean on) {
        return on ? bits | bit(row) : bits & ~bit(row);
    }

    @GuardedBy("this")
    private void change(long next) {
        if (next != state.active()) {
            publish(new State(next, state.held()));
        }
    }

    @GuardedBy("this")
    private void publish(State next) {
        state = next;
        onChange.run();
        wakeIf(reason -> !next.isActive(reason));
    }

    /** Sets the listener for changes. It runs before clients are woken. */
    synchronized void onChange(Runnable listener) {
        onChange = listener;
    }

    /** Suspends a client until a state ends. Returns false if it has already ended. */
    public synchronized boolean suspend(ClientSession session, Restriction reason) {
        if (!isActive(reason)) {
            return false;
        }
        if (reason.action(session.standalone()) == Action.YIELD) {
            session.suspension().yieldTurn();
        } else {
            session.suspension().suspend();
        }
        return waiters.add(new Waiter(session, reason));
    }

    /** Suspends a client until the hold on a slot ends. Returns false if the slot is not held. */
    public synchronized boolean suspendIfHeld(ClientSession session, int slot) {
        return state.holds(slot) && suspend(session, Restriction.HELD_SLOTS);
    }

    /** Suspends a client if a pause or a hold delays its write to the slot. Returns false if the write may run. */
    public synchronized boolean suspendWrite(ClientSession session, int slot) {
        return suspend(session, Restriction.WRITE_PAUSE) || suspendIfHeld(session, slot);
    }

    /** Wakes clients although their restriction lasts, because it may no longer apply to their requests. */
    public synchronized void wakeIf(Predicate<Restriction> reasons) {
        waiters.removeIf(waiter -> {
            boolean woken = reasons.test(waiter.reason());
            if (woken) {
                waiter.session().suspension().wake();
            }
            return woken;
        });
    }

    /** Drops the clients that have disconnected. Called regularly. */
    public synchronized void dropClosed() {
        waiters.removeIf(waiter -> waiter.session().closing());
    }

    /** The number of clients that count as blocked. A client that waits instead of getting the error of the data port does not. */
    public synchronized long blockedClients() {
        dropClosed();
        return waiters.stream().filter(waiter -> waiter.reason().action(false) != Action.REFUSE).count();
    }
}
