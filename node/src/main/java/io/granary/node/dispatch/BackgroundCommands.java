package io.granary.node.dispatch;

import io.granary.gossip.ClusterView;
import io.granary.node.changes.UnitLog;
import io.granary.node.client.ClientRegistry;
import io.granary.node.client.LoopBuffers;
import io.granary.node.client.TrustedCaller;
import io.granary.node.condition.NodeCondition;
import io.granary.node.metrics.LoopStatistics;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryConsumer;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.DeliveryLog;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.OpenGate;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands without a client: those that the node itself makes, such as those that store a loaded row, and those that another server
 * has accepted. All commands of one step belong to one slot, and are one unit in the log. For one thread.
 */
public final class BackgroundCommands implements InternalCommands, AutoCloseable {

    private final DispatchServices services;
    private final UnitLog log;
    private final LoopBuffers buffers;
    private final TrustedCaller caller;
    private final NodeCall call;
    private final LockedExecution locked;
    private final Unit unit = new Unit();
    private final boolean repeats;
    private boolean usesOwnDefaults;
    private int slot;
    private long nowMs;
    private boolean changed;
    /** The end of the latest step in the log. */
    private long logged;

    /** Creates what runs commands of the node itself. They count neither as those of clients nor as their changes. */
    public BackgroundCommands(ClientRegistry registry, DispatchServices services, ByteBufAllocator allocator, RandomGenerator random) {
        this(registry, services, allocator, random, new LoopStatistics(services.table().size()), false);
    }

    /**
     * Creates what runs commands.
     *
     * @param statistics where their changes count
     * @param repeats whether the commands come from the log of another server, and therefore see expired keys
     */
    public BackgroundCommands(
            ClientRegistry registry, DispatchServices services, ByteBufAllocator allocator, RandomGenerator random,
            LoopStatistics statistics, boolean repeats) {
        this.services = services;
        this.repeats = repeats;
        log = services.log();
        buffers = new LoopBuffers(allocator);
        caller = new TrustedCaller(registry, allocator);
        call = new NodeCall(services, services.newPermissions(), buffers.writer(), random);
        locked = new LockedExecution(
                services, buffers.writer(), buffers.replies(), call, new Refusals(services, buffers.writer(), statistics), statistics);
    }

    /**
     * Runs a step while the lock of its slot is held. Returns false if this node may not change the slot at this moment: it is a
     * replica, writes are paused, or the slot is being handed over or has gone.
     */
    public boolean inSlot(int ofKeys, Runnable step) {
        boolean ran = inSlot(ofKeys, () -> mayChange(ofKeys), step);
        wakeReaders();
        return ran;
    }

    /**
     * As {@link #inSlot(int, Runnable)}, for a change of data that clients see. Also returns false while the selected database is the copy
     * of a server outside, because only that server decides about its keys.
     */
    public boolean inOwnSlot(int ofKeys, Runnable step) {
        boolean ran = inSlot(ofKeys, () -> mayChange(ofKeys) && !services.keyspace().isCopy(database()), step);
        wakeReaders();
        return ran;
    }

    /** Gives new filters the defaults of this node. Redis does not replicate its own defaults, and expects equal ones here. */
    public void useOwnDefaults() {
        usesOwnDefaults = true;
    }

    private CallSettings settings() {
        CallSettings own = services.callSettings();
        if (!repeats) {
            return own;
        }
        return usesOwnDefaults ? services.streamSettings().with(own.filters()) : services.streamSettings();
    }

    /** Tells the readers of the log that it has grown. No lock is held. */
    public void wakeReaders() {
        if (log.active()) {
            log.wake();
        }
    }

    /**
     * As the other method, with a condition of the caller instead. The caller also {@linkplain #wakeReaders wakes} the readers of the log,
     * once for many steps.
     *
     * @param may asked while the lock is held
     */
    public boolean inSlot(int ofKeys, BooleanSupplier may, Runnable step) {
        StripeLock lock = services.keyspace().lock(ofKeys);
        try {
            lock.lock();
        } catch (HeldLongException _) {
            return false;
        }
        AllocationGate previous = AllocationGate.install(OpenGate.INSTANCE);
        try {
            if (!may.getAsBoolean()) {
                return false;
            }
            slot = ofKeys;
            nowMs = services.clock().unixMs();
            call.begin(caller, settings());
            changed = false;
            step.run();
            endUnit();
        } finally {
            AllocationGate.install(previous);
            lock.unlock();
        }
        return true;
    }

    private boolean mayChange(int ofKeys) {
        NodeCondition condition = services.condition();
        if (condition.halted() || condition.loading() || condition.replica()
                || condition.readOnly() || condition.paused() || condition.holds(ofKeys)) {
            return false;
        }
        if (!services.keyspace().clustered()) {
            return true;
        }
        ClusterView view = services.view();
        return view.isMine(ofKeys) || view.importingFrom(ofKeys) != null;
    }

    /**
     * Sends a request that changes no data to the replicas, if this node is a primary.
     *
     * @param level which all replicas must have; otherwise none gets the request
     */
    public void tellReplicas(FeatureLevel level, String... words) {
        StripeLock lock = services.keyspace().stripe(0);
        lock.lock();
        try (Effects effects = new Effects()) {
            if (log.active() && !services.condition().replica() && !services.condition().paused()) {
                log.require(level, false);
                effects.request(Effects.NO_DATABASE, words.length);
                for (String word : words) {
                    effects.arg(word);
                }
                log.append(effects);
            }
        } catch (CommandException _) {
            // a replica of an earlier version
        } finally {
            lock.unlock();
        }
        wakeReaders();
    }

