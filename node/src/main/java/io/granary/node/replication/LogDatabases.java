package io.granary.node.replication;

import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;

/**
 * Tracks how many databases all replicas have ({@code cluster-databases}), and how many a replica needs to read the replication log from a
 * given offset.
 *
 * <p>A write and a joining replica detect each other in the same way as in {@link LogFeatures}.
 */
public final class LogDatabases {

    /** The replica with the fewest databases. */
    public record Reader(int databases, String name) {

        /** Stands for a log without replicas. */
        public static final Reader NONE = new Reader(Integer.MAX_VALUE, "");
    }

    private volatile Reader fewest = Reader.NONE;
    private volatile IntConsumer onTooMany = _ -> { };
    private final AtomicInteger highestUsed = new AtomicInteger();
    /** The log's offset before the latest unit in another database than 0. */
    private final AtomicLong lastUse = new AtomicLong(-1);

    LogDatabases() {}

    /**
     * Begins a unit that changes a database of the cluster. The locks of its slots are held.
     *
     * @param number the number that clients know
     * @param streamed whether the unit comes from this node's primary. It cannot be refused, so replicas without this database are
     *     disconnected
     * @throws CommandException if a replica lacks the database
     */
    void use(int number, boolean streamed, long offset) {
        if (!streamed) {
            requireAll(number);
        }
        highestUsed.accumulateAndGet(number, Math::max);
        lastUse.accumulateAndGet(offset, Math::max);
        if (!streamed) {
            requireAll(number);
        } else if (fewest.databases() <= number) {
            onTooMany.accept(number);
        }
    }

    /** Like {@link LogFeatures#appended}. */
    void appended(long from, long to) {
        if (lastUse.get() >= from) {
            lastUse.accumulateAndGet(to - 1, Math::max);
        }
    }

    private void requireAll(int number) {
        Reader reader = fewest;
        if (reader.databases() <= number) {
            throw Errors.err("Replica " + reader.name() + " does not have database " + number
                    + ". Raise cluster-databases of all replicas of this master first");
        }
    }

    /** Sets the replica with the fewest databases. */
    public void fewest(Reader reader) {
        fewest = reader;
    }

    /** Sets the listener for changes from this node's primary to a database that not all replicas of this node have. It gets the number. */
    public void onTooMany(IntConsumer task) {
        onTooMany = task;
    }

    /** Whether a replica with this many databases can read the log from an offset on. */
    public boolean readable(int databases, long next) {
        return databases > highestUsed.get() || next > lastUse.get() + 1;
    }
}
