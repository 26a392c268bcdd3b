package io.granary.node.condition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.client.ClientSession;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The clients that wait because of the whole node, and for what they wait: the end of a pause, the release of held slots, the promotion
 * of this node, or a replica that is behind or about to connect.
 */
public final class ClientDelays {

    /** Called when a pause, a hold, a promotion or a wait for a replica begins or ends. */
    private final Runnable changed;
    @GuardedBy("this")
    private final List<ClientSession> waiting = new ArrayList<>();
    @GuardedBy("this")
    private final Map<PausePurpose, Pause> pauses = new EnumMap<>(PausePurpose.class);
    /** All pauses together. */
    private volatile Pause pause = Pause.NONE;
    /**
     * The held slots by the reason of their hold. Writes to them wait. The next field is the union of all, or null if no slot
     * is held. The sets are replaced, never changed.
     */
    @GuardedBy("this")
    private final Map<String, SlotSet> holds = new HashMap<>();
    private volatile @Nullable SlotSet held;
    private volatile boolean promoting;
    private volatile boolean throttled;
    private volatile boolean expectsReplicas;

    /** Why clients are paused. Pauses for different purposes begin and end independently. */
    public enum PausePurpose {
        /** CLIENT PAUSE. */
        OPERATOR,
        /** The node waits for its replicas before it shuts down. */
        SHUTDOWN,
        /** A replica catches up for a manual failover. */
        FAILOVER
    }

    /** A pause of clients until a time. It delays all commands, or only writes. */
    private record Pause(boolean all, long untilMs) {
        static final Pause NONE = new Pause(false, 0);

        /** The shortest pause that includes both. */
        Pause and(Pause other) {
            return new Pause(all || other.all, Math.max(untilMs, other.untilMs));
        }

        /**
         * As {@code equals}. The JVM generates the equals of a record at its first call, which takes milliseconds: here that is the
         * pause of a hand-over, for which clients wait.
         */
        boolean isAs(Pause other) {
            return all == other.all && untilMs == other.untilMs;
        }
    }

    ClientDelays(Runnable changed) {
        this.changed = changed;
    }

    // ---- pauses ----

    /** Whether writes are paused. */
    boolean paused() {
        return pause != Pause.NONE;
    }

    /** Whether reads are paused, too. */
    public boolean pausesAll() {
        return pause.all();
    }

    public synchronized boolean paused(PausePurpose purpose) {
        return pauses.containsKey(purpose);
    }

    /**
     * Pauses clients until {@code untilMs}. As in Redis, a second pause with the same purpose can only extend the first one,
     * and it never turns a pause of all commands into a pause of writes. A running command continues: see {@link PauseBarrier}.
     */
    public synchronized void pause(PausePurpose purpose, boolean all, long untilMs) {
        pauses.merge(purpose, new Pause(all, untilMs), Pause::and);
        sumUpPauses();
    }

    /** Ends the pause with this purpose. Clients resume unless there is another pause. */
    public synchronized void resume(PausePurpose purpose) {
        if (pauses.remove(purpose) != null) {
            sumUpPauses();
        }
    }

    @GuardedBy("this")
    private void sumUpPauses() {
        Pause before = pause;
        pause = pauses.values().stream().reduce(Pause::and).orElse(Pause.NONE);
        if (!pause.isAs(before)) {
            changed.run();
        }
        if (pause == Pause.NONE || (before.all() && !pause.all())) {
            wakeAll();
        }
    }

    /** Ends pauses whose time is over, and drops clients that have disconnected. Called regularly. */
    public void tick(long nowMs) {
        if (paused()) {
            endOverdue(nowMs);
        }
        waitingCount();
    }

    private synchronized void endOverdue(long nowMs) {
        if (pauses.values().removeIf(each -> nowMs >= each.untilMs())) {
            sumUpPauses();
        }
    }

    // ---- held slots ----

