package io.granary.node.dispatch;

import io.granary.modules.DataTypes;
import io.granary.resp.Frame;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * Shortens a collection that a command has made larger than its limit (LIMIT). The removals are commands of their own: replicas and the
 * append-only file get them after the command that has added the elements.
 */
final class LimitedCollections {

    private static final Set<String> PUSH_AT_TAIL = Set.of("RPUSH", "RPUSHX");
    private static final Set<String> PUSH_AT_GIVEN_END = Set.of("LMOVE", "BLMOVE", "LMOVEM", "BLMOVEM");
    private static final int DESTINATION_END = 4;

    private LimitedCollections() {}

    /** @param commands runs commands in the database of the collection */
    static void shorten(InternalCommands commands, Command<?> command, Request request, LimitedCollection changed) {
        SlotStore store = changed.store();
        long record = store.find(changed.key());
        CollectionLimit limit = record == SlotStore.NONE ? null : store.notes().limit(record);
        while (limit != null && record != SlotStore.NONE) {
            ValueType type = ValueType.of(store.type(record));
            long length = DataTypes.KINDS.of(type).size(store, record);
            long surplus = surplus(limit, store.plainMemoryUsage(record), length);
            if (surplus <= 0) {
                return;
            }
            boolean atHead = PUSH_AT_TAIL.contains(command.name())
                    || (PUSH_AT_GIVEN_END.contains(command.name()) && request.is(DESTINATION_END, "RIGHT"));
            remove(commands, type, changed, length, surplus, atHead);
            record = store.find(changed.key());
        }
    }

    /** How many elements to remove. A limit in bytes leaves at least one. */
    private static long surplus(CollectionLimit limit, long bytes, long length) {
        if (!limit.inBytes()) {
            return length - limit.most();
        }
        long share = (long) ((double) (bytes - limit.most()) / bytes * length);
        return bytes <= limit.most() ? 0 : Math.min(length - 1, Math.max(1, share));
    }

    private static void remove(InternalCommands commands, ValueType type, LimitedCollection changed, long length, long count,
            boolean atHead) {
        String number = Long.toString(count);
        Frame reply = switch (type) {
            case LIST -> atHead ? run(commands, changed, "LTRIM", number, "-1") : run(commands, changed, "LTRIM", "0", "-" + (count + 1));
            case SET -> run(commands, changed, "SPOP", number);
            case SORTED_SET -> run(commands, changed, "ZREMRANGEBYRANK", "0", Long.toString(count - 1));
            case STREAM -> run(commands, changed, "XTRIM", "MAXLEN", "=", Long.toString(length - count));
            default -> throw new IllegalStateException("a " + type.text() + " has no limit");
        };
        if (reply.isError()) {
            throw new IllegalStateException("a collection was not shortened: " + reply.text());
        }
    }

    private static Frame run(InternalCommands commands, LimitedCollection changed, String command, String... options) {
        byte[][] arguments = new byte[2 + options.length][];
        arguments[0] = command.getBytes(StandardCharsets.US_ASCII);
        arguments[1] = changed.key();
        for (int i = 0; i < options.length; i++) {
            arguments[2 + i] = options[i].getBytes(StandardCharsets.US_ASCII);
        }
        return commands.run(arguments);
    }
}
