package io.granary.node.features.following.link;

import io.granary.modules.DataCommands;
import io.granary.modules.DataTypes;
import io.granary.node.commands.DumpCommands;
import io.granary.node.commands.ValuePayload;
import io.granary.node.config.CodecSettings;
import io.granary.resp.Frame;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.resp.RequestWriter;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.packed.NativeBytes;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;

/**
 * A small keyspace without slots, in which the runner replays a cross-slot command. It has only the keys of that command. Not thread-safe.
 */
final class ScratchKeyspace implements AutoCloseable {

    /** Address space, not memory. */
    private static final long MEMORY_BYTES = 32L << 30;

    private static final String NO_EXPIRY = "*1\r\n:-1\r\n";

    private static final long ELEMENTS_BYTES_MAX = 64L << 20;

    /** The usual number. */
    private static final int DATABASES = 16;

    private final NativeMemory memory = NativeMemory.reserve(MEMORY_BYTES, MemoryOptions.DEFAULT);
    private final Keyspace keyspace;
    private final CommandTable<SlotCall> table;
    private final ReplyBuffer replies;
    private final ReplyWriter reply;
    private final SlotCall call;
    private final Request request = new Request();
    private final NativeBytes lastReply = new NativeBytes();

    ScratchKeyspace(CodecSettings compression, ByteBufAllocator allocator, SplittableRandom random) {
        keyspace = new Keyspace(memory, new KeyHash(random.nextLong(), random.nextLong()), DATABASES, false, 1);
        List<List<? extends Command<? super SlotCall>>> families = new ArrayList<>(DataCommands.FAMILIES);
        families.add(new DumpCommands(compression).table());
        table = new CommandTable<>(families);
        replies = new ReplyBuffer(allocator);
        reply = new ReplyWriter(replies);
        // the upstream decides what has expired
        call = new SlotCall(keyspace, reply, CallSettings.DEFAULT.with(ExpiredKeys.SEEN), random);
    }

    /** Runs a request that the upstream has run. Throws its error. */
    void run(Request request, int database, long nowMs) {
        lastReply.clear();
        Command<SlotCall> command = table.find(request);
        if (command == null) {
            throw table.unknown(request);
        }
        run(command, request, database, nowMs);
    }

    /** Runs a command with some consecutive arguments of another one. */
    void run(String name, Request other, int first, int count, int database, long nowMs) {
        request.begin(other.bytes());
        request.add(other.offset(0), other.length(0));
        for (int i = first; i < first + count; i++) {
            request.add(other.offset(i), other.length(i));
        }
        run(Objects.requireNonNull(table.find(name)), request, database, nowMs);
    }

    private void run(Command<SlotCall> command, Request request, int database, long nowMs) {
        call.begin(request, database, 0, nowMs);
        keyspace.lock(0).lock();
        try {
            command.body().run(call);
        } catch (MemoryExhaustedException _) {
            throw new CommandException("OOM there is no memory for the values of '" + command.fullName() + "'");
        } finally {
            call.endUnit();
            keyspace.lock(0).unlock();
            replies.cut(0, bytes -> lastReply.append(bytes, 0, bytes.byteSize()));
        }
    }

    /** The reply to the last request. */
    NativeBytes lastReply() {
        return lastReply;
    }

    /** Stores a key as RESTORE does. The key may exist already, because a pattern of SORT may name a key of the command itself. */
    void put(int database, byte[] key, NativeBytes payload, long expiryMs) {
        boolean expires = expiryMs >= 0;
        try (NativeBytes words = new NativeBytes()) {
            int[] lengths = new int[expires ? 6 : 5];
            lengths[0] = append(words, "RESTORE");
            lengths[1] = append(words, MemorySegment.ofArray(key), key.length);
            lengths[2] = append(words, Long.toString(expires ? Math.max(1, expiryMs) : 0));
            lengths[3] = append(words, payload.segment(), payload.length());
            lengths[4] = append(words, "REPLACE");
            if (expires) {
                lengths[5] = append(words, "ABSTTL");
            }
            request.begin(words.segment());
            int at = 0;
            for (int length : lengths) {
                request.add(at, length);
                at += length;
            }
            run(request, database, 0);
        }
    }

