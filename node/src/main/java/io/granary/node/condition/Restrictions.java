package io.granary.node.condition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.Restriction.Action;
import io.granary.node.condition.Restriction.Trigger;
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

    /** One bit for each row. Written under the monitor. */
    private volatile long active = ALWAYS;
    @GuardedBy("this")
    private final List<Waiter> waiters = new ArrayList<>();
    @GuardedBy("this")
    private Runnable onChange = () -> { };

    private record Waiter(ClientSession session, Restriction reason) {}

    private static long bits(Trigger trigger) {
        return Restriction.TABLE.stream().filter(row -> row.trigger() == trigger).mapToLong(Restrictions::bit).sum();
    }

    private static long bit(Restriction row) {
        return 1L << row.ordinal();
    }

    /** Whether requests may skip the table. */
    public boolean allowFastPath() {
        return (active & SLOW_PATH) == 0;
    }

    /** Whether a write has to check restrictions again while it holds its lock. */
    public boolean applyUnderLock() {
        return (active & UNDER_LOCK) != 0;
    }

    public boolean isActive(Restriction row) {
        return (active & bit(row)) != 0;
    }

    /** Begins or ends a state. Its end wakes the clients that wait for it. */
    public synchronized void set(Restriction row, boolean on) {
        change(with(active, row, on));
    }

    /** Changes several states in one step. */
    public synchronized void set(Map<Restriction, Boolean> states) {
        long next = active;
        for (Map.Entry<Restriction, Boolean> state : states.entrySet()) {
            next = with(next, state.getKey(), state.getValue());
        }
        change(next);
    }

    private static long with(long bits, Restriction row, boolean on) {
        return on ? bits | bit(row) : bits & ~bit(row);
    }

    @GuardedBy("this")
    private void change(long next) {
        if (next != active) {
            active = next;
            onChange.run();
            wakeIf(reason -> !isActive(reason));
        }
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
