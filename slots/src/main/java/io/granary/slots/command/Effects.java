package io.granary.slots.command;

import static io.granary.resp.Segments.getByte;
import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;
import static io.granary.resp.Segments.getShort;
import static io.granary.resp.Segments.setByte;
import static io.granary.resp.Segments.setInt;
import static io.granary.resp.Segments.setLong;
import static io.granary.resp.Segments.setShort;

import io.granary.resp.Decimal;
import io.granary.resp.Request;
import io.granary.resp.Segments;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.memory.MappedMemory;
import io.granary.slots.memory.Spill;
import io.granary.slots.packed.IntegerText;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The changes of one unit of execution (a command, or an EXEC), as requests that repeat them on a replica.
 *
 * <p>Replicas and the append-only file get the effects of a command, not the command itself. If a command depends on time, chance
 * or rounding, requests that set its result replace it. The requests lie one behind the other in native memory, in the format of
 * the replication stream. Each request has a header:
 *
 * <pre>
 * database (4)  bytes that follow (8)  *3\r\n$3\r\nSET\r\n ...
 * </pre>
 *
 * Long arguments are not copied. The unit keeps only their address, so their bytes must not move or change until the unit is
 * written. So the memory of a unit grows with the number of its requests, not with the size of the values. After a large unit
 * this memory is freed. Only one thread uses an instance, or a lock guards it. Writing allocates nothing once the memory has
 * grown.
 *
 * <p>The first requests of a long unit may be in a {@link Spill}, without headers and with their SELECTs.
 */
public final class Effects implements AutoCloseable {
    /** The database of a request that accesses no data and therefore needs no SELECT. */
    public static final int NO_DATABASE = -1;

    /** The slot of a unit that has no key. */
    public static final int NO_SLOT = -1;

    /** Arguments of this length or longer are not copied. */
    private static final int REFERRED_BYTES_MIN = 16 * 1024;
    private static final int LEAST_BYTES = 4096;
    /** The most memory that is kept for the next unit. */
    private static final long KEPT_BYTES = 256 * 1024;
    private static final int KEPT_PIECES = 64;
    private static final int KEPT_SLOTS = 8192;

    private static final ValueLayout.OfByte BYTE = ValueLayout.JAVA_BYTE;
    private static final int DIGIT_MAX = 9;
    private static final int TWO_DIGITS_MAX = 99;
    /** {@code *0\r\n$0\r\n}, {@code \r\n$0\r\n} and {@code \r\n$00\r\n} as little-endian words. */
    private static final long FIRST_LINES = 0x0A0D_3024_0A0D_302AL;
    private static final long ONE_DIGIT = 0x0000_0A0D_3024_0A0DL;
    private static final long TWO_DIGITS = 0x000A_0D30_3024_0A0DL;
    private static final int HEAD_BYTES = Integer.BYTES + Long.BYTES;
    /** The longest line with a length: its type character, its digits, and the end of the line. */
    private static final int LENGTH_BYTES_MAX = 1 + IntegerText.BYTES_MAX + 2;
    private static final int END_BYTES = 2;
    private static final short LINE_END = '\n' << 8 | '\r';

    private static final MemorySegment MULTI = constant("*1\r\n$5\r\nMULTI\r\n");
    private static final MemorySegment EXEC = constant("*1\r\n$4\r\nEXEC\r\n");
    private static final MemorySegment SELECT = constant("*2\r\n$6\r\nSELECT\r\n");
    private static final MemorySegment SELECT_STANDALONE =
            constant("*2\r\n$" + StandaloneDatabases.SELECT.length() + "\r\n" + StandaloneDatabases.SELECT + "\r\n");
    /** The most bytes of a database's index in a SELECT, behind {@link #SELECT}: two lines. */
    private static final int INDEX_BYTES_MAX = 2 * LENGTH_BYTES_MAX;

