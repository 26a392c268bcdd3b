package io.granary.node.waiting;

import io.granary.gossip.ClusterView;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.BlockedCommand;
import io.granary.node.client.ClientSession;
import io.granary.node.client.KeyTracking;
import io.granary.node.client.Suspension;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.WokenExecution;
import io.granary.node.metrics.LoopStatistics;
import io.granary.node.routing.Route;
import io.granary.node.routing.Router;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.KeyWait;
import io.granary.slots.keyspace.ClientsOfKeys;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.keyspace.Demand;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.KeyWaiter;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.roster.PackedNames;
import io.netty.buffer.ByteBuf;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The request of a client that is blocked until keys of one slot have data. It is a copy of the client's own request. The thread
 * that changes one of the keys runs it ({@link KeyServing}).
 */
final class BlockedRequest implements KeyWaiter, BlockedCommand {

    /** So many keys do not count towards the limit. An ordinary worker can always wait, and {@code maxclients} bounds them. */
    private static final int FEW_KEYS = 16;

    private final BlockedRequests all;
    private final DispatchServices services;
    private final ClientSession session;
    private final KeyWait wait;
    private final Command<NodeCall> command;
    private final CommandQueue copy = new CommandQueue();
    private final PackedNames keys;
    private final Demand demand;
    private final int database;
    private final int slot;
    private final long countedBytes;
    /** The term of the lease in which the client has found no data; {@link Suspension#NO_WRITE} at a replica. */
    private final int begunTerm;
    private final BlockedClient client;
    private final LoopStatistics statistics;
    private final @Nullable KeyTracking reader;
    private long ranNanos;
    private volatile boolean failed;
    private volatile boolean denied;
    /** See {@link KeyWait#againAtMs}. The first client of a line keeps this time for all of them. */
    private volatile long againAtMs;
    /** Whether the client keeps its place and the copy of its request, although it is claimed. Guarded by the lock of the keys. */
    private boolean served;
    /** Whether the store has the client among those that wait. Guarded by the lock of the keys. */
    private boolean inLine;

    private BlockedRequest(
            BlockedRequests all, DispatchServices services, LoopStatistics statistics, NodeCall call, KeyWait wait) {
        Request request = call.request();
        this.all = all;
        this.services = services;
        this.session = call.session();
        this.wait = wait;
        this.command = services.table().find(request);
        this.database = call.database();
        this.slot = call.store().slot();
        this.begunTerm = services.condition().replica() ? Suspension.NO_WRITE : call.session().answers().term();
        this.statistics = statistics;
        this.reader = call.reader(command);
        int count = wait.behindKeys() - wait.firstKey();
        countedBytes = count > FEW_KEYS ? count * HeapLimit.AWAITED_NAME_BYTES : 0;
        keys = HeapRoom.pack(request, count, i -> wait.firstKey() + i);
        demand = new Demand(wait.type(), wait.endsWithoutValue(), wait.terms(), keys);
        copy.add(command, request, slot, session.channel().alloc(), Long.MAX_VALUE);
        try {
            // before the client is blocked, because it may still get an error
            joinLine();
        } catch (MemoryExhaustedException | CommandException full) {
            copy.clear();
            throw full;
        }
        client = session.suspension().block(wait.timeoutMs(), this);
    }

    /** Blocks the client of a call. The lock of the keys is held. */
    static BlockedRequest begin(
            BlockedRequests all, DispatchServices services, LoopStatistics statistics, NodeCall call, KeyWait wait) {
        BlockedRequest client = new BlockedRequest(all, services, statistics, call, wait);
        client.enter();
        return client;
    }

    /** The client's tracking, if the client caches the keys that the command reads. */
    @Nullable KeyTracking reader() {
        return reader;
    }

    /** Notes how long the command ran before it blocked the client. */
    void ran(long nanos) {
        ranNanos = nanos;
    }

    /** Notes how the command has ended when it ran again for new data. */
    void ended(WokenExecution.Result result) {
        failed = result == WokenExecution.Result.FAILED;
        denied = result == WokenExecution.Result.DENIED;
    }

    /** As in Redis, a command counts when it is answered. */
    @Override
    public void answered(@Nullable String error) {
        if (error != null) {
            session.user().usage().addErrors(1);
        }
        if (denied) {
            statistics.rejected(command.index());
            return;
        }
        statistics.called(command.index(), ranNanos, services.tracksLatency());
        session.profile().countCommand();
        if (failed || error != null) {
            statistics.failed(command.index());
        }
        if (error != null) {
            statistics.error(error);
        }
    }

