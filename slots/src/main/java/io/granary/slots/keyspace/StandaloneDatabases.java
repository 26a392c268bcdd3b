package io.granary.slots.keyspace;

import io.granary.slots.Slot;

/**
 * The databases of the standalone servers inside a cluster: servers without cluster mode, which clients reach at {@code
 * standalone-port}. All keys of such a server lie in one slot, so it has one owner, one lock and one order of changes.
 *
 * <pre>
 * server              0       1       2       3
 * slot of its keys    0    8193    4098   12291
 * index in keyspace   1-16   17-32   33-48   49-64
 * </pre>
 *
 * Files and the replication log name these databases in a way that other servers refuse. Otherwise a server that does not know
 * them would load their keys into the wrong database. There, too, the databases of all servers have consecutive numbers.
 */
public final class StandaloneDatabases {

    /** The number of databases that the clients of a standalone server can select. */
    public static final int COUNT = 16;

    /** The most standalone servers that a cluster can have. */
    public static final int SERVERS = 4;

    /** The index of the first of them in a keyspace. */
    public static final int FIRST = 1;

    /** The index behind the last of them. */
    static final int END = FIRST + SERVERS * COUNT;

    /** The command that selects one of them in the replication log: {@code STANDALONE 3}. */
    public static final String SELECT = "STANDALONE";

    /** Stands for all databases of server 0 when they are flushed at once; smaller numbers stand for those of the others. */
    private static final int ALL = -2;

    /** The number of the first of them in an RDB. */
    private static final int FIRST_IN_FILES = 1_000_000;

    private StandaloneDatabases() {}

    /**
     * The slot of all keys of a server. All nodes of a cluster agree on it. The slots are far apart, because usually different nodes own
     * them. No two of them share a lock of a {@link Keyspace}: a long script would stop the other server, too.
     */
    public static int slotOfServer(int server) {
        return switch (server) {
            case 0 -> 0;
            case 1 -> Slot.COUNT / 2 + 1;
            case 2 -> Slot.COUNT / 4 + 2;
            case 3 -> Slot.COUNT / 4 * 3 + 3;
            default -> throw new IllegalArgumentException("no standalone server " + server);
        };
    }

    /** Whether the database with an index of a keyspace in cluster mode belongs to a standalone server. */
    public static boolean contain(int index) {
        return index >= FIRST && index < END;
    }

    /** The slot of all keys of the database with an index of a keyspace in cluster mode. */
    public static int slotOf(int index) {
        return slotOfServer(serverOf(index));
    }

    /** Whether the keys of a standalone server lie in a slot. */
    public static boolean isSlotOfServer(int slot) {
        for (int server = 0; server < SERVERS; server++) {
            if (slotOfServer(server) == slot) {
                return true;
            }
        }
        return false;
    }

    /** The server that a database belongs to. */
    public static int serverOf(int index) {
        return (index - FIRST) / COUNT;
    }

    public static int firstOfServer(int server) {
        return FIRST + server * COUNT;
    }

    /** Stands for all databases of a server when they are flushed at once. See {@link Keyspace#onFlush}. */
    public static int allOfServer(int server) {
        return ALL - server;
    }

    /** The server whose databases were flushed; -1 if they are not those of a standalone server. */
    static int serverOfFlushed(int flushed) {
        return contain(flushed) ? serverOf(flushed) : flushed <= ALL ? ALL - flushed : -1;
    }

    /** Whether a number from an RDB stands for one of these databases. */
    public static boolean isInFile(long number) {
        return number >= FIRST_IN_FILES && number < FIRST_IN_FILES + SERVERS * COUNT;
    }

    /** The index in a keyspace of a database with such a number. */
    public static int fromFile(long number) {
        return (int) (number - FIRST_IN_FILES) + FIRST;
    }

    /** The number in an RDB of the database with an index. */
    public static int inFile(int index) {
        return index - FIRST + FIRST_IN_FILES;
    }
}