    /** Receives the bytes of a unit piece by piece. The bytes are valid only during the call. */
    @FunctionalInterface
    public interface Sink {
        void bytes(MemorySegment source, long offset, long length);
    }

    private final MemorySegment index = Arena.ofAuto().allocate(INDEX_BYTES_MAX);
    private @Nullable Arena arena;
    private MemorySegment text = MemorySegment.NULL;
    private long end;
    /** Where the current request begins, including its header. */
    private long begun;
    private int count;
    private int slot = NO_SLOT;
    private boolean severalSlots;
    /** The number of requests for which a slot was set. */
    private int assigned;
    /** The slots of the first {@link #earlier} requests. All later ones have {@link #slot}. */
    private int[] earlierSlots = new int[4];
    private int earlier;
    private final KeyHashes keys = new KeyHashes();
    /** The first so many requests change no other keys than {@link #keys}; negative if that can no longer become true for all. */
    private int keyed;

    // Arguments that were not copied. Each of them belongs before a position of the text.
    private MemorySegment[] sources = new MemorySegment[4];
    private long[] offsets = new long[4];
    private long[] lengths = new long[4];
    private long[] positions = new long[4];
    private int pieces;
    private boolean copying;

    private @Nullable Spill spill;
    /** The number of requests in the spill. */
    private int spilled;
    /** The database that the stream has to select before the spilled requests, and the one that is selected after them. */
    private int spilledFrom = NO_DATABASE;
    private int spilledTo = NO_DATABASE;

    private static MemorySegment constant(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
        MemorySegment segment = Arena.global().allocate(bytes.length);
        MemorySegment.copy(bytes, 0, segment, BYTE, 0, bytes.length);
        return segment.asReadOnly();
    }

    // ---- recording changes ----

    /** Whether no changes were recorded. */
    public boolean isEmpty() {
        return count == 0;
    }

    /** The number of requests. */
    public int count() {
        return count;
    }

    /** The length of the recorded requests, without spilled ones and the arguments that were not copied. */
    public long bytes() {
        return end;
    }

    /** The slot that was set last, or {@link #NO_SLOT}. */
    public int slot() {
        return slot;
    }

    /**
     * Sets the slot of the requests that were begun since the last call. A unit has several slots if its script uses them, or if SCAN in
     * a transaction removes expired keys.
     */
    public Effects slot(int ofKeys) {
        if (slot != NO_SLOT && slot != ofKeys) {
            leaveSlot();
        }
        slot = ofKeys;
        assigned = count;
        return this;
    }

    private void leaveSlot() {
        severalSlots = true;
        if (assigned > earlierSlots.length) {
            earlierSlots = Arrays.copyOf(earlierSlots, 2 * assigned);
        }
        Arrays.fill(earlierSlots, earlier, assigned, slot);
        earlier = assigned;
    }

    private int slotOf(int request) {
        return request < earlier ? earlierSlots[request] : slot;
    }

    /** Notes that a command of the unit may have changed any slot. */
    public void anySlot() {
        severalSlots = true;
    }

    /** Whether the unit may have changed other slots than {@link #slot()}. */
    public boolean hasSeveralSlots() {
        return severalSlots;
    }

    /** Notes that the requests from the index {@code first} on change no other keys than these. */
    public void changesOnly(int first, KeyHashes changed) {
        keyed = keyed >= first && keys.addAll(changed) ? count : -1;
    }

    /** Notes that the last request changes no other key than the one with this hash. */
    public Effects changesOnly(long hash) {
        if (keyed == count - 1 && keys.add(hash)) {
            keyed = count;
        }
        return this;
    }

    /** Notes that a command of the unit may have changed any key of its slot. */
    public void anyKey() {
        keyed = -1;
    }

    /** Whether the unit changes no other keys than {@link #keys}. */
    public boolean hasKnownKeys() {
        return keyed == count;
    }

    public KeyHashes keys() {
        return keys;
    }

