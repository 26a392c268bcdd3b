package io.granary.node.features.source;

import static io.granary.node.config.Latin1.bytes;

import io.granary.node.dispatch.InternalCommands;
import io.granary.resp.Frame;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.sources.Row;
import io.granary.sources.SourceDefinition;
import io.granary.sources.SourceDefinition.Type;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The changes that one source has to be told of. In each slot they are an ordinary key, a hash with an entry for each changed key. So
 * they reach replicas, files and the next owner of the slot in the same way as the keys, and no old version of Granary loses them. An
 * entry has the new value, as far as the source has a place for it, because the key itself may expire or be evicted before the source has
 * the value.
 *
 * <p>The lock of the slot is held during all methods that get {@link InternalCommands}.
 */
final class ChangeQueue {

    /** So many names of postponed changes are passed over at once, because the slot is locked meanwhile. */
    private static final int POSTPONED_MAX = 5000;

    private final SourceDefinition source;
    private final SlotTags tags;
    /** The slots that may have changes. */
    private final NavigableSet<Integer> slots = new ConcurrentSkipListSet<>();
    private final AtomicLong size = new AtomicLong();

    ChangeQueue(SourceDefinition source, SlotTags tags) {
        this.source = source;
        this.tags = tags;
    }

    /** A change as it stands in the queue. It is decoded when the lock of its slot is released. */
    record Entry(int slot, byte[] key, byte[] encoded) {

        long version() {
            return QueuedChange.version(encoded);
        }

        QueuedChange change() {
            return QueuedChange.decode(encoded);
        }
    }

    /** The name of the key with the changes of a slot. */
    byte[] name(int slot) {
        return bytes(ReservedKeys.PREFIX + source.name() + ":{" + tags.of(slot) + "}");
    }

    private byte[] rejected(int slot) {
        return bytes(ReservedKeys.REJECTED + source.name() + ":{" + tags.of(slot) + "}");
    }

    /** The number of changes. It may be wrong by a few, and is corrected regularly. */
    long size() {
        return Math.max(0, size.get());
    }

    void size(long counted) {
        size.set(counted);
    }

    /** The slots that may have changes. The first one is the next after {@code latest}, so that each gets its turn. */
    List<Integer> slots(int latest) {
        List<Integer> all = new ArrayList<>(slots.tailSet(latest, false));
        all.addAll(slots.headSet(latest, true));
        return all;
    }

    void mayHave(int slot) {
        slots.add(slot);
    }

    /** Adds the present value of a key, in place of its earlier change. */
    void add(byte[] key, int slot, long version, InternalCommands commands) {
        if (bytesOf(key, commands) > source.limits().valueBytes()) {
            commands.run(bytes("DEL"), key);
            throw new CommandException("SOURCE " + source.name() + " takes values of at most " + source.limits().valueBytes()
                    + " bytes; the key is loaded again when it is needed");
        }
        QueuedChange change = present(key, version, commands);
        Frame added;
        try {
            added = commands.run(bytes("HSET"), name(slot), key, change.encode());
        } catch (MemoryExhaustedException full) {
            // The client gets an error. The key must not keep a value that its source never gets.
            commands.run(bytes("DEL"), key);
            throw full;
        }
        size.addAndGet(added instanceof Frame.IntegerFrame(long count) ? count : 0);
        slots.add(slot);
    }

    /** The size of a value, before it is copied to the heap. A hash counts with its structure. */
    private long bytesOf(byte[] key, InternalCommands commands) {
        Frame size = source.type() == Type.STRING
                ? commands.run(bytes("STRLEN"), key) : commands.run(bytes("MEMORY"), bytes("USAGE"), key);
        return size instanceof Frame.IntegerFrame(long bytes) ? bytes : 0;
    }

    private QueuedChange present(byte[] key, long version, InternalCommands commands) {
        if (source.type() == Type.STRING) {
            Frame value = commands.run(bytes("GET"), key);
            return new QueuedChange(version, value instanceof Frame.Bulk(byte[] bytes) ? new Row.Text(bytes) : null, !value.isError());
        }
        Frame count = commands.run(bytes("HLEN"), key);
        if (!(count instanceof Frame.IntegerFrame(long fields)) || fields == 0) {
            return new QueuedChange(version, null, !count.isError());
        }
        // the slot is locked, and a hash may have many fields that its source has no place for
        Map<String, byte[]> saved = new LinkedHashMap<>();
        for (String field : source.savedFields()) {
            if (commands.run(bytes("HGET"), key, bytes(field)) instanceof Frame.Bulk(byte[] value)) {
                saved.put(field, value);
            }
        }
        return new QueuedChange(version, new Row.Fields(saved), true);
    }

    /** The change of a key that its source does not have yet, or null. */
    @Nullable Entry get(byte[] key, int slot, InternalCommands commands) {
        return commands.run(bytes("HGET"), name(slot), key) instanceof Frame.Bulk(byte[] entry) ? new Entry(slot, key, entry) : null;
    }

    /** Reads some changes of a slot, in random order, without those that are postponed. */
    List<Entry> read(int slot, int count, long bytesMax, PostponedChanges postponed, InternalCommands commands) {
        List<Entry> entries = new ArrayList<>();
        long bytes = 0;
        int names = count + Math.min(postponed.in(slot), POSTPONED_MAX);
        List<Frame> fields = commands.run(bytes("HRANDFIELD"), name(slot), bytes(Integer.toString(names))).items();
        for (Frame field : fields) {
            byte[] key = ((Frame.Bulk) field).bytes();
            if (entries.size() == count || postponed.contains(ByteBuffer.wrap(key))) {
                continue;
            }
            byte[] entry = ((Frame.Bulk) commands.run(bytes("HGET"), name(slot), key)).bytes();
            if (bytes > 0 && bytes + entry.length > bytesMax) {
                return entries;
            }
            bytes += entry.length;
            entries.add(new Entry(slot, key, entry));
        }
        if (fields.isEmpty()) {
            slots.remove(slot);
        }
        return entries;
    }

    /** The number of changes of a slot. */
    long count(int slot, InternalCommands commands) {
        return commands.run(bytes("HLEN"), name(slot)) instanceof Frame.IntegerFrame(long count) ? count : 0;
    }

    /** Removes a change that the source has or refuses. Returns false if the key has changed again, so the newer change stays. */
    boolean remove(Entry entry, InternalCommands commands) {
        Entry now = get(entry.key(), entry.slot(), commands);
        if (now == null || now.version() != entry.version()) {
            return false;
        }
        commands.run(bytes("HDEL"), name(entry.slot()), entry.key());
        size.decrementAndGet();
        return true;
    }

    /** Keeps a change that the source refuses for good, until an operator deletes it. */
    void reject(Entry entry, String reason, InternalCommands commands) {
        commands.run(
                bytes("XADD"), rejected(entry.slot()), bytes("*"),
                bytes("key"), entry.key(), bytes("error"), reason.getBytes(StandardCharsets.UTF_8),
                bytes("version"), bytes(Long.toString(entry.version())), bytes("change"), entry.encoded());
    }
}
