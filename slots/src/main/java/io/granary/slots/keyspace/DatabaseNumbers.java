package io.granary.slots.keyspace;

import io.granary.slots.Slot;
import java.lang.foreign.MemorySegment;
import java.util.stream.IntStream;

/**
 * The databases of a keyspace, and the numbers by which clients and files know them.
 *
 * <p>Without cluster mode, a database has the same number everywhere. In cluster mode, the databases of the standalone servers inside the
 * cluster ({@link StandaloneDatabases}) lie between database 0 of the cluster and its other databases ({@code cluster-databases}):
 *
 * <pre>
 * index in the keyspace      0             1 to 64                              from 65 on
 * belongs to                 the cluster   four standalone servers              the cluster
 * slot of a key              by its hash   the same for all keys of a server    by its hash
 * number for clients         0             0 to 15 at each server               from 1 on
 * in an RDB                  0             from 1,000,000 on                    from 1 on
 * in the replication log     SELECT 0      STANDALONE 0 to 63                   from SELECT 1 on
 * </pre>
 *
 * <p>All code below the commands of clients uses the index.
 */
public final class DatabaseNumbers {

    private final int count;
    private final boolean clustered;

    DatabaseNumbers(int count, boolean clustered) {
        this.count = count;
        this.clustered = clustered;
    }

    /** How many databases a keyspace needs for a cluster whose clients can select so many. */
    public static int countInCluster(int ofCluster) {
        return StandaloneDatabases.END + ofCluster - 1;
    }

    /**
     * Whether the keys of a database are distributed over the slots by their hash. Otherwise all of them lie in its
     * {@link #homeSlot}.
     */
    public boolean areDistributed(int database) {
        return clustered && !StandaloneDatabases.contain(database);
    }

    /** The slot of all keys of a database whose keys are not {@linkplain #areDistributed distributed}, and 0 for the others. */
    public int homeSlot(int database) {
        return isStandalone(database) ? StandaloneDatabases.slotOf(database) : 0;
    }

    public int slotOf(int database, MemorySegment key, long offset, int length) {
        return areDistributed(database) ? Slot.of(key, offset, length) : homeSlot(database);
    }

    /** The next database behind {@code database} that can have keys in a slot. If there is none, a number of at least {@link #count}. */
    public int nextAt(int slot, int database) {
        int next = database + 1;
        return isStandalone(next) && !StandaloneDatabases.isSlotOfServer(slot) ? StandaloneDatabases.END : next;
    }

    // -- the databases of one server: of the node without cluster mode, of the cluster, or of a standalone server inside it

    /** Whether a database belongs to a standalone server inside the cluster. */
    public boolean isStandalone(int database) {
        return clustered && StandaloneDatabases.contain(database);
    }

    /**
     * The standalone server inside the cluster that a database belongs to, or the databases for which a number of {@link
     * Keyspace#onFlush} stands; -1 if they are those of the node or its cluster.
     */
    public int standaloneServer(int database) {
        return clustered ? StandaloneDatabases.serverOfFlushed(database) : -1;
    }

    /** The number of databases of the server that a database belongs to. Its clients can select them. */
    public int countAtServer(int database) {
        if (!clustered) {
            return count;
        }
        return isStandalone(database) ? Math.min(StandaloneDatabases.COUNT, count - firstOfServer(database))
                : 1 + Math.max(0, count - StandaloneDatabases.END);
    }

    /** The number by which the clients of its server know a database. */
    public int forClients(int database) {
        return isStandalone(database) ? database - firstOfServer(database) : clustered ? numberInCluster(database) : database;
    }

    /** The database that a client of the same server as {@code database} knows by a number below {@link #countAtServer}. */
    public int ofClient(int database, int number) {
        return isStandalone(database) ? firstOfServer(database) + number : clustered ? ofCluster(number) : number;
    }

    /** All databases of the server that a database belongs to. */
    public IntStream atServer(int database) {
        return IntStream.range(0, countAtServer(database)).map(number -> ofClient(database, number));
    }

    private static int firstOfServer(int database) {
        return StandaloneDatabases.firstOfServer(StandaloneDatabases.serverOf(database));
    }

    /** The number of a database of the cluster for its clients, in files and in the replication log. Negative numbers stay. */
    private static int numberInCluster(int database) {
        return database < StandaloneDatabases.FIRST ? database : database - StandaloneDatabases.END + StandaloneDatabases.FIRST;
    }

    private static int ofCluster(int number) {
        return number < StandaloneDatabases.FIRST ? number : number + StandaloneDatabases.END - StandaloneDatabases.FIRST;
    }

    // -- in files and in the replication log

    /** The database that {@code STANDALONE} selects in the replication log; -1 if there is none with this number. */
    public int ofStandalone(long number) {
        int all = clustered ? Math.min(count, StandaloneDatabases.END) - StandaloneDatabases.FIRST : 0;
        return number >= 0 && number < all ? StandaloneDatabases.FIRST + (int) number : -1;
    }

    /** Whether this keyspace has a place for the database with a number from an RDB. */
    public boolean hasInFile(long number) {
        return clustered && StandaloneDatabases.isInFile(number)
                ? StandaloneDatabases.fromFile(number) < count : number < countAtServer(0);
    }

    /** The database with a number from an RDB. */
    public int fromFile(int number) {
        return fromFile(number, clustered);
    }

    /** As {@link #fromFile(int)}, for a keyspace with or without cluster mode. */
    public static int fromFile(int number, boolean clustered) {
        if (!clustered) {
            return number;
        }
        return StandaloneDatabases.isInFile(number) ? StandaloneDatabases.fromFile(number) : ofCluster(number);
    }

    /** The number of a database in an RDB. */
    public int inFile(int database) {
        return inFile(database, clustered);
    }

    /** As {@link #inFile(int)}, for a keyspace with or without cluster mode. */
    public static int inFile(int database, boolean clustered) {
        if (!clustered) {
            return database;
        }
        return StandaloneDatabases.contain(database) ? StandaloneDatabases.inFile(database) : numberInCluster(database);
    }

    /** A database in messages for the operator. */
    public String text(int database) {
        int server = standaloneServer(database);
        return "database " + forClients(database) + (server < 0 ? "" : " of standalone server " + (server + 1));
    }
}
