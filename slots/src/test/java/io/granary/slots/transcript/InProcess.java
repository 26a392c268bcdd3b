package io.granary.slots.transcript;

import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.resp.ProtocolException;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Progress;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.TimeSeriesSettings;
import io.granary.slots.commands.SlotCommands;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Conversation;
import io.granary.slots.kit.DeflateCodec;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.types.ValueKinds;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The least that a server is: it finds the command of a request, takes its slot's lock, runs it and gives back the reply.
 * One client, one thread, a clock that stands still unless it is told to go on.
 */
public final class InProcess implements Conversation {

    private static final long MEMORY_BYTES = 4L << 30;
    private static final long SECRET = 0x5EED;

    private static final Tables CORE = new Tables(new CommandTable<>(SlotCommands.FAMILIES), new ValueKinds(List.of()));

    /** The commands and the types of values that a server knows. */
    public record Tables(CommandTable<SlotCall> commands, ValueKinds kinds) {}

    private final NativeMemory memory;
    private final CommandTable<SlotCall> table;
    private final ValueKinds kinds;
    private final Request request = new Request();
    private final ReplyBuffer buffer = new ReplyBuffer(UnpooledByteBufAllocator.DEFAULT);
    private final ReplyWriter reply = new ReplyWriter(buffer);
    /** JSON.RESP nests its reply as deeply as the document. */
    private final FrameDecoder decoder = new FrameDecoder(1 << 30, 128);
    private final Keyspace keyspace;
    private final SlotCall call;
    private final RefusalCheck refusals;
    private CallSettings settings = CallSettings.DEFAULT;
    private int database;
    private long nowMs;
    private boolean recording;
    private FeatureLevel replicaLevel = FeatureLevel.LATEST;
    private boolean preparing;
    private int pauses;
    private long pauseMs;
    private int streamDatabase;
    private Runnable beforeRequest = () -> { };
    private final FrameDecoder stream = new FrameDecoder();

    /** A server without modules. It has 16 databases, or in cluster mode one, and owns every slot. */
    public InProcess(boolean clustered, long nowMs) {
        this(CORE, clustered, nowMs);
    }

    /** As above, with other tables. */
    public InProcess(Tables tables, boolean clustered, long nowMs) {
        this(tables, clustered, clustered ? 1 : 16, 0, nowMs, MemoryOptions.TEST);
    }

    private InProcess(Tables tables, boolean clustered, int databases, int database, long nowMs, MemoryOptions options) {
        table = tables.commands();
        kinds = tables.kinds();
        memory = NativeMemory.reserve(MEMORY_BYTES, options);
        keyspace = new Keyspace(memory, new KeyHash(SECRET, ~SECRET), databases, clustered, clustered ? 16 : 1);
        call = new RecordedCall();
        refusals = new RefusalCheck(call, kinds);
        this.database = database;
        this.nowMs = nowMs;
    }

    /** The standalone server inside a cluster. */
    public static InProcess standaloneInCluster(long nowMs) {
        return standaloneInCluster(CORE, nowMs);
    }

    public static InProcess standaloneInCluster(Tables tables, long nowMs) {
        return new InProcess(
                tables, true, StandaloneDatabases.FIRST + StandaloneDatabases.COUNT, StandaloneDatabases.FIRST, nowMs, MemoryOptions.TEST);
    }

    /** A server without cluster mode whose memory is that of a node, for measurements. */
    public static InProcess measured() {
        return measured(CORE);
    }

    public static InProcess measured(Tables tables) {
        return new InProcess(tables, false, 16, 0, 0, MemoryOptions.DEFAULT);
    }

    /** A server without cluster mode whose trees have few children in each node. */
    public static InProcess withDeepTrees(Tables tables, long nowMs) {
        return new InProcess(tables, false, 16, 0, nowMs, new MemoryOptions(false, true, 6));
    }

    /** Compresses slot 0 without open values. Between requests, the walk advances, and the slot often gets another state. */
    public InProcess withChangingDictionaries() {
        Compression compression = keyspace.compression();
        compression.codecs(DeflateCodec::new);
        compression.openBytesMax(0);
        compression.set(0, new byte[0]);
        Random random = new Random(SECRET);
        beforeRequest = () -> {
            if (random.nextInt(30) == 0) {
                compression.set(0, random.nextInt(8) == 0 ? null : new byte[random.nextInt(40)]);
            } else if (random.nextInt(3) == 0) {
                compression.walk();
            }
        };
        return this;
    }

    public ValueKinds kinds() {
        return kinds;
    }

    public Keyspace keyspace() {
        return keyspace;
    }

    /** The call that every request runs in. */
    public SlotCall call() {
        return call;
    }