    /** The error that names the limit if the node has no memory for further data, even after evictions. The caller holds no lock. */
    public @Nullable CommandException memoryRefusal() {
        return services.condition().paused() ? null : services.memory().refusal();
    }

    /** Decides whether the process has memory for temporary buffers of this size. */
    public Grant requestMemory(MemoryConsumer consumer, long bytes) {
        return services.condition().budget().request(consumer, bytes);
    }

    /** Whether the data can grow by so many bytes without an eviction. */
    public boolean fitsWithoutEviction(long bytes) {
        return services.memory().missingBytes(bytes) == 0;
    }

    /** Whether the node would evict keys after it has got a new key that takes so many bytes. */
    public boolean wouldEvict(int database, MemorySegment key, long bytes) {
        return services.memory().wouldEvict(database, key, bytes);
    }

    /** The first of these commands that {@code rename-command} has removed, or null. */
    public @Nullable String missing(List<String> commands) {
        return commands.stream().filter(name -> services.table().find(name) == null).findFirst().orElse(null);
    }

    /** Whether this node is surely the primary of its slots at this moment. If it has not asked the others lately, it does so now. */
    public boolean holdsLease() {
        return services.lease().request();
    }

    /**
     * Whether all steps so far are as safe as writes that clients get confirmed. If they are not, they will be so soon: ask again. The
     * caller holds no lock.
     */
    public boolean makeSafe() {
        return services.gate().makeSafe(logged);
    }

    public int database() {
        return caller.database();
    }

    public void select(int database) {
        caller.database(database);
    }

    /** The Unix time by which the commands of the step expire keys. */
    long nowMs() {
        return nowMs;
    }

    /** Whether the step has changed data so far. */
    public boolean hasChanged() {
        return changed;
    }

    /** Runs a request on keys of the locked slot in the selected database. Returns its error, or null. */
    public @Nullable String repeat(Command<NodeCall> command, Request request) {
        ReplyWriter reply = buffers.writer();
        long mark = buffers.replies().mark();
        long errors = reply.errors();
        unit.set(request, command, slot, Unit.hash(services.keyspace(), command, request));
        locked.runAgain(unit, command.body(), nowMs);
        locked.settle(slot);
        changed |= call.changes() > 0;
        buffers.replies().rewind(mark);
        return reply.errors() == errors ? null : reply.lastError();
    }

    /** Runs a request that only reads keys of the locked slot in the selected database. */
    public void read(Command<NodeCall> command, Request request, Consumer<ByteBuf> reply) {
        unit.set(request, command, slot, Unit.hash(services.keyspace(), command, request));
        locked.runAgain(unit, command.body(), nowMs);
        buffers.replies().drain(reply);
        buffers.replies().reuse();
    }

    /** Adds a request to the log as part of the step, but does not run it. It must change nothing, and its key must be in the slot. */
    public void onlyLog(String command, String key) {
        if (log.active()) {
            call.effects().request(database(), 2).arg(command).arg(key);
        }
    }

    /** Logs the end of delivery records of the locked slot, as one unit with the changes of the step so far. */
    void endDeliveries(List<Delivery> ended) {
        if (log.active()) {
            DeliveryLog.end(call.effects(), database(), slot, ended);
        }
        endUnit();
    }

    private void endUnit() {
        if (!call.effects().isEmpty()) {
            logged = log.append(call.effects().slot(slot));
            call.effects().clear();
        }
    }

    /** Deletes keys of the locked slot as part of the step. */
    public void delete(SlotStore store, List<Long> records) {
        if (log.active()) {
            Effects effects = call.effects();
            effects.request(store.database(), records.size() + 1).arg("UNLINK");
            for (long record : records) {
                // A snapshot of the slot for a move must contain the key before the move hears of its removal.
                store.keepWithoutValue(record);
                effects.argCopy(store.memory(), store.keyOffset(record), store.keyLength(record));
            }
        }
        for (long record : records) {
            store.changed(store.memory(), store.keyOffset(record), store.keyLength(record), "del");
            store.remove(record, services.keyspace().hash(store.memory(), store.keyOffset(record), store.keyLength(record)));
        }
        changed = true;
    }

    @Override
    public Frame run(byte[]... arguments) {
        return run(InternalRequests.of(arguments));
    }

    /** Runs a request of a command that is not {@link #missing}, and returns its reply. */
    public Frame run(Request request) {
        Command<NodeCall> command = Objects.requireNonNull(services.table().find(request));
        unit.set(request, command, slot, Unit.hash(services.keyspace(), command, request));
        locked.runAgain(unit, command.body(), nowMs);
        return InternalRequests.takeReply(buffers.replies());
    }

    /** As {@link #run(Request)}, for a request whose memory is freed before the end of the step. */
    Frame runCopied(Request request) {
        call.effects().copying(true);
        try {
            return run(request);
        } finally {
            call.effects().copying(false);
        }
    }

    @Override
    public void close() {
        call.effects().close();
        buffers.close();
    }
}
