package io.granary.node.info;

import io.granary.node.dispatch.NodeCall;
import io.granary.slots.command.NameFilter;
import io.granary.slots.keyspace.MemoryGroup;
import java.util.function.IntFunction;

/**
 * The user who reads statistics. A tenant gets no figure that describes the keys of other users, and none of their names.
 *
 * @param selected the number of the selected database, as the client knows it
 * @param seesOthers whether the reader sees figures about the keys and users of others
 * @param counted the keys that statistics may count, by the number of their database
 */
public record StatisticsReader(String user, int selected, boolean seesOthers, IntFunction<NameFilter> counted) {

    /** A reader who sees everything, such as the metrics port. */
    static final StatisticsReader OPERATOR = new StatisticsReader("", 0, true, _ -> NameFilter.ALL);

    /** The caller of a command. The result is valid until the call ends. */
    public static StatisticsReader of(NodeCall call) {
        return new StatisticsReader(call.caller().user().name(), call.keyspace().numbers().forClients(call.database()),
                call.countedKeys().isAll(), call::countedKeysIn);
    }

    /** Whether the reader sees figures about all keys of a database. */
    public boolean seesDatabase(int number) {
        return counted.apply(number).isAll();
    }

    /** Whether the reader may have keys in a database. */
    boolean usesDatabase(int number) {
        return !counted.apply(number).patterns().isEmpty();
    }

    boolean seesUser(String name) {
        return name.equals(user) || seesOthers;
    }

    /** Whether the reader may read all keys of a memory group. */
    public boolean seesGroup(MemoryGroup group) {
        NameFilter keys = counted.apply(group.database() < 0 ? selected : group.database());
        return keys.isAll() || (!group.prefixes().isEmpty() && group.prefixes().stream().allMatch(keys::matchesAllWith));
    }
}
