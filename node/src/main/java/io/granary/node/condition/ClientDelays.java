package io.granary.node.condition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.slots.SlotSet;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;

/** The pauses and the held slots of a node. Several of each may overlap, and this class merges them into {@link Restrictions}. */
public final class ClientDelays {

    private final Restrictions restrictions;
    @GuardedBy("this")
    private final Map<PausePurpose, Pause> pauses = new EnumMap<>(PausePurpose.class);
    /** The held slots by the reason of their hold. Writes to them wait. */
    @GuardedBy("this")
    private final Map<String, SlotSet> holds = new HashMap<>();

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

        /** The shortest pause that includes both. */
        Pause and(Pause other) {
            return new Pause(all || other.all, Math.max(untilMs, other.untilMs));
        }
    }

    ClientDelays(Restrictions restrictions) {
        this.restrictions = restrictions;
    }

    // ---- pauses ----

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
        restrictions.set(Map.of(
                Restriction.WRITE_PAUSE, !pauses.isEmpty(),
                Restriction.FULL_PAUSE, pauses.values().stream().anyMatch(Pause::all),
                Restriction.FAILOVER, pauses.containsKey(PausePurpose.FAILOVER)));
    }

    /** Ends pauses whose time is over, and drops clients that have disconnected. Called regularly. */
    public void tick(long nowMs) {
        if (restrictions.isActive(Restriction.WRITE_PAUSE)) {
            endOverdue(nowMs);
        }
        restrictions.dropClosed();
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

    @GuardedBy("this")
    private void sumUpHolds() {
        restrictions.hold(holds.values().stream().reduce(SlotSet.EMPTY, SlotSet::plus));
    }
}