    /**
     * Holds slots until {@link #release}: writes to them and commands that change all slots wait. Reads continue unless they are
     * linearizable, and so do writes to other slots. The new slots replace those of an earlier hold with the same reason. A running
     * command continues: see {@link PauseBarrier}.
     *
     * @param why a name for the hold, by which it is released
     */
    public synchronized void hold(String why, SlotSet slots) {
        holds.put(why, slots);
        sumUpHolds();
    }

    /** Ends the hold with this reason. */
    public synchronized void release(String why) {
        if (holds.remove(why) != null) {
            sumUpHolds();
        }
    }

    /** Computes the union of all holds, and wakes clients if a slot is no longer held. */
    @GuardedBy("this")
    private void sumUpHolds() {
        SlotSet sum = holds.values().stream().reduce(SlotSet.EMPTY, SlotSet::plus);
        SlotSet free = held == null ? SlotSet.EMPTY : held.minus(sum);
        held = sum.isEmpty() ? null : sum;
        changed.run();
        if (!free.isEmpty()) {
            wakeAll();
        }
    }

    /** Whether any slot is held. */
    boolean holdsAny() {
        return held != null;
    }

    /** Whether writes to a slot wait. For a negative slot: whether commands that change all slots wait. */
    boolean holds(int slot) {
        SlotSet now = held;
        return now != null && (slot < 0 || now.contains(slot));
    }

    // ---- the promotion of this node ----

    /** Sets whether this node has won an election, and is about to serve the slots of its primary. */
    public synchronized void promoting(boolean on) {
        promoting = on;
        changed.run();
        if (!on) {
            wakeAll();
        }
    }

    public boolean promoting() {
        return promoting;
    }

    // ---- replicas ----

    /** Sets whether the writes of clients wait for a moment. Unlike a pause, this does not promise that the log stands still. */
    public synchronized void throttled(boolean on) {
        throttled = on;
        changed.run();
        if (!on) {
            wakeAll();
        }
    }

    public boolean throttled() {
        return throttled;
    }

    /** Sets whether writes wait for the replicas that follow this node after its promotion. */
    public synchronized void expectsReplicas(boolean on) {
        if (expectsReplicas != on) {
            expectsReplicas = on;
            changed.run();
            wakeAll();
        }
    }

    boolean waitsForReplicas() {
        return throttled || expectsReplicas;
    }

    // ---- the clients ----

    /** Suspends the client if a pause or a wait for replicas applies to its command. Returns false if the command may run. */
    public synchronized boolean suspends(ClientSession session, boolean writes) {
        boolean waits = pause.all() || (writes && (paused() || waitsForReplicas()));
        if (!waits || session.follower() != null) {
            return false;
        }
        if (paused() || expectsReplicas) {
            suspend(session);
        } else {
            session.suspension().giveWay();
            waiting.add(session);
        }
        return true;
    }

    /** Suspends the client if a pause or a hold delays its write to the slot. Returns false if the write may run. */
    public synchronized boolean suspendsWrite(ClientSession session, int slot) {
        if (suspends(session, true)) {
            return true;
        }
        if (!holds(slot)) {
            return false;
        }
        suspend(session);
        return true;
    }

    /** Suspends the client until this node has become a primary. Returns false if that is not about to happen. */
    public synchronized boolean suspendsForPromotion(ClientSession session) {
        if (promoting) {
            suspend(session);
        }
        return promoting;
    }

    @GuardedBy("this")
    private void suspend(ClientSession session) {
        session.suspension().suspend();
        waiting.add(session);
    }

    public synchronized int waitingCount() {
        waiting.removeIf(ClientSession::closing);
        return waiting.size();
    }

    /** Lets the waiting clients try again, because another node may serve their requests now. */
    public synchronized void tryAgain() {
        wakeAll();
    }

    /** Wakes all waiting clients. A client that still has to wait is suspended again when its command runs. */
    @GuardedBy("this")
    private void wakeAll() {
        waiting.forEach(each -> each.suspension().wake());
        waiting.clear();
    }
}
