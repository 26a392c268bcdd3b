package io.granary.node.snapshot;

import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * Slows a snapshot down so that clients come first. The snapshot thread works in turns. While the node serves clients, the turns
 * are short, and the thread rests for as long as a turn took: after each turn on a busy node, and after several turns on a quiet one. A
 * slot migration rests only while clients suffer ({@link Restraint}).
 *
 * <p><b>Why the thread rests.</b> An event loop and a snapshot thread may share a core. If the snapshot thread never rests, the
 * kernel lets it run for some milliseconds at a time, and each command may have to wait that long. If it gives up the core
 * thousands of times a second, it delays an event loop by a few turns at most. But even the shortest sleep takes longer than two turns,
 * so a rest after each turn would triple the time of a snapshot for the sake of a few commands.
 *
 * <p><b>The length of a turn</b> is measured. The first turns of a process are many times slower, because the code is not compiled
 * yet, and a lock is held during a part of each turn. The fastest of several turns counts, because the others were delayed
 * themselves.
 */
public final class Pace {

    /** The purpose of reading the keyspace. */
    public enum Purpose {

        /** A file, or a snapshot for replicas. */
        SNAPSHOT(12 * 1024, TimeUnit.MICROSECONDS.toNanos(120), TimeUnit.MICROSECONDS.toNanos(300)),

        /** A slot migration. The turns are long, because each turn moves clients and event loops away from their cores. */
        MOVE(512 * 1024, TimeUnit.MILLISECONDS.toNanos(2), TimeUnit.MILLISECONDS.toNanos(48));

        /** The maximum size of a turn, in bytes. */
        final int turnBytesMax;

        /** The intended duration of a turn. */
        final long turnNanos;

        /** The longest rest. If a turn took longer, the thread was waiting for something itself, which is no reason to rest longer. */
        final long restNanosMax;

        Purpose(int turnBytesMax, long turnNanos, long restNanosMax) {
            this.turnBytesMax = turnBytesMax;
            this.turnNanos = turnNanos;
            this.restNanosMax = restNanosMax;
        }
    }

    /** A snapshot rests when clients have run so many commands since its last rest, or when it has worked for so long. */
    private static final int COMMANDS_BETWEEN_RESTS = 4;
    private static final long WORK_NANOS_MAX = TimeUnit.MICROSECONDS.toNanos(500);
    private static final int TURN_BYTES_MIN = 1024;
    private static final int TURNS_MEASURED = 8;
    private static final long UNTOLD = -1;

    /** The node counts as serving clients for so long after the last command. */
    private static final long SERVING_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Clock clock;
    private final Demand demand;
    private final LongConsumer sleep;
    private final Purpose purpose;
    private final Restraint restraint;
    private long servedSoFar;
    private long servedNanos;
    private long turnNanos;
    private long servedBeforeRest;
    /** The duration of the turns since the last rest. */
    private long workedNanos;
    /** The duration of the turn, if {@link #turned} was called. */
    private long tookNanos = UNTOLD;
    private int bytes = TURN_BYTES_MIN;
    private int turns;
    private long fastestNanos = Long.MAX_VALUE;
    /** The assumed duration of a turn without delays: that of the fastest of the last turns. */
    private long worthNanos = Long.MAX_VALUE;

    /** @param sleep waits for so many nanoseconds */
    Pace(Clock clock, Demand demand, LongConsumer sleep, Purpose purpose) {
        this.clock = clock;
        this.demand = demand;
        this.sleep = sleep;
        this.purpose = purpose;
        servedSoFar = demand.commands();
        servedBeforeRest = servedSoFar;
        turnNanos = clock.nanos();
        restraint = new Restraint(turnNanos, servedSoFar);
        servedNanos = turnNanos - SERVING_NANOS;
    }

    /** Marks the end of a turn before {@link #rest}. Later waits, for example for a socket, do not count as part of the turn. */
    public void turned() {
        tookNanos = clock.nanos() - turnNanos;
    }

    /** Rests after a turn. The next turn begins when this method returns. Returns the maximum size of that turn, in bytes. */
    public int rest() {
        long now = clock.nanos();
        long count = demand.commands();
        if (count != servedSoFar) {
            servedSoFar = count;
            servedNanos = now;
        }
        boolean serving = now - servedNanos < SERVING_NANOS;
        long took = tookNanos == UNTOLD ? now - turnNanos : tookNanos;
        tookNanos = UNTOLD;
        measure(took);
        if (serving) {
            long nanos = switch (purpose) {
                case SNAPSHOT -> isRestDue(took, count) ? took : 0;
                case MOVE -> Math.min(took, worthNanos) * restraint.rests(now, count, demand.waitNanos());
            };
            sleep.accept(Math.min(nanos, purpose.restNanosMax));
        }
        turnNanos = clock.nanos();
        return serving ? bytes : purpose.turnBytesMax;
    }

    private boolean isRestDue(long took, long served) {
        workedNanos += took;
        if (served - servedBeforeRest < COMMANDS_BETWEEN_RESTS && workedNanos < WORK_NANOS_MAX) {
            return false;
        }
        servedBeforeRest = served;
        workedNanos = 0;
        return true;
    }

    private void measure(long nanos) {
        fastestNanos = Math.min(fastestNanos, nanos);
        if (++turns < TURNS_MEASURED) {
            return;
        }
        int before = bytes;
        if (fastestNanos > purpose.turnNanos) {
            bytes = Math.max(TURN_BYTES_MIN, bytes / 2);
        } else if (fastestNanos < purpose.turnNanos / 2) {
            bytes = Math.min(purpose.turnBytesMax, bytes * 2);
        }
        worthNanos = fastestNanos * bytes / before;
        turns = 0;
        fastestNanos = Long.MAX_VALUE;
    }
}
