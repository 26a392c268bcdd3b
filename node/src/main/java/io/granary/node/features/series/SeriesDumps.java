package io.granary.node.features.series;

import io.granary.modules.DataTypes;
import io.granary.modules.timeseries.storage.Series;
import io.granary.modules.timeseries.storage.Words;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.ClientSession;
import io.granary.node.client.DeferredCommand;
import io.granary.node.commands.DumpCommands;
import io.granary.node.dispatch.ConfirmedReads;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.features.NodeFeature;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryPart;
import io.granary.node.shards.LaterReplies;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.command.ValueCheck;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ByteTree;
import io.netty.buffer.ByteBufAllocator;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Answers DUMP of a long time series from a copy, because the check and the encoding decode every sample. The slot is locked only while the
 * stored bytes are copied. One thread encodes the copies in turn. A virtual thread would keep its carrier from other work for seconds.
 */
public final class SeriesDumps implements NodeFeature, DumpCommands.Deferral {

    /** A shorter series takes a few milliseconds at most. */
    private static final long IN_PLACE_BYTES_MAX = 64 << 10;
    /** A late reply is shorter than 2 GB, and the chunks of a payload may be somewhat longer than the stored blocks. */
    private static final long COPIED_BYTES_MAX = 1 << 30;
    private static final long STOP_TIMEOUT_MS = 60_000;

    private final Keyspace keyspace;
    private final MemoryBudget budget;
    private final Supplier<ConfirmedReads> reads;
    private final LaterReplies replies;
    private final ExecutorService encoder;
    private final AtomicLong copiedBytes = new AtomicLong();
    private volatile boolean closed;

    public SeriesDumps(
            Keyspace keyspace, MemoryBudget budget, Supplier<ConfirmedReads> reads, Supplier<ByteBufAllocator> allocator, Faults faults) {
        this.keyspace = keyspace;
        this.budget = budget;
        this.reads = reads;
        replies = new LaterReplies(allocator, keyspace.heapShare(), budget, faults);
        encoder = faults.threads().pool("series-dump", 1, new LinkedBlockingQueue<>());
        budget.ledger().count(MemoryPart.CLIENTS, copiedBytes::get);
    }

    @Override
    public boolean defers(SlotCall slotCall, long record, boolean pack) {
        SlotStore store = slotCall.store();
        if (store.type(record) != ValueType.TIME_SERIES.code || !store.isLarge(record)
                || !(slotCall instanceof NodeCall call) || !mayAnswerLater(call)) {
            return false;
        }
        ByteTree tree = store.newTrees().bytes();
        tree.open(store, store.head(record));
        if (tree.size() <= IN_PLACE_BYTES_MAX || tree.size() > COPIED_BYTES_MAX) {
            return false;
        }
        new Dump(call, record, pack, tree).begin();
        return true;
    }

    /** An invalidation message must not overtake the reply that it concerns, and a late reply may evict keys. */
    private static boolean mayAnswerLater(NodeCall call) {
        return !call.isDryRun() && !call.inTransaction() && call.caller() instanceof ClientSession client && !client.trusted()
                && client.tracking() == null && !client.noKeyEviction();
    }

    @Override
    public List<Executor> threads() {
        return List.of(encoder);
    }

    /** Waits for the encoder, which may evict keys or lock a slot. The waiting copies are only freed. */
    @Override
    public void close() {
        closed = true;
        encoder.shutdown();
        NodeThreads.awaitTermination(encoder, STOP_TIMEOUT_MS);
    }

    /** One DUMP. As the gate of the encoder, it claims the memory of the payload, and ends the work that no client waits for. */
    private final class Dump extends AllocationGate {

        private final ClientSession session;
        private final int database;
        private final int slot;
        private final long hash;
        private final boolean pack;
        private final CommandException damaged;
        private final NativeBytes copy = NativeBytes.shared();
        private boolean freed;

        /** The slot is locked. If memory is short, the command fails or starts over here, as any other read does. */
        Dump(NodeCall call, long record, boolean pack, ByteTree tree) {
            SlotStore store = call.store();
            session = call.session();
            database = call.database();
            slot = store.slot();
            hash = store.hash(record);
            this.pack = pack;
            damaged = ValueCheck.error(store, record);
            try {
                tree.read(0, copy.resize(tree.size()), 0, tree.size());
            } catch (RuntimeException failure) {
                copy.close();
                throw failure;
            }
            copiedBytes.addAndGet(copy.length());
        }

        void begin() {
            ConfirmedReads confirmed = reads.get();
            int term = session.answers().term();
            BlockedClient client = session.suspension().block(0, DeferredCommand.withoutTimeout());
            boolean resp3 = session.resp3();
            // The end of the slot's changes is read with the reply, because those of the same pipeline may not be in the log yet.
            Runnable confirm = () -> confirmed.shows(session, false, term, confirmed.endOf(slot));
            try {
                encoder.execute(() -> LaterReplies.send(client, replies.write(resp3, (reply, _) -> write(reply)), confirm));
            } catch (RejectedExecutionException _) {
                free();
                session.close();
            }
        }

        private void write(ReplyWriter reply) {
            AllocationGate previous = install(this);
            try (Arena arena = new GatedArena()) {
                requireClient();
                if (!isIntact()) {
                    markKey();
                    throw damaged;
                }
                MemorySegment payload = DumpPayload.of(ValueType.TIME_SERIES, Encoding.RAW, copy.segment(), 0, copy.length(), pack, arena);
                free();
                requireClient();
                if (payload.byteSize() > Integer.MAX_VALUE - IN_PLACE_BYTES_MAX) {
                    throw Errors.err("the payload exceeds 2 GB. Send DUMP in a transaction");
                }
                // the reply claims its memory itself
                install(previous);
                reply.bulk(payload, 0, payload.byteSize());
            } catch (MemoryExhaustedException _) {
                requireClient();
                throw Errors.BEYOND_LIMIT;
            } finally {
                install(previous);
                free();
            }
        }

        private boolean isAbandoned() {
            return closed || session.closing();
        }

        private void requireClient() {
            if (isAbandoned()) {
                session.close();
                throw LaterReplies.STOPPING;
            }
        }

        private boolean isIntact() {
            try {
                return new Series(new Words(copy.segment(), 0, copy.length())).isValid();
            } catch (RuntimeException fault) {
                if (ValueCheck.isOfAllocator(fault)) {
                    throw fault;
                }
                return false;
            }
        }

        /** The key may have another value by now, so it is checked again. */
        private void markKey() {
            StripeLock lock = keyspace.lock(slot);
            lock.lock();
            try {
                SlotStore store = keyspace.store(database, slot);
                long record = store.findByHash(hash);
                if (record != SlotStore.NONE) {
                    ValueCheck.marksDamage(DataTypes.KINDS.of(store, record), store, record);
                }
            } finally {
                lock.unlock();
            }
        }

        private void free() {
            if (!freed) {
                freed = true;
                copy.close();
                copiedBytes.addAndGet(-copy.length());
            }
        }

        @Override
        protected boolean isActive() {
            return true;
        }

        /** An eviction needs the locks of slots, and its own allocations must not come back here. */
        @Override
        public boolean refuses(Use use, long bytes) {
            if (use != Use.BUFFER || keyspace.lock(slot).heldByCurrentThread()) {
                return false;
            }
            install(null);
            try {
                return isAbandoned() || !budget.claims().await(bytes);
            } finally {
                install(this);
            }
        }
    }
}
