package io.granary.node.dispatch;

import io.granary.node.process.MemoryBudget;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.Request;
import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Predicts the memory that requests need beyond their own bytes, from the {@link Demands} of their commands. The sizes of the keys give a
 * cheap upper bound. Only if that does not fit does a {@link DryRun} measure the need. The locks of the keys are held.
 */
final class Forecast {

    /** No reply of stored elements, with its copies, is so many times larger than their key. */
    static final long EXPANSION_MAX = 16;

    /** A run of arguments of the request, as words of a {@link #read}. */
    record Arguments(int from, int to) {}

    /** The memory that a read needs, and the part of it that is the reply. */
    record Read(long bytes, long replyBytes) {}

    private final NodeCall call;
    private final DispatchServices services;
    private final MemoryBudget budget;
    private final Request queued = new Request();
    private final Request twin = new Request();
    private final NativeBytes twinText = NativeBytes.lasting();
    /** For the hash of each key that earlier commands of the transaction fill from other keys: the bytes that it gets. */
    private final Map<Long, Long> filled = new HashMap<>();
    /** The hashes of the keys for which earlier commands of the transaction create a sketch. */
    private final Set<Long> created = new HashSet<>();
    /** Whether an earlier command of the transaction may have deleted keys. */
    private boolean mayHaveDeleted;
    private @Nullable DryRun dryRun;

    @SuppressWarnings("NullAway.Init")
    private Command<NodeCall> command;
    private Request request = queued;
    private int database;
    private int slot;

    Forecast(NodeCall call, DispatchServices services) {
        this.call = call;
        this.services = services;
        budget = services.condition().budget();
    }

    /** The need of a command; 0 if it surely fits. */
    long ofCommand(Command<NodeCall> write, Request its, int inDatabase, int inSlot) {
        select(write, its, inDatabase, inSlot);
        return fits(need(false)) ? 0 : need(true);
    }

    /** Measures a command that only reads. */
    Read ofRead(Command<NodeCall> read, Request its, int inDatabase, int inSlot) {
        select(read, its, inDatabase, inSlot);
        return new Read(readItself(), dryRun().replyBytes());
    }

    private void select(Command<NodeCall> next, Request its, int inDatabase, int inSlot) {
        command = next;
        request = its;
        database = inDatabase;
        slot = inSlot;
    }

    /**
     * The need of the queued commands from an index on; 0 if they surely fit.
     *
     * @param overdraws runs for each command that may add data in spite of {@code maxmemory}
     */
    long ofTransaction(CommandQueue queue, int first, Runnable overdraws) {
        return fits(sum(queue, first, false, overdraws)) ? 0 : sum(queue, first, true, overdraws);
    }

    private boolean fits(long bytes) {
        return bytes <= Math.max(AllocationGate.LARGE_BYTES, budget.knownRoomBytes());
    }

    private long sum(CommandQueue queue, int first, boolean exact, Runnable overdraws) {
        database = call.caller().database();
        long[] sum = {0};
        int[] index = {0};
        try {
            queue.forEach(services.table(), queued, (next, its) -> {
                if (index[0]++ >= first && sum[0] < budget.limit().bytes()) {
                    // the first command decides for itself, and knows more
                    if (index[0] > first + 1 && Demands.overdraws(next, its)) {
                        overdraws.run();
                    }
                    command = next;
                    request = its;
                    database = QueuedSelect.after(next, its, database, services.keyspace().numbers());
                    slot = queue.slot() >= 0 && services.keyspace().numbers().areDistributed(database) ? queue.slot()
                            : services.keyspace().numbers().homeSlot(database);
                    sum[0] += needInTransaction(exact);
                }
            });
            return sum[0];
        } finally {
            filled.clear();
            created.clear();
            mayHaveDeleted = false;
        }
    }

    /** A dry run cannot see what earlier commands move into a key. So a command is expected to need all of that. */
    private long needInTransaction(boolean exact) {
        Demands.Demand demand = services.demands().of(command);
        mayHaveDeleted |= services.demands().deletesKeys(command);
        if (demand == null) {
            return 0;
        }
        long bytes = need(exact) + (filled.isEmpty() ? 0 : sumOverSources(key -> filled.getOrDefault(hash(key), 0L)));
        if (demand.kind().fillsKey() && bytes > 0) {
            command.keys(request, (key, flags) -> {
                if ((flags & KeyFlag.ACCESS.bit()) == 0 || command.hasOneKey()) {
                    filled.merge(hash(key), bytes, Long::sum);
                }
            });
        }
        return demand.kind() == Demands.Kind.RENAME ? 0 : bytes;
    }