    /** Has what changes from now on written down, in a stream that is in database 0. */
    public void record() {
        recording = true;
    }

    /** Sets the level that the readers of the effects have. */
    public void replicaLevel(FeatureLevel level) {
        replicaLevel = level;
    }

    /** The requests that repeat what has changed since they were asked for last: each as its words. */
    public List<List<String>> effects() {
        List<List<String>> requests = new ArrayList<>();
        try {
            for (Frame request = stream.next(); request != null; request = stream.next()) {
                requests.add(request.items().stream().map(Frame::text).toList());
            }
        } catch (ProtocolException e) {
            throw new AssertionError("effects that are no requests", e);
        }
        return requests;
    }

    /** The digests of all values in a database of a server without cluster mode, by their keys. */
    public Map<String, Long> digests(int ofDatabase) {
        Map<String, Long> digests = new TreeMap<>();
        SlotStore store = keyspace.store(ofDatabase, 0);
        long cursor = 0;
        do {
            cursor = store.table().scan(cursor, Integer.MAX_VALUE,
                    record -> digests.put(key(store, record), ValueSum.of(kinds, store, record)));
        } while (cursor != 0);
        return digests;
    }

    private static String key(SlotStore store, long record) {
        byte[] name = store.memory().asSlice(store.keyOffset(record), store.keyLength(record)).toArray(ValueLayout.JAVA_BYTE);
        return new String(name, StandardCharsets.ISO_8859_1);
    }

    /** A call whose effects go into the stream. */
    private final class RecordedCall extends SlotCall {

        RecordedCall() {
            super(keyspace, reply, settings, new Random(SECRET));
        }

        @Override
        public boolean recording() {
            return recording;
        }

        @Override
        public void require(FeatureLevel level) {
            if (!replicaLevel.includes(level)) {
                throw Errors.err("A replica lacks the feature level " + level);
            }
        }

        @Override
        public void pause(Progress progress) {
            pauses++;
            if (pauseMs > 0) {
                advance(pauseMs);
                begin(request, database, 0, nowMs);
            }
        }

