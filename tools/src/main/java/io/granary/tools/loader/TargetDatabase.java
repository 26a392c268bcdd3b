package io.granary.tools.loader;

import io.granary.slots.Slot;
import io.granary.slots.keyspace.StandaloneDatabases;

/**
 * A database that gets keys.
 *
 * @param standaloneServer the standalone server that has it, counted from 0, or {@link #CLUSTER}
 * @param index the number with which clients select it
 */
public record TargetDatabase(int standaloneServer, int index) {

    /** Stands for the databases of the cluster itself. */
    public static final int CLUSTER = -1;

    /** The database that has this number in RDBs. */
    public static TargetDatabase inFile(int number) {
        if (!StandaloneDatabases.isInFile(number)) {
            return new TargetDatabase(CLUSTER, number);
        }
        int database = StandaloneDatabases.fromFile(number);
        int server = StandaloneDatabases.serverOf(database);
        return new TargetDatabase(server, database - StandaloneDatabases.firstOfServer(server));
    }

    /** Whether its keys are spread over the slots. */
    public boolean isSharded() {
        return standaloneServer == CLUSTER;
    }

    public int slotOf(byte[] key) {
        return isSharded() ? Slot.of(key) : StandaloneDatabases.slotOfServer(standaloneServer);
    }
}