    /** Whether any request has one of these slots. */
    public boolean changesAny(IntPredicate slots) {
        return IntStream.rangeClosed(0, earlier).map(this::slotOf).anyMatch(each -> each != NO_SLOT && slots.test(each));
    }

    /** Begins a request. The caller then adds {@code argc} arguments. */
    public Effects request(int database, int argc) {
        seal();
        reserve(HEAD_BYTES + LENGTH_BYTES_MAX);
        begun = end;
        setInt(text, end, database);
        end += HEAD_BYTES;
        length('*', argc);
        count++;
        return this;
    }

    /** Begins a request with a command and the key of a record. They count in {@code argc}. */
    public Effects request(SlotStore store, long record, int argc, String command) {
        return request(store.database(), argc).arg(command)
                .argCopy(store.memory(), store.keyOffset(record), store.keyLength(record));
    }

    /** Adds an argument of ASCII characters. */
    public Effects arg(String word) {
        int length = word.length();
        reserve(LENGTH_BYTES_MAX + (long) length + END_BYTES);
        length('$', length);
        for (int i = 0; i < length; i++) {
            setByte(text, end + i, (byte) word.charAt(i));
        }
        end += length;
        endOfLine();
        return this;
    }

    /** Adds the text of an integer. */
    public Effects arg(long value) {
        reserve(2L * LENGTH_BYTES_MAX);
        length('$', Decimal.length(value));
        end = Decimal.write(value, text, end);
        endOfLine();
        return this;
    }

    /**
     * Copies long arguments, too, from now on. Scripts need this, because they reuse the memory of a request before the unit is
     * written.
     */
    public void copying(boolean on) {
        copying = on;
    }

    /** Adds argument {@code i} of a request. The request must not change until the unit is written. */
    public Effects arg(Request request, int i) {
        return arg(request.bytes(), request.offset(i), request.length(i));
    }

    /** Adds the arguments of a request from {@code first} up to the one before {@code behind}. */
    public Effects args(Request request, int first, int behind) {
        for (int i = first; i < behind; i++) {
            arg(request, i);
        }
        return this;
    }

    /**
     * Adds bytes as an argument. If there are {@value #REFERRED_BYTES_MIN} or more, they must not change until the unit is
     * written.
     */
    public Effects arg(MemorySegment source, long offset, long length) {
        if (length < REFERRED_BYTES_MIN || copying) {
            return argCopy(source, offset, length);
        }
        reserve(LENGTH_BYTES_MAX + END_BYTES);
        length('$', length);
        refer(source, offset, length);
        endOfLine();
        return this;
    }

    /** Adds a request with the arguments that the client has sent, in the shortest encoding. */
    public Effects verbatim(int database, Request request) {
        int argc = request.count();
        if (!isCanonical(request)) {
            return request(database, argc).args(request);
        }
        long from = request.offset(0);
        long length = request.offset(argc - 1) + request.length(argc - 1) - from;
        reserve(HEAD_BYTES + Long.BYTES + length + END_BYTES);
        seal();
        begun = end;
        setInt(text, end, database);
        setLong(text, end + HEAD_BYTES, FIRST_LINES + ((long) argc << 8) + ((long) request.length(0) << 40));
        end += HEAD_BYTES + Long.BYTES;
        Segments.copy(request.bytes(), from, text, end, length);
        end += length;
        endOfLine();
        count++;
        return this;
    }

    /** Adds all arguments of a request. It refers to those of a long one at once, even if each is short. */
    private Effects args(Request request) {
        if (request.extent() >= REFERRED_BYTES_MIN && !copying && isEncoded(request)) {
            reserve(LENGTH_BYTES_MAX + END_BYTES);
            length('$', request.length(0));
            refer(request.bytes(), request.offset(0), request.extent());
            endOfLine();
        } else {
            args(request, 0, request.count());
        }
        return this;
    }

