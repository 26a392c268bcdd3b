package io.granary.node.commands;

import io.granary.resp.Request;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.roster.PackedNames;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The field sets that one connection has prepared for HIMPORT SET, by their names. All connections of a node together may keep a
 * part of the heap; {@link #put} refuses what goes beyond.
 */
final class FieldSets {

    private static final AttributeKey<FieldSets> KEY = AttributeKey.valueOf(FieldSets.class, "prepared");
    private static final long OVERHEAD_BYTES = 128;

    /** The fields in the order in which a hash gets them. */
    static final class FieldSet {

        private final PackedNames names;
        private final int[] arguments;

        /** @param arguments for each field, its position in the request, counted from {@code first} */
        FieldSet(Request request, int first, int[] arguments) {
            this.arguments = arguments;
            long length = Arrays.stream(arguments).mapToLong(i -> request.length(first + i)).sum();
            HeapRoom.requireWithin(HeapLimit.FIELD_SETS, length);
            names = HeapRoom.pack(request, arguments.length, i -> first + arguments[i]);
        }

        int size() {
            return arguments.length;
        }

        byte[] field(int i) {
            return names.get(i);
        }

        /** The position of a field's value among the values of a request. */
        int argument(int i) {
            return arguments[i];
        }

        private long bytes(ByteBuffer name) {
            return OVERHEAD_BYTES * (1 + size()) + name.remaining() + names.length();
        }
    }

    private final Map<ByteBuffer, FieldSet> byName = new HashMap<>();
    private final HeapShare total;
    private long bytes;

    private FieldSets(HeapShare total) {
        this.total = total;
    }

    /**
     * The field sets of a connection, on its event loop.
     *
     * @param total the heap for the field sets of all connections of the node
     */
    static FieldSets of(Channel connection, HeapShare total) {
        FieldSets present = connection.attr(KEY).get();
        if (present != null) {
            return present;
        }
        FieldSets created = new FieldSets(total);
        connection.attr(KEY).set(created);
        connection.closeFuture().addListener(_ -> created.clear());
        return created;
    }

    /** Forgets what a connection has prepared. */
    static void forget(Channel connection) {
        FieldSets present = connection.attr(KEY).get();
        if (present != null) {
            present.clear();
        }
    }

    @Nullable FieldSet get(byte[] name) {
        return byName.get(ByteBuffer.wrap(name));
    }

    /** Adds or replaces a field set. Throws an error for the client if all connections together have prepared too much. */
    void put(byte[] name, FieldSet fields) {
        remove(name);
        ByteBuffer key = ByteBuffer.wrap(name);
        long added = fields.bytes(key);
        HeapRoom.take(total, added);
        bytes += added;
        byName.put(key, fields);
    }

    boolean remove(byte[] name) {
        ByteBuffer key = ByteBuffer.wrap(name);
        FieldSet removed = byName.remove(key);
        if (removed != null) {
            long freed = removed.bytes(key);
            bytes -= freed;
            total.give(freed);
        }
        return removed != null;
    }

    /** Removes all. Returns their number. */
    int clear() {
        int count = byName.size();
        byName.clear();
        total.give(bytes);
        bytes = 0;
        return count;
    }
}
