package io.granary.persistence.aof;

import io.granary.persistence.RdbOrigin;
import io.granary.persistence.SnapshotWriter;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.packed.IntegerSet;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.packed.PackedScore;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes all data as commands that create them. This is the base of an append-only file with {@code aof-use-rdb-preamble no}.
 * The commands are those of Redis, with up to {@value #ELEMENTS_MAX} elements each. If the position of the data in the
 * replication log is known, the file contains checksums: see {@link Annotation}.
 */
public final class CommandWriter implements SnapshotWriter {

    private static final int ELEMENTS_MAX = 64;
    private static final int BATCH_BYTES = 64 * 1024;

    /** The number of arguments for each field of a hash and each member of a sorted set: field and value, or score and member. */
    private static final int PAIR = 2;

    private final WritableByteChannel channel;
    private final RequestBuffer requests = new RequestBuffer();
    private final PackedElement element = new PackedElement();
    private final NativeBytes key = new NativeBytes();
    /** The writer that adds checksums. Null if the file has none. */
    private @Nullable IncrementWriter checked;
    /** The database that the commands have selected, and the one that the replication log has selected after them. */
    private int selected;
    private int ofLog;

    /** The type of the large value that is being written; null between two keys. */
    private @Nullable ValueType large;
    private @Nullable ValueHead largeHead;
    private long largeExpiryMs;
    /** The bytes of a long string that were written. */
    private long stringPosition;

    /** Whether no policy evicts the key that is being written, or the next one. */
    private boolean blessed;

    /** The parts of a value whose type has no command for adding parts. */
    private final List<NativeBytes> parts = new ArrayList<>();
    private boolean compressed;
    /** Writes the present value, if it is a stream that may not fit into memory uncompressed. */
    private @Nullable RestoreParts longStream;

    public CommandWriter(WritableByteChannel channel) {
        this.channel = channel;
    }

    @Override
    public void begin(RdbOrigin origin) throws IOException {
        RdbOrigin.ReplicationPoint point = origin.replication();
        if (point != null) {
            IncrementWriter writer = new IncrementWriter(channel, 0);
            writer.place(point.offset());
            writer.begin(point.id(), -1);
            checked = writer;
            ofLog = point.database();
        }
        compressed = !origin.compression().isEmpty();
        for (Compression.State state : origin.compression()) {
            requests.request(5).argument("COMPRESSION").argument("SLOTS").argument(state.slots().toString())
                    .argument("DICTIONARY").argument(state.dictionary());
            next();
        }
    }

    @Override
    public void function(byte[] code) throws IOException {
        requests.request(3).argument("FUNCTION").argument("LOAD").argument(code);
        next();
    }

    @Override
    public void select(int index) throws IOException {
        selected = index;
        boolean standalone = StandaloneDatabases.isInFile(index);
        requests.request(2).argument(standalone ? StandaloneDatabases.SELECT : "SELECT")
                .argument(standalone ? StandaloneDatabases.fromFile(index) - StandaloneDatabases.FIRST : index);
    }

    @Override
    public void database(int index, long keys, long expiring) throws IOException {
        select(index);
    }

    @Override
    public void idle(long seconds) {
        // commands cannot contain this information
    }

    @Override
    public void frequency(int counter) {
        // commands cannot contain this information either
    }

    @Override
    public void value(
            MemorySegment keyBytes, long keyOffset, long keyLength, ValueType type, Encoding encoding,
            MemorySegment value, long valueOffset, long valueLength, long expiryMs) throws IOException {
        key(keyBytes, keyOffset, keyLength);
        if (type == ValueType.STRING) {
            begin("SET", 1).argument(value, valueOffset, valueLength);
        } else if (encoding == Encoding.INTSET) {
            integers(value, valueOffset);
        } else if (hasElements(type)) {
            elements(type, value, valueOffset, type != ValueType.SORTED_SET && encoding.hasExpiries());
        } else {
            try (Arena arena = new GatedArena()) {
                restore(DumpPayload.of(type, encoding, value, valueOffset, valueLength, false, arena));
            }
        }
        expires(expiryMs);
        next();
    }

    private void key(MemorySegment bytes, long offset, long length) {
        key.clear();
        key.append(bytes, offset, length);
    }

    @Override
    public void blessed() {
        blessed = true;
    }

    /** Writes what else belongs to the key. */
    private void expires(long expiryMs) {
        if (expiryMs >= 0) {
            begin("PEXPIREAT", 1).argument(expiryMs);
        }
        if (blessed) {
            requests.request(4).argument("BLESS").argument("SET").argument(key.segment(), 0, key.length()).argument("NO-EVICT");
            blessed = false;
        }
    }

    /** Writes a RESTORE command that creates the key from a payload of DUMP. */
    private void restore(MemorySegment payload) {
        begin("RESTORE", 2).argument(0).argument(payload, 0, payload.byteSize());
    }

    // ---- collections

    private static boolean hasElements(ValueType type) {
        return type == ValueType.LIST || type == ValueType.SET || type == ValueType.SORTED_SET || type == ValueType.HASH;
    }

    private static int step(ValueType type) {
        return type == ValueType.SORTED_SET || type == ValueType.HASH ? PAIR : 1;
    }

    private static String command(ValueType type) {
        return switch (type) {
            case LIST -> "RPUSH";
            case SET -> "SADD";
            case SORTED_SET -> "ZADD";
            case HASH -> "HMSET";
            default -> throw new IllegalStateException("no command adds elements to a " + type.text());
        };
    }

    private void integers(MemorySegment bytes, long set) {
        int count = IntegerSet.count(bytes, set);
        for (int i = 0; i < count; i++) {
            if (i % ELEMENTS_MAX == 0) {
                begin("SADD", Math.min(ELEMENTS_MAX, count - i));
            }
            requests.argument(element.read(IntegerSet.get(bytes, set, i)));
        }
    }

    /** Begins a command on the present key. {@code arguments} counts those after the key. */
    private RequestBuffer begin(String command, long arguments) {
        return requests.request(2 + arguments).argument(command).argument(key.segment(), 0, key.length());
    }

    /** @param expiring whether the expiry of each element follows it in the listpack. In a sorted set, it is a part of the score. */
    private void elements(ValueType type, MemorySegment bytes, long listpack, boolean expiring) throws IOException {
        int arguments = step(type);
        int step = arguments + (expiring ? 1 : 0);
        long left = Listpack.count(bytes, listpack) / step;
        long at = Listpack.first(listpack);
        while (left > 0) {
            long some = Math.min(ELEMENTS_MAX, left);
            begin(command(type), some * arguments);
            long first = at;
            for (long i = 0; i < some; i++) {
                long second = Listpack.next(bytes, at);
                if (type == ValueType.SORTED_SET) {
                    score(bytes, second);
                    requests.argument(element.read(bytes, at));
                } else {
                    requests.argument(element.read(bytes, at));
                    if (arguments == PAIR) {
                        requests.argument(element.read(bytes, second));
                    }
                }
                at = Listpack.skip(bytes, at, step);
            }
            if (expiring || type == ValueType.SORTED_SET) {
                expiries(type, bytes, first, some);
            }
            left -= some;
            next();
        }
    }

    private void score(MemorySegment bytes, long score) {
        if (PackedScore.expires(bytes, score)) {
            PackedScore text = new PackedScore().write(PackedScore.read(bytes, score));
            requests.argument(text.bytes(), 0, text.length());
        } else {
            requests.argument(element.read(bytes, score));
        }
    }

    private void expiries(ValueType type, MemorySegment bytes, long first, long count) {
        boolean scored = type == ValueType.SORTED_SET;
        String command = scored ? "ZPEXPIREAT" : type == ValueType.HASH ? "HPEXPIREAT" : "SPEXPIREAT";
        long at = first;
        for (long i = 0; i < count; i++) {
            // the expiry of a member of a sorted set is a part of its score
            long expiry = scored ? Listpack.next(bytes, at) : Listpack.skip(bytes, at, step(type));
            long expiryMs = scored ? PackedScore.expiryMs(bytes, expiry) : Listpack.integer(bytes, expiry);
            if (expiryMs > 0) {
                begin(command, 4).argument(expiryMs).argument(type == ValueType.HASH ? "FIELDS" : "MEMBERS").argument(1)
                        .argument(element.read(bytes, at));
            }
            at = Listpack.next(bytes, expiry);
        }
    }

    // ---- large values

    /** The string gets its length first. It would be copied again and again if it grew piece by piece. */
    @Override
    public void longString(MemorySegment keyBytes, long keyOffset, long keyLength, long length, long expiryMs) {
        key(keyBytes, keyOffset, keyLength);
        largeExpiryMs = expiryMs;
        stringPosition = 0;
        begin("SET", 1).argument("");
        begin("SETRANGE", 2).argument(length - 1).argument(new byte[1]);
    }

    @Override
    public void piece(MemorySegment bytes, long offset, long length) throws IOException {
        begin("SETRANGE", 2).argument(stringPosition).argument(bytes, offset, length);
        stringPosition += length;
        next();
    }

    @Override
    public void largeValue(
            MemorySegment keyBytes, long keyOffset, long keyLength, ValueType type, ValueHead value, Trees trees, long expiryMs)
            throws IOException {
        key(keyBytes, keyOffset, keyLength);
        large = type;
        largeHead = value;
        largeExpiryMs = expiryMs;
        if (compressed && type == ValueType.STREAM && value.bytes() + value.savedBytes() > RestoreParts.WHOLE_BYTES_MAX) {
            longStream = new RestoreParts(key.toArray(), type, request -> {
                requests.request(request.size());
                request.forEach(word -> requests.argument(word, 0, word.byteSize()));
                next();
            });
        }
    }

    @Override
    public void part(MemorySegment listpack) throws IOException {
        ValueType type = large;
        if (type == null) {
            throw new IllegalStateException("a part without a value");
        }
        if (hasElements(type)) {
            ValueHead head = largeHead;
            elements(type, listpack, 0, type == ValueType.HASH || (type == ValueType.SET && head != null && head.expiring() > 0));
            return;
        }
        if (longStream != null) {
            longStream.add(listpack);
            return;
        }
        NativeBytes part = new NativeBytes();
        part.append(listpack, 0, Listpack.bytes(listpack, 0));
        parts.add(part);
    }

    @Override
    public void endLargeValue() throws IOException {
        if (longStream != null) {
            longStream.flush();
        } else if (!parts.isEmpty()) {
            try (Arena arena = new GatedArena()) {
                restore(DumpPayload.of(DumpPayload.Receiver.USUAL, Objects.requireNonNull(large), Objects.requireNonNull(largeHead),
                        parts::forEach, false, arena));
            }
        }
        forgetParts();
        large = null;
        expires(largeExpiryMs);
        next();
    }

    private void forgetParts() {
        parts.forEach(NativeBytes::close);
        parts.clear();
        if (longStream != null) {
            longStream.close();
            longStream = null;
        }
    }

    @Override
    public void limit(MemorySegment limited, long keyOffset, long keyLength, CollectionLimit limit) throws IOException {
        requests.request(4).argument("LIMIT").argument(limited, keyOffset, keyLength).argument(limit.word()).argument(limit.most());
        next();
    }

    // ---- to the channel

    private void next() throws IOException {
        if (requests.length() >= BATCH_BYTES) {
            flush();
        }
    }

    @Override
    public void flush() throws IOException {
        if (requests.length() == 0) {
            return;
        }
        ByteBuffer content = requests.content();
        if (checked != null) {
            checked.commands(content);
        } else {
            while (content.hasRemaining()) {
                channel.write(content);
            }
        }
        requests.clear();
    }

    @Override
    public void end() throws IOException {
        if (checked != null && selected != ofLog) {
            // a loss of power may take the first lines of the next file
            select(ofLog);
        }
        flush();
    }

    @Override
    public void close() {
        forgetParts();
        requests.close();
        key.close();
    }
}
