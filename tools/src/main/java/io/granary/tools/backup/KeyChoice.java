package io.granary.tools.backup;

import com.google.common.primitives.Bytes;
import io.granary.persistence.rdb.RdbValue;
import io.granary.persistence.rdb.SeriesCopies;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Glob;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/**
 * The keys of a backup that are restored, and their new names.
 *
 * @param slots only keys that were in these slots
 * @param pattern only keys that match this pattern
 * @param prefix put in front of the names, so that the keys are beside the present ones; may be empty
 * @param keepsLabels whether time series keep their labels under the prefix
 * @param standaloneServer the standalone server inside the cluster that gets the keys of ordinary databases, counted from 0; {@link
 *     #SAME_PLACE} if all keys go where they were
 */
public record KeyChoice(SlotSet slots, Glob pattern, String prefix, boolean keepsLabels, int standaloneServer) {

    public static final int SAME_PLACE = -1;

    /** All keys, with the names that they had. */
    public static final KeyChoice ALL = new KeyChoice(SlotSet.ALL, Glob.of("*", false), "", false, SAME_PLACE);

    /** @param pattern as for the command KEYS */
    public static KeyChoice of(SlotSet slots, String pattern, String prefix, boolean keepsLabels) {
        return new KeyChoice(slots, new Glob(bytes(pattern), false), prefix, keepsLabels, SAME_PLACE);
    }

    /** The same choice, for a standalone server inside the cluster. */
    public KeyChoice into(int server) {
        return new KeyChoice(slots, pattern, prefix, keepsLabels, server);
    }

    /** Where the keys of a database go. Both are the numbers of databases in RDBs. */
    int database(int former) throws IOException {
        if (standaloneServer == SAME_PLACE || StandaloneDatabases.isInFile(former)) {
            return former;
        } else if (former >= StandaloneDatabases.COUNT) {
            throw new IOException("there are keys in database " + former + ", and a standalone server has only "
                    + StandaloneDatabases.COUNT + " databases");
        }
        return StandaloneDatabases.inFile(StandaloneDatabases.firstOfServer(standaloneServer) + former);
    }

    /** Whether functions are restored, too. They are not if the operator has chosen only some keys. */
    boolean includesFunctions() {
        return prefix.isEmpty() && pattern.matchesEverything();
    }

    /** Whether the users and settings of the cluster are restored, too: only with all of its keys. */
    public boolean includesSharedState() {
        return includesFunctions() && slots.equals(SlotSet.ALL);
    }

    /** The choice within a file in which only some slots count. */
    KeyChoice within(SlotSet others) {
        return new KeyChoice(slots.and(others), pattern, prefix, keepsLabels, standaloneServer);
    }

    /** A cluster that followed another server when the backup was made has notes of its progress, which no other cluster can use. */
    boolean contains(int database, byte[] key) {
        return slots.contains(slot(database, key)) && !ReservedKeys.isOfFollowing(MemorySegment.ofArray(key), 0, key.length)
                && (pattern.matchesEverything() || pattern.matches(key, key.length));
    }

    /** @param database its number in RDBs */
    static int slot(int database, byte[] key) {
        return StandaloneDatabases.isInFile(database) ? StandaloneDatabases.slotOf(StandaloneDatabases.fromFile(database)) : Slot.of(key);
    }

    byte[] renamed(byte[] key) {
        return prefix.isEmpty() ? key : Bytes.concat(bytes(prefix), key);
    }

    /** Keeps a value that gets the prefix out of live queries. */
    void adapt(RdbValue value) {
        if (!prefix.isEmpty()) {
            SeriesCopies.isolate(value, keepsLabels);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
