package io.granary.tools.following;

import io.granary.node.kit.ClientThreads;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An application that writes numbers to a list, each once and in order, and changes keys of all types in between. When the old server
 * refuses writes, it goes on at the new place with another list. So a number that is missing or doubled in the two lists is a fault.
 */
final class NumberedWriter extends ClientThreads {

    private static final Access ACCESS = Access.within(20_000);
    /** The beginning of the keys that are written only to the new place. */
    static final String LATER = "later:";
    private static final long RETRY_NANOS = 2_000_000;
    private static final int TRIES = 5;

    private final String name;
    private final int database;
    private final long paceNanos;
    private final Supplier<Address> old;
    private final NewPlace place;
    private final EveryType types;
    private final Thread thread;
    private volatile int written;
    private volatile boolean moved;
    private volatile boolean held;
    private volatile boolean standsStill;
    private volatile long waitedNanos;
    private volatile long longestNanos;
    private volatile @Nullable Throwable fault;

    /** Where the application writes when the old server refuses it. */
    interface NewPlace {
        /**
         * Sends a command until it has run.
         *
         * @throws IOException if it may have run, but its reply was lost
         */
        Frame run(int database, Object... command) throws IOException;
    }

    /**
     * Starts the application.
     *
     * @param name the beginning of its keys. At a cluster it has a hash tag
     * @param old the server that takes writes at first. After a failover, it is another one
     */
    NumberedWriter(String name, int database, long seed, long paceNanos, Supplier<Address> old, NewPlace place) {
        this.name = name;
        this.database = database;
        this.paceNanos = paceNanos;
        this.old = old;
        this.place = place;
        types = new EveryType(name, new Random(seed + name.hashCode()));
        thread = startThread(name, this::run);
    }

    int database() {
        return database;
    }

    /** The list with the numbers that were written to the old server. */
    String list() {
        return name + ":numbers";
    }

    /** The list with the numbers that were written to the new place. */
    String laterList() {
        return LATER + name;
    }

    /** How many numbers were written. */
    int written() {
        return written;
    }

    boolean hasMoved() {
        return moved;
    }

    /** How long the application could not write while it moved. */
    double waitedMs() {
        return waitedNanos / 1e6;
    }

    /** How long another write took at most. On a busy machine, each write may be slow. */
    double longestWriteMs() {
        return longestNanos / 1e6;
    }

    /** The reason why the writer has ended before its time; null if it has not. */
    @Nullable Throwable fault() {
        return fault;
    }

    /** Pauses the writer, and returns when no write is under way. */
    void hold() {
        standsStill = false;
        held = true;
        while (!standsStill && thread.isAlive()) {
            LockSupport.parkNanos(RETRY_NANOS);
        }
    }

    void release() {
        held = false;
    }

    private void run() {
        try {
            while (!isStopped() && !moved) {
                writeToOldServer();
            }
            while (!isStopped()) {
                writeLater();
                LockSupport.parkNanos(paceNanos);
            }
        } catch (IOException | RuntimeException e) {
            fault = e;
        }
    }

    /** Writes until the server refuses it, or fails. */
    private void writeToOldServer() throws IOException {
        long asked = System.nanoTime();
        try (Connection connection = Connection.open(old.get(), ACCESS)) {
            connection.call("SELECT", database);
            // a write whose reply was lost in a failure may have been done
            written = numberIn(connection.call("LINDEX", list(), -1));
            while (!isStopped()) {
                standsStill = held;
                if (held) {
                    LockSupport.parkNanos(RETRY_NANOS);
                    continue;
                }
                asked = System.nanoTime();
                connection.call("RPUSH", list(), written + 1);
                written++;
                longestNanos = Math.max(longestNanos, System.nanoTime() - asked);
                changeSomething(connection);
                LockSupport.parkNanos(paceNanos);
            }
        } catch (ErrorReply refusal) {
            boolean refusesReads = String.valueOf(refusal.getMessage()).startsWith("NOPERM");
            if (refusesReads) {
                // the cluster has the last write by then
                written = numberIn(place.run(database, "LINDEX", list(), -1));
            }
            if (refusesReads || String.valueOf(refusal.getMessage()).startsWith("NOREPLICAS")) {
                writeLater();
                waitedNanos = System.nanoTime() - asked;
                moved = true;
            } else {
                writeWhereSlotMoves(String.valueOf(refusal.getMessage()).split(" "));
                LockSupport.parkNanos(RETRY_NANOS);
            }
        } catch (IOException _) {
            LockSupport.parkNanos(RETRY_NANOS);   // the server has failed: the next attempt asks for the new one
        }
    }

    private static int numberIn(Frame element) {
        return element instanceof Frame.Null ? 0 : Integer.parseInt(element.text());
    }

    /** Writes the next number to the new place. If the reply is lost, the list shows whether the number was written. */
    private void writeLater() throws IOException {
        String next = Integer.toString(written + 1);
        IOException lost = null;
        for (int i = 0; i < TRIES; i++) {
            try {
                if (lost == null || !place.run(database, "LINDEX", laterList(), -1).equals(Frame.Bulk.of(next))) {
                    place.run(database, "RPUSH", laterList(), next);
                }
                written++;
                return;
            } catch (IOException unknown) {
                lost = unknown;
            }
        }
        throw Objects.requireNonNull(lost);
    }

    /** Writes one number to the node that is getting the slot, if the refusal says so. */
    private void writeWhereSlotMoves(String[] refusal) {
        if (refusal[0].equals("ASK")) {
            try (Connection connection = Connection.open(Address.parse(refusal[2]), ACCESS)) {
                connection.call("ASKING");
                connection.call("RPUSH", list(), written + 1);
                written++;
            } catch (IOException _) {
                // the next attempt finds out whether it was written
            }
        }
    }

    private void changeSomething(Connection connection) throws IOException {
        List<Frame> replies = connection.callAll(types.next(written));
        for (Frame reply : replies) {
            if (reply instanceof ErrorFrame(String message) && message.startsWith("NOREPLICAS")) {
                throw new ErrorReply(message);
            }
        }
    }
}