    /** As {@link #isCanonical}, for any request. The decoder has checked the lengths, but not the line ends. */
    private static boolean isEncoded(Request request) {
        MemorySegment bytes = request.bytes();
        for (int i = 1; i < request.count(); i++) {
            long line = (long) request.offset(i - 1) + request.length(i - 1);
            long digits = (long) request.offset(i) - END_BYTES;
            if (digits - line != END_BYTES + 1 + Decimal.length(request.length(i)) || getShort(bytes, line) != LINE_END
                    || getByte(bytes, line + END_BYTES) != '$' || getShort(bytes, digits) != LINE_END) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether the request's bytes, from the first argument to the last, equal the encoding that this class writes. They can then
     * be copied at once; most clients send such requests. Only short requests with few arguments are checked, because copying the
     * bytes dominates the cost of all others.
     */
    private static boolean isCanonical(Request request) {
        int argc = request.count();
        if (argc > DIGIT_MAX || request.length(0) > DIGIT_MAX) {
            return false;
        }
        MemorySegment bytes = request.bytes();
        long at = (long) request.offset(0) + request.length(0);
        for (int i = 1; i < argc; i++) {
            int length = request.length(i);
            int line = length <= DIGIT_MAX ? 6 : 7;
            if (request.offset(i) - at != line || length > TWO_DIGITS_MAX || at + Long.BYTES > bytes.byteSize()) {
                return false;
            }
            long expected = line == 6 ? ONE_DIGIT + ((long) length << 24)
                    : TWO_DIGITS + ((long) (length / 10) << 24) + ((long) (length % 10) << 32);
            if ((getLong(bytes, at) ^ expected) << Long.SIZE - line * Byte.SIZE != 0) {
                return false;
            }
            at += line + length;
        }
        return true;
    }

    /** Adds the removal of a key: {@code UNLINK} if {@code lazily}, otherwise {@code DEL}. The key is copied. */
    public Effects deletion(int database, boolean lazily, MemorySegment key, long offset, long length) {
        request(database, 2).arg(lazily ? "UNLINK" : "DEL");
        return argCopy(key, offset, length);
    }

    /** Adds each element of a listpack as an argument. The elements are copied. */
    public Effects elements(MemorySegment bytes, long listpack) {
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            argCopy(element.read(bytes, at));
        }
        return this;
    }

    /** As {@link #arg(MemorySegment, long, long)}, but always copies the bytes. */
    public Effects argCopy(MemorySegment source, long offset, long length) {
        reserve(LENGTH_BYTES_MAX + length + END_BYTES);
        length('$', length);
        Segments.copy(source, offset, text, end, length);
        end += length;
        endOfLine();
        return this;
    }

    public Effects argCopy(PackedElement element) {
        return argCopy(element.bytes(), element.offset(), element.length());
    }

    private void refer(MemorySegment source, long offset, long length) {
        if (pieces == sources.length) {
            sources = Arrays.copyOf(sources, pieces * 2);
            offsets = Arrays.copyOf(offsets, pieces * 2);
            lengths = Arrays.copyOf(lengths, pieces * 2);
            positions = Arrays.copyOf(positions, pieces * 2);
        }
        sources[pieces] = source;
        offsets[pieces] = offset;
        lengths[pieces] = length;
        positions[pieces++] = end;
    }

    private void length(char mark, long value) {
        if (value <= DIGIT_MAX) {
            setInt(text, end, LINE_END << Short.SIZE | ('0' + (int) value) << Byte.SIZE | mark);
            end += Integer.BYTES;
        } else {
            setByte(text, end, (byte) mark);
            end = lineEnd(text, Decimal.write(value, text, end + 1));
        }
    }

    private void endOfLine() {
        end = lineEnd(text, end);
    }

    /** Writes the length of the last request into its header. */
    private void seal() {
        if (end > 0) {
            setLong(text, begun + Integer.BYTES, end - begun - HEAD_BYTES);
        }
    }

    private void reserve(long bytes) {
        if (text.byteSize() - end < bytes) {
            grow(Math.max(LEAST_BYTES, 2 * (end + bytes)));
        }
    }

    /** A long text is mapped and moves in steps, so that it never takes much more memory than its length. */
    private void grow(long capacity) {
        Arena larger = Arena.ofShared();
        MemorySegment grown = capacity > MappedMemory.STEP_BYTES ? MappedMemory.allocate(capacity, larger) : larger.allocate(capacity);
        for (long at = 0; at < end; at += MappedMemory.STEP_BYTES) {
            Segments.copy(text, at, grown, at, Math.min(MappedMemory.STEP_BYTES, end - at));
            if (at + MappedMemory.STEP_BYTES < end) {
                MappedMemory.release(text, at, at + MappedMemory.STEP_BYTES);
            }
        }
        if (arena != null) {
            arena.close();
        }
        arena = larger;
        text = grown;
    }

    /** Moves the requests so far to disk if they take too much memory. They stay a part of this unit. Call this between commands. */
    public void spill(Spill.Source source, boolean clustered) {
        spill = spill == null ? source.openIfShort(end) : spill;
        if (spill == null) {
            return;
        }
        seal();
        int first = firstDatabase();
        int last = writeRequests(spilledTo == NO_DATABASE ? first : spilledTo, clustered, spill::append);
        if (spill.commit()) {
            spilled = count;
            spilledFrom = first;
            spilledTo = last;
            clearText();
        }
    }

    /** Whether some requests are on disk. */
    public boolean isSpilled() {
        return spilled > 0;
    }

    /** Removes all requests, so that another unit can begin. */
    public void clear() {
        count = 0;
        slot = NO_SLOT;
        severalSlots = false;
        assigned = 0;
        earlier = 0;
        keyed = 0;
        keys.clear();
        if (earlierSlots.length > KEPT_SLOTS) {
            earlierSlots = new int[4];
        }
        if (spill != null) {
            spill.close();
            spill = null;
            spilled = 0;
            spilledFrom = NO_DATABASE;
            spilledTo = NO_DATABASE;
        }
        clearText();
    }

    private void clearText() {
        end = 0;
        Arrays.fill(sources, 0, pieces, null);
        if (pieces > KEPT_PIECES) {
            sources = new MemorySegment[KEPT_PIECES];
            offsets = new long[KEPT_PIECES];
            lengths = new long[KEPT_PIECES];
            positions = new long[KEPT_PIECES];
        }
        pieces = 0;
        if (text.byteSize() > KEPT_BYTES) {
            free();
        }
    }

    private void free() {
        if (arena != null) {
            arena.close();
            arena = null;
            text = MemorySegment.NULL;
        }
    }

    /** Removes all requests and frees their memory. */
    @Override
    public void close() {
        clear();
        free();
    }

    // ---- writing the unit ----

    /**
     * Passes on the unit in parts, in their order. A part has consecutive requests of one slot. It shares the memory of this unit, so it is
     * valid only during the call, and nothing may be added to it. The unit must not be spilled.
     */
    public void forEachPart(Consumer<Effects> taker) {
        if (earlier == 0) {
            taker.accept(this);
            return;
        }
        seal();
        Effects part = new Effects();
        int piece = 0;
        long at = 0;
        for (int i = 0; i < count; i++) {
            long from = at - part.end;
            part.begun = part.end;
            at += HEAD_BYTES + getLong(text, at + Integer.BYTES);
            for (; piece < pieces && positions[piece] < at; piece++) {
                part.end = positions[piece] - from;
                part.refer(sources[piece], offsets[piece], lengths[piece]);
            }
            part.end = at - from;
            part.count++;
            if (i + 1 == count || slotOf(i + 1) != slotOf(i)) {
                part.text = text.asSlice(from, part.end);
                taker.accept(part.slot(slotOf(i)));
                part.clear();
            }
        }
    }

    private boolean wrapped() {
        return count > 1;
    }

    /**
     * Writes the unit in the format of the replication stream: with a SELECT where the database changes, and with MULTI and EXEC
     * around several requests. Redis 7.4 does the same in propagatePendingCommands and replicationFeedSlaves.
     *
     * @param selected the currently selected database of the stream, or {@link #NO_DATABASE} if it is unknown
     * @return the selected database of the stream after this unit
     */
    public int write(int selected, Sink sink) {
        return write(selected, false, sink);
    }

    /**
     * As {@link #write(int, Sink)}. In cluster mode, the unit may have changed databases of the standalone server, which the stream
     * selects in another way ({@link StandaloneDatabases}). The database decides in which slot a reader finds the keys of the
     * following requests. So it is selected before MULTI, and the keys of a unit all belong to the same server.
     */
    public int write(int selected, boolean clustered, Sink sink) {
        seal();
        int now = selected;
        if (wrapped()) {
            int first = clustered ? firstDatabase() : NO_DATABASE;
            if (first != NO_DATABASE && first != now) {
                select(first, true, sink);
                now = first;
            }
            sink.bytes(MULTI, 0, MULTI.byteSize());
        }
        if (spill != null) {
            now = writeSpilled(spill.content(), now, clustered, sink);
        }
        now = writeRequests(now, clustered, sink);
        if (wrapped()) {
            sink.bytes(EXEC, 0, EXEC.byteSize());
        }
        return now;
    }

    private int writeSpilled(MemorySegment requests, int selected, boolean clustered, Sink sink) {
        if (spilledFrom != NO_DATABASE && spilledFrom != selected) {
            select(spilledFrom, clustered, sink);
        }
        sink.bytes(requests, 0, requests.byteSize());
        return spilledTo == NO_DATABASE ? selected : spilledTo;
    }

    private int writeRequests(int selected, boolean clustered, Sink sink) {
        int now = selected;
        int piece = 0;
        long at = 0;
        for (int i = spilled; i < count; i++) {
            int database = getInt(text, at);
            if (database != NO_DATABASE && database != now) {
                select(database, clustered, sink);
                now = database;
            }
            long from = at + HEAD_BYTES;
            at = from + getLong(text, at + Integer.BYTES);
            for (; piece < pieces && positions[piece] < at; piece++) {
                sink.bytes(text, from, positions[piece] - from);
                sink.bytes(sources[piece], offsets[piece], lengths[piece]);
                from = positions[piece];
            }
            sink.bytes(text, from, at - from);
        }
        return now;
    }

    /** The database of the first request that accesses data. */
    private int firstDatabase() {
        if (spilledFrom != NO_DATABASE) {
            return spilledFrom;
        }
        long at = 0;
        for (int i = spilled; i < count; i++) {
            int database = getInt(text, at);
            if (database != NO_DATABASE) {
                return database;
            }
            at += HEAD_BYTES + getLong(text, at + Integer.BYTES);
        }
        return NO_DATABASE;
    }

    /** Writes the command that selects a database. */
    public void select(int database, boolean clustered, Sink sink) {
        boolean standalone = clustered && StandaloneDatabases.contain(database);
        MemorySegment command = standalone ? SELECT_STANDALONE : SELECT;
        int number = standalone ? database - StandaloneDatabases.FIRST : DatabaseNumbers.inFile(database, clustered);
        sink.bytes(command, 0, command.byteSize());
        setByte(index, 0, (byte) '$');
        long at = lineEnd(index, Decimal.write(Decimal.length(number), index, 1));
        at = lineEnd(index, Decimal.write(number, index, at));
        sink.bytes(index, 0, at);
    }

    private static long lineEnd(MemorySegment into, long at) {
        setShort(into, at, LINE_END);
        return at + END_BYTES;
    }
}