    private static int append(NativeBytes words, String word) {
        byte[] bytes = word.getBytes(StandardCharsets.US_ASCII);
        return append(words, MemorySegment.ofArray(bytes), bytes.length);
    }

    private static int append(NativeBytes words, MemorySegment bytes, long length) {
        words.append(bytes, 0, length);
        return Math.toIntExact(length);
    }

    /** Whether a member of a set has an expiry of its own, which only Granary knows. */
    boolean expires(int database, Request command, int set, int member) {
        try (NativeBytes words = new NativeBytes()) {
            RequestWriter<RuntimeException> writer = Requests.begin(words, "SPEXPIRETIME", 5);
            writer.argument(Requests.argument(command, set));
            writer.argument("MEMBERS");
            writer.argument(1);
            writer.argument(Requests.argument(command, member));
            new RequestDecoder(LogSteps.LIMITS).decode(words.segment(), 0, Math.toIntExact(words.length()), request);
            run(request, database, 0);
            return !lastReply.text(NO_EXPIRY.length()).equals(NO_EXPIRY);
        }
    }

    /** The elements of a list, set or sorted set, which is an argument of another request; none if the key does not exist. */
    List<byte[]> elements(Request other, int key, int database) throws IOException {
        SlotStore store = keyspace.store(database, 0);
        long record = store.find(other.toBytes(key));
        List<String> words = record == SlotStore.NONE ? List.of() : switch (ValueType.of(store.type(record))) {
            case LIST -> List.of("LRANGE", "0", "-1");
            case SET -> List.of("SMEMBERS");
            case SORTED_SET -> List.of("ZRANGE", "0", "-1");
            default -> List.of();
        };
        if (words.isEmpty()) {
            return List.of();
        }
        try (NativeBytes encoded = new NativeBytes()) {
            RequestWriter<RuntimeException> writer = Requests.begin(encoded, words.getFirst(), words.size() + 1);
            writer.argument(Requests.argument(other, key));
            words.stream().skip(1).forEach(writer::argument);
            new RequestDecoder(LogSteps.LIMITS).decode(encoded.segment(), 0, Math.toIntExact(encoded.length()), request);
            run(request, database, 0);
        }
        if (lastReply.length() > ELEMENTS_BYTES_MAX) {
            throw new IOException("the source sorts more elements by other keys than this node can hold");
        }
        return Frame.of(lastReply.toArray()).items().stream().map(element -> ((Frame.Bulk) element).bytes()).toList();
    }

    boolean has(int database, byte[] key) {
        return keyspace.store(database, 0).find(key) != SlotStore.NONE;
    }

    /** Whether the value of a key refers to other keys, which must stay in its slot. */
    boolean hasLinkedKeys(int database, byte[] key) {
        SlotStore store = keyspace.store(database, 0);
        long record = store.find(key);
        return record != SlotStore.NONE && !DataTypes.KINDS.of(store, record).linkedKeys(store, record).isEmpty();
    }

    /**
     * Appends the requests that give a key the value that it has here: RESTORE, or DEL if it no longer exists.
     *
     * @param others whether the same is done for the key in all other databases
     */
    void append(int database, byte[] key, boolean existed, boolean others, NativeBytes out) {
        for (int each = others ? 0 : database; each < (others ? keyspace.databases() : database + 1); each++) {
            SlotStore store = keyspace.store(each, 0);
            long record = store.find(key);
            if (record != SlotStore.NONE) {
                Requests.select(out, each);
                restore(store, record, key, out);
            } else if (each == database && existed) {
                Requests.select(out, each);
                Requests.begin(out, "DEL", 2).argument(key);
            }
        }
    }

    private static void restore(SlotStore store, long record, byte[] key, NativeBytes out) {
        try (Arena arena = new GatedArena()) {
            Requests.restore(
                    out, MemorySegment.ofArray(key), ValuePayload.of(store, record, false, arena), store.expiry(record));
        }
    }

    /** Removes all keys. */
    void clear() {
        keyspace.flushServer(0);
        while (keyspace.reclaim()) {
            Thread.onSpinWait();
        }
    }

    @Override
    public void close() {
        lastReply.close();
        replies.close();
        keyspace.close();
        memory.close();
    }
}