    private void joinLine() {
        if (countedBytes > 0) {
            HeapRoom.take(session.registry().awaitedNames(), countedBytes);
        }
        try {
            ofKeys().await(this, services.keyspace().clientTables());
        } catch (MemoryExhaustedException full) {
            session.registry().awaitedNames().give(countedBytes);
            throw full;
        }
    }

    private void enter() {
        all.add(this);
        inLine = true;
        lineIsDueAt(wait.againAtMs());
    }

    private ClientsOfKeys ofKeys() {
        return services.keyspace().store(database, slot).clients();
    }

    /** Gives up the client's place at its keys. The lock of the keys is held. */
    void leaveLine() {
        ofKeys().stopAwaiting(this);
        if (inLine && countedBytes > 0) {
            session.registry().awaitedNames().give(countedBytes);
        }
        inLine = false;
        lineIsDueAt(againAtMs);
        dueAt(0);
    }

    boolean isInLine() {
        return inLine;
    }

    /** Gives the first client of the line a time at which it checks the keys again. Does nothing for 0. */
    private void lineIsDueAt(long unixMs) {
        if (unixMs != 0 && ofKeys().firstLike(this) instanceof BlockedRequest first) {
            first.dueAt(unixMs);
        }
    }

    private void dueAt(long unixMs) {
        if (unixMs != againAtMs) {
            againAtMs = unixMs;
            all.timed(this, unixMs != 0);
        }
    }

    ClientSession session() {
        return session;
    }

    Command<NodeCall> command() {
        return command;
    }

    KeyWait keyWait() {
        return wait;
    }

    int slot() {
        return slot;
    }

    @Override
    public PackedNames keys() {
        return keys;
    }

    @Override
    public Demand demand() {
        return demand;
    }

    /** A client that keeps the time of its line has to pass it on, in {@link #leaveLine}. */
    @Override
    public boolean isSkipped() {
        return session.hasAbandonedWait() && againAtMs == 0;
    }

    /** Whether this thread is the client's event loop. */
    boolean isOfThisLoop() {
        return session.channel().eventLoop().inEventLoop();
    }

    /** Redirects the client if this node no longer serves its keys. On the client's event loop. */
    void redirect(ClusterView view) {
        Route route = route(view);
        if (!(route instanceof Route.Here) && session.standalone()) {
            session.relocation().begin();
        } else if (!(route instanceof Route.Here)) {
            String error = route.error(services.endpoints().of(session.profile().host(), session.profile().secured()));
            client.answer(reply -> reply.error(error));
        }
    }

    /** A node deletes the keys of a slot that it has lost. That may wake the client before its event loop has redirected it. */
    boolean redirectIfMoved() {
        ClusterView view = services.view();
        if (view == null || view.isMine(slot) || !(route(view) instanceof Route.Moved)) {
            return false;
        }
        session.channel().eventLoop().execute(() -> redirect(view));
        return true;
    }

    /**
     * Keeps a write from taking an element that has returned to a queue whose slot is held, and that may be at another node already. The
     * lock of the keys is held.
     */
    boolean postponeIfHeld() {
        boolean held = command.is(CommandFlag.WRITE) && services.condition().holds(slot);
        if (held) {
            lineIsDueAt(services.clock().unixMs());
        }
        return held;
    }

    private Route route(ClusterView view) {
        return Router.routeWaiting(view, slot, session.readOnly() && !command.is(CommandFlag.WRITE));
    }

    /** Passes the copied request to the visitor. */
    void request(Consumer<Request> visitor) {
        copy.forEach(services.table(), new Request(), (_, request) -> visitor.accept(request));
    }

    /**
     * Claims the client, so that neither a timeout nor CLIENT UNBLOCK can end the wait. Returns false if the client is no
     * longer blocked. The lock of the keys is held.
     */
    boolean claim() {
        served = true;
        served = client.claim();
        return served;
    }