    private long need(boolean exact) {
        Demands.Demand demand = Objects.requireNonNull(services.demands().of(command));
        long bytes = exact || demand.kind() == Demands.Kind.UNBOUNDED ? demand.bytes().applyAsLong(this)
                : demand.kind() == Demands.Kind.SEARCH ? Runtime.getRuntime().maxMemory() : EXPANSION_MAX * sumOverSources(this::size);
        return Math.clamp(bytes, 0, budget.limit().bytes());
    }

    private long hash(int key) {
        return services.keyspace().hash(request.bytes(), request.offset(key), request.length(key));
    }

    // ---- for the demands ----

    Request request() {
        return request;
    }

    boolean recording() {
        return call.recording();
    }

    /** Adds up a number for the argument of each key whose data the command uses. */
    long sumOverSources(IntToLongFunction bytes) {
        if (command.hasOneKey()) {
            return bytes.applyAsLong(command.firstKey());
        }
        long[] sum = {0};
        command.keys(request, (key, flags) -> sum[0] += (flags & KeyFlag.ACCESS.bit()) == 0 ? 0 : bytes.applyAsLong(key));
        return sum[0];
    }

    /** The memory usage of the key in an argument. */
    long size(int key) {
        SlotStore store = services.keyspace().storeIfPresent(database, slot);
        if (store == null) {
            return 0;
        }
        long record = store.find(request.bytes(), request.offset(key), request.length(key));
        return record == SlotStore.NONE ? 0 : store.plainMemoryUsage(record);
    }

    /** Whether a write of bits to the key in an argument makes a compressed bitmap. */
    boolean compressesBits(int key) {
        SlotStore store = services.keyspace().store(database, slot);
        long record = store.find(request.bytes(), request.offset(key), request.length(key));
        return call.settings().compressesBitmaps() || (record != SlotStore.NONE && !store.isString(record));
    }

    long stringBytesMax() {
        return call.settings().stringBytesMax();
    }

    /** Measures the request itself, which only reads. */
    long readItself() {
        return measure(command.body());
    }

    /** Measures the request with a body that changes nothing. */
    long measure(Body<? super NodeCall> body) {
        return dryRun().bytes(body, request, database, slot);
    }

    /** The size of the sketch that the request creates, unless its key exists by then. */
    long createdSketch() {
        if ((size(1) > 0 && !mayHaveDeleted) || !created.add(hash(1))) {
            return 0;
        }
        String absentKey = new UUID(call.random().nextLong(), call.random().nextLong()).toString();
        return withTwin(() -> dryRun().createdBytes(command.body(), twin, database, slot),
                new Arguments(0, 1), absentKey, new Arguments(2, request.count()));
    }

    /** Measures a read of the same keys. Its words are {@link Arguments}, texts and numbers. */
    long read(Object... words) {
        Command<NodeCall> read = services.demands().read(words[0].toString());
        return withTwin(() -> read != null && read.accepts(twin.count()) ? dryRun().bytes(read.body(), twin, database, slot) : 0, words);
    }

    private long withTwin(LongSupplier measurement, Object... words) {
        twin.begin(twinText.segment());
        try {
            for (Object word : words) {
                if (word instanceof Arguments(int from, int to)) {
                    for (int i = from; i < Math.min(to, request.count()); i++) {
                        twin.add((int) twinText.length(), request.length(i));
                        twinText.append(request.bytes(), request.offset(i), request.length(i));
                    }
                } else {
                    byte[] text = word.toString().getBytes(StandardCharsets.ISO_8859_1);
                    long at = twinText.length();
                    twin.add((int) at, text.length);
                    MemorySegment.copy(text, 0, twinText.resize(at + text.length), ValueLayout.JAVA_BYTE, at, text.length);
                }
            }
            twin.rebase(twinText.segment(), 0);
            return measurement.getAsLong();
        } finally {
            twin.trim();
            twinText.clear();
        }
    }

    private DryRun dryRun() {
        if (dryRun == null) {
            dryRun = new DryRun(call, services);
        }
        return dryRun;
    }
}