        @Override
        public void endUnit() {
            streamDatabase = effects().write(streamDatabase, keyspace.clustered(), (source, offset, length) -> {
                byte[] bytes = source.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE);
                stream.feed(bytes, 0, bytes.length);
            });
            effects().clear();
        }
    }

    /** How often the commands so far have offered to let other clients work. */
    public int pauses() {
        return pauses;
    }

    /** Lets time pass whenever a command offers to let other clients work. Only without cluster mode. */
    public void pausesTake(long ms) {
        pauseMs = ms;
    }

    /** Lets time pass. */
    public void advance(long ms) {
        nowMs += ms;
    }

    @Override
    public long nanos() {
        return TimeUnit.MILLISECONDS.toNanos(nowMs);
    }

    /** Replaces the settings of the calls to come. */
    public void settings(CallSettings newSettings) {
        settings = newSettings;
        call.settings(settings);
    }

    /** Sends a request that prepares data, and must succeed. This is faster than {@link #ask}, which first digests the keys. */
    public void prepare(String line) {
        prepare(CommandLine.split(line));
    }

    /** As the other method. Returns the reply. */
    public Frame prepare(List<byte[]> arguments) {
        preparing = true;
        Frame answer = ask(arguments);
        preparing = false;
        if (answer.isError()) {
            throw new AssertionError(new String(arguments.getFirst(), StandardCharsets.UTF_8) + ": " + answer.text());
        }
        return answer;
    }

    /** Sends a request as typed for redis-cli. */
    public Frame ask(String line) {
        return ask(CommandLine.split(line));
    }

    @Override
    public Frame ask(List<byte[]> arguments) {
        beforeRequest.run();
        try (Arena arena = Arena.ofConfined()) {
            load(arguments, arena);
            if (request.is(0, "SELECT")) {
                database = keyspace.numbers().ofClient(database, Integer.parseInt(request.toText(1)));
                reply.ok();
            } else {
                answer();
            }
        }
        buffer.drain(chunk -> {
            decoder.feed(chunk);
            chunk.release();
        });
        try {
            return decoder.next();
        } catch (ProtocolException e) {
            throw new AssertionError("a reply that is none", e);
        }
    }

    private void load(List<byte[]> arguments, Arena arena) {
        int length = arguments.stream().mapToInt(argument -> argument.length).sum();
        MemorySegment bytes = arena.allocate(length + 1L);
        request.begin(bytes);
        int at = 0;
        for (byte[] argument : arguments) {
            MemorySegment.copy(argument, 0, bytes, ValueLayout.JAVA_BYTE, at, argument.length);
            request.add(at, argument.length);
            at += argument.length;
        }
    }

    private void answer() {
        long mark = buffer.mark();
        try {
            Command<SlotCall> command = table.find(request);
            if (command == null) {
                throw table.unknown(request);
            }
            if (!command.accepts(request.count())) {
                throw Errors.wrongArity(command);
            }
            run(command);
            if (recording) {
                call.recordChanges();
            }
        } catch (CommandException e) {
            buffer.rewind(mark);
            reply.error(e.text());
        } catch (MemoryExhaustedException _) {
            buffer.rewind(mark);
            reply.error(Errors.OUT_OF_MEMORY.text());
        }
        call.endUnit();
    }

    private int slotOf(int argument) {
        return keyspace.numbers().areDistributed(database)
                ? Slot.of(request.bytes(), request.offset(argument), request.length(argument)) : 0;
    }

    private void run(Command<SlotCall> command) {
        int[] slot = {-1};
        command.keys(request, (argument, _) -> {
            int found = slotOf(argument);
            if (slot[0] >= 0 && slot[0] != found) {
                throw new CommandException("CROSSSLOT Keys in request don't hash to the same slot");
            }
            slot[0] = found;
        });
        call.begin(request, database, slot[0], nowMs);
        call.checkKeysOf(command);
        if (slot[0] < 0) {
            command.body().run(call);
            return;
        }
        keyspace.lock(slot[0]).lock();
        try {
            refusals.begin(preparing ? null : command);
            command.body().run(call);
        } catch (CommandException e) {
            refusals.refused(e.text());
            throw e;
        } finally {
            keyspace.lock(slot[0]).unlock();
        }
    }

    @Override
    public void resp3(boolean on) {
        reply.resp3(on);
    }

    @Override
    public void configure(String directive, String value) {
        EvictionPolicy policy = settings.policy();
        long memoryMax = settings.memoryBytesMax();
        int decayMinutes = settings.lfuDecayMinutes();
        long longest = settings.stringBytesMax();
        CollectionLimits limits = settings.limits();
        boolean compresses = settings.compressesBitmaps();
        switch (directive) {
            case "maxmemory-policy" -> policy = policy(value);
            case "maxmemory" -> memoryMax = Long.parseLong(value);
            case "lfu-decay-time" -> decayMinutes = Integer.parseInt(value);
            case "proto-max-bulk-len" -> longest = Long.parseLong(value);
            case "bitmap-default-roaring" -> compresses = value.equals("yes");
            default -> limits = changed(limits, directive, Long.parseLong(value));
        }
        settings(new CallSettings(
                policy, memoryMax, decayMinutes, settings.lfuLogFactor(), longest, settings.expiredKeys(),
                settings.lazyExpire(), settings.lazyServerDelete(), limits, compresses, settings.search(),
                TimeSeriesSettings.DEFAULT, settings.filters()));
    }

    /** The limits in the order of the record, one of them replaced. */
    private static CollectionLimits changed(CollectionLimits old, String directive, long value) {
        List<String> names = List.of(
                "hash-max-listpack-entries", "hash-max-listpack-value", "set-max-intset-entries", "set-max-listpack-entries",
                "set-max-listpack-value", "zset-max-listpack-entries", "zset-max-listpack-value", "list-max-listpack-size",
                "hll-sparse-max-bytes", "stream-node-max-bytes", "stream-node-max-entries", "stream-idmp-duration",
                "stream-idmp-maxsize");
        long[] values = {
            old.hashEntries(), old.hashValueBytes(), old.setIntegers(), old.setEntries(), old.setValueBytes(),
            old.sortedSetEntries(), old.sortedSetValueBytes(), old.listNode(), old.sparseHyperLogLogBytes(),
            old.streamNodeBytes(), old.streamNodeEntries(), old.idempotentSeconds(), old.idempotentEntries()
        };
        if (!names.contains(directive)) {
            throw new IllegalArgumentException("no such directive here: " + directive);
        }
        values[names.indexOf(directive)] = value;
        return new CollectionLimits(values[0], values[1], values[2], values[3], values[4], values[5], values[6],
                (int) values[7], values[8], values[9], values[10], values[11], values[12], old.allStreamFields());
    }

    private static EvictionPolicy policy(String text) {
        return Stream.of(EvictionPolicy.values()).filter(policy -> policy.text().equals(text)).findFirst().orElseThrow();
    }

    @Override
    public String version() {
        return "7.4";
    }

    @Override
    public boolean isGranary() {
        return true;
    }

    @Override
    public void close() {
        buffer.close();
        keyspace.close();
        memory.close();
    }
}