    /**
     * Answers the client that was claimed.
     *
     * @param term the term of the lease in which the command has run; {@link Suspension#NO_WRITE} for a read at a replica
     * @param execution has just run the command
     */
    void reply(int term, WokenExecution execution) {
        long writeOffset = execution.offset();
        long readTo = services.log().endOf(slot);
        List<ByteBuf> encoded = execution.takeReply();
        AtomicReference<@Nullable Delivery> unsent = new AtomicReference<>(execution.delivery());
        boolean write = command.is(CommandFlag.WRITE);
        client.reply(!write && services.condition().linearizable() ? Suspension.NO_WRITE : term, writer -> {
            Delivery record = unsent.getAndSet(null);
            if (record != null) {
                session.deliveries().addAfterWait(record);
            }
            if (term == Suspension.NO_WRITE) {
                session.suspension().read(readTo);
            } else {
                services.reads().shows(session, write, term, readTo);
            }
            if (writeOffset >= 0) {
                session.profile().lastWriteOffset(writeOffset);
            }
            encoded.forEach(writer::raw);
        }, () -> {
            encoded.forEach(ByteBuf::release);
            Delivery withoutReply = unsent.get();
            if (withoutReply != null) {
                // a client that wants no reply has got all that it has asked for
                withoutReply.end(client.silent());
            }
        });
    }

    /** Whether the client has to check its keys again at this time, although they have not changed. */
    boolean isDueBy(long unixMs) {
        long againMs = againAtMs;
        return againMs != 0 && againMs <= unixMs;
    }

    /** Lets the client check its keys again if the time for it has come. The caller does not hold the lock of the keys. */
    void wakeIfDue(Keyspace keyspace, long nowMs) {
        StripeLock lock = keyspace.lock(slot);
        if (!isDueBy(nowMs) || !lock.tryLock()) {
            return;
        }
        try {
            dueAt(0);
            keys.forEach(ofKeys()::wake);
        } finally {
            lock.unlock();
        }
    }

    /** Keeps the client blocked, because it has found no data. The lock of the keys is held. */
    void waitOn(KeyWait next) {
        lineIsDueAt(next.againAtMs());
        served = false;
        all.add(this);
        client.waitOn();
        if (session.tracking() != null) {
            session.channel().eventLoop().execute(() -> session.pushes().write(this::tellOfExpiredKeys));
        }
    }

    /**
     * Sends invalidations for expired keys. The command has found no data, but may have deleted expired keys that the client
     * caches.
     */
    private void tellOfExpiredKeys(ReplyWriter push) {
        KeyTracking tracking = session.tracking();
        if (tracking != null) {
            tracking.commandBegins(push);
        }
    }

    /** Answers with an error and ends the connection. A client of the standalone server continues at another node. From any thread. */
    void disconnect(String error) {
        if (session.standalone()) {
            session.relocation().begin();
            return;
        }
        client.answer(reply -> {
            reply.error(error);
            session.closeAfterReply();
        });
    }

    @Override
    public void timedOut(ReplyWriter reply) {
        boolean write = command.is(CommandFlag.WRITE);
        if (begunTerm != Suspension.NO_WRITE && services.reads().applies(write)) {
            // the reply says that the keys have no data
            services.reads().shows(session, write, begunTerm, services.reads().endOf(slot));
            if (write) {
                session.answers().hadEffect();
            }
        }
        reply.nullArray();
    }

    @Override
    public byte @Nullable [] withdraw() {
        StripeLock lock = services.keyspace().lock(slot);
        if (!lock.lockUnlessBusy()) {
            session.channel().eventLoop().schedule(session.relocation()::begin, 1, TimeUnit.MILLISECONDS);
            return null;
        }
        try {
            if (!claim()) {
                // the client is being served
                return null;
            }
            leaveLine();
        } finally {
            lock.unlock();
        }
        ByteArrayOutputStream encoded = new ByteArrayOutputStream();
        request(request -> encoded.writeBytes(RequestEncoder.encode(wait.arguments(request))));
        forget();
        return encoded.toByteArray();
    }

    /** Frees the copy of the request, which has run. */
    void forget() {
        copy.clear();
    }

    @Override
    public boolean endsWithInput() {
        return true;
    }

    @Override
    public void ended() {
        all.remove(this);
        services.busyScripts().whenFree(this::leaveKeys);
    }

    private void leaveKeys() {
        StripeLock lock = services.keyspace().lock(slot);
        lock.lock();
        try {
            if (!served) {
                leaveLine();
                copy.clear();
            }
        } finally {
            lock.unlock();
        }
    }
}
