package io.granary.node.network;

import io.granary.node.client.ClientProfile;
import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientSession;
import io.granary.node.client.LoopBuffers;
import io.granary.node.dispatch.Dispatcher;
import io.granary.node.dispatch.Dispatchers;
import io.granary.node.fault.NodeThreads;
import io.granary.node.metrics.LoopStatistics;
import io.granary.node.metrics.SlotCounts;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.system.Clock;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The event loops of a node that serve clients, each with a dispatcher and buffers of its own. */
public final class EventLoops implements AutoCloseable {

    /**
     * The buffer pool uses pages of 8 KiB in chunks of 256 KiB. Clients rarely hold much memory for long, and larger buffers
     * are allocated separately.
     */
    private static final int POOL_PAGE_BYTES = 8 * 1024;
    private static final int POOL_ORDER = 5;

    /** How much longer than planned event loops may take for their end. */
    private static final int END_SECONDS_MAX = 10;

    /** The longest time without a turn of the periodic tasks. */
    public static final long REST_MS = PeriodicTasks.REST_MS;

    private final EventLoopGroup group;
    private final @Nullable EventLoopGroup standaloneGroup;
    private final NodeThreads threads;
    /** One for each standalone server; empty if this node had no port for any when it started. */
    private final List<EventLoop> standalone = new ArrayList<>();
    private final Transport transport;
    private final ByteBufAllocator allocator;
    private final Clock clock;
    /** The event loop that does the housekeeping. With a single one, no two housekeeping tasks ever run at the same time. */
    private final EventLoop choreLoop;
    private final IdentityHashMap<EventExecutor, Loop> loops = new IdentityHashMap<>();
    private final List<LoopStatistics> statistics = new ArrayList<>();
    private final PeriodicTasks tasks;
    private volatile EventLoop acceptor;

    /** What belongs to one event loop. */
    record Loop(Dispatcher dispatcher, LoopBuffers buffers) {}

    /**
     * @param count the number of event loops for the clients of the node or of its cluster
     * @param standaloneServers for how many standalone servers inside the cluster the clients get an event loop of their own
     */
    public EventLoops(
            int count, int standaloneServers, Transport transport, Dispatchers dispatchers, Clock clock,
            Supplier<RandomGenerator> randoms, NodeThreads threads) {
        this.transport = transport;
        this.clock = clock;
        this.threads = threads;
        allocator = new PooledByteBufAllocator(
                true, 0, count, POOL_PAGE_BYTES, POOL_ORDER, 0, PooledByteBufAllocator.defaultNormalCacheSize(), true);
        group = transport.eventLoops(count, new ClientThreads(threads));
        group.forEach(executor -> add(executor, dispatchers, randoms));
        choreLoop = group.next();
        acceptor = choreLoop;
        EventLoopGroup own = standaloneServers > 0 ? transport.eventLoops(standaloneServers, new ClientThreads(threads)) : null;
        standaloneGroup = own;
        for (int i = 0; own != null && i < standaloneServers; i++) {
            EventLoop loop = own.next();
            standalone.add(loop);
            add(loop, dispatchers, randoms);
        }
        tasks = new PeriodicTasks(choreLoop, dispatchers.services().activity(), this::timed);
        tasks.start();
    }

    private void add(EventExecutor executor, Dispatchers dispatchers, Supplier<RandomGenerator> randoms) {
        LoopBuffers buffers = new LoopBuffers(allocator);
        Dispatcher dispatcher = dispatchers.make(buffers, randoms.get());
        statistics.add(dispatcher.statistics());
        loops.put(executor, new Loop(dispatcher, buffers));
        executor.execute(ThreadPriority.PROMPT::take);
        LongSleep.allow(executor);
    }

    /** Runs the commands of the clients of an event loop. */
    public Dispatcher dispatcher(EventLoop eventLoop) {
        return of(eventLoop).dispatcher();
    }

    /** Prepares the connection of a client for a new session. The caller adds the session to the pipeline. */
    public ClientSession session(Channel channel, long id, ClientRegistry registry, ClientProfile profile) {
        Loop loop = of(channel.eventLoop());
        ClientSession session = new ClientSession(id, registry, loop.dispatcher(), loop.buffers(), profile, registry.users().openToAll());
        channel.config().setRecvByteBufAllocator(buffers(channel.eventLoop(), profile.secured(), session));
        channel.config().setWriteBufferWaterMark(
                new WriteBufferWaterMark(ClientSession.PENDING_REPLY_BYTES_MAX / 2, ClientSession.PENDING_REPLY_BYTES_MAX));
        return session;
    }

    /** The buffers for the reads of a connection. With TLS, it cannot share those of its event loop. */
    RecvByteBufAllocator buffers(EventLoop eventLoop, boolean secured, @Nullable ClientSession session) {
        return secured ? LoopBuffers.separate() : of(eventLoop).buffers().shared(session);
    }

    /** What belongs to one of these event loops. */
    Loop of(EventLoop eventLoop) {
        return Objects.requireNonNull(loops.get(eventLoop));
    }

    /** The event loops for the clients of the node or of its cluster. */
    EventLoopGroup group() {
        return group;
    }

    /** The event loop that serves all clients of a standalone server inside the cluster. */
    public EventLoop standalone(int server) {
        return standalone.isEmpty() ? choreLoop : standalone.get(server % standalone.size());
    }

    /** The event loop that accepts the connections of clients. */
    public EventLoop acceptor() {
        return acceptor;
    }

    void acceptor(EventLoop separate) {
        acceptor = separate;
    }

    /** Whether one event loop serves all clients. */
    boolean isSingle() {
        return loops.size() == 1;
    }

    Transport transport() {
        return transport;
    }

    NodeThreads threads() {
        return threads;
    }

    /** Where the buffers of connections come from. */
    public ByteBufAllocator allocator() {
        return allocator;
    }

    public List<LoopStatistics> statistics() {
        return statistics;
    }

    /** What the loops have counted of each slot; none without a cluster. */
    public List<SlotCounts> slotCounts() {
        return loops.values().stream().map(loop -> loop.dispatcher().slotCounts()).filter(Objects::nonNull).toList();
    }

    public int count() {
        return loops.size();
    }

    /**
     * Runs a task periodically, always on the same event loop. The task must not throw. While the node has no work, it runs once a second
     * at most.
     *
     * @param periodMs a multiple of 100
     */
    public void every(long periodMs, Runnable task) {
        tasks.add(periodMs, task);
    }

    /** Lets the periodic tasks run on time while a condition holds, even if no client sends requests. It must not throw. */
    public void urgentWhile(BooleanSupplier condition) {
        tasks.urgentWhile(condition);
    }

    /** Lets the periodic tasks run on time again, because there may be work for them. From any thread. */
    public void wakeTasks() {
        tasks.wake();
    }

    /** Runs a task once, on the loop of {@link #every}. */
    public void after(long delayMs, Runnable task) {
        afterNanos(TimeUnit.MILLISECONDS.toNanos(delayMs), task);
    }

    /** As {@link #after}. A transport may round the delay up to a millisecond. */
    public void afterNanos(long delayNanos, Runnable task) {
        if (!choreLoop.isShuttingDown()) {
            choreLoop.schedule(() -> timed(task), delayNanos, TimeUnit.NANOSECONDS);
        }
    }

    /** Reports changes that no command has made to blocked clients and replicas. On the event loop of {@link #every}. */
    public void announceChanges() {
        of(choreLoop).dispatcher().announceChanges();
    }

    public Collection<EventExecutor> executors() {
        return Collections.unmodifiableCollection(loops.keySet());
    }

    /** Runs a short task on each event loop, after its current work. */
    public void each(Runnable task) {
        loops.keySet().forEach(loop -> loop.execute(task));
    }

    private void timed(Runnable task) {
        long start = clock.nanos();
        task.run();
        of(choreLoop).dispatcher().statistics().chore(clock.nanos() - start);
    }

    /**
     * Waits until each event loop has run its present tasks. So it knows all connections that were accepted before. An event loop that
     * ends before would leave the sockets of the others open, and their clients would wait for a reply.
     */
    public void settle() {
        List<Future<?>> ends = new ArrayList<>();
        // a node that did not start has ended its event loops already
        loops.keySet().stream().filter(loop -> !loop.isShuttingDown()).forEach(loop -> ends.add(loop.submit(() -> { })));
        ends.forEach(Future::awaitUninterruptibly);
    }

    /** Stops the event loops. All connections must be closed before. */
    @Override
    public void close() {
        boolean ended = standaloneGroup == null || end(standaloneGroup, 2);
        if (!end(group, 2) || !ended) {
            // its threads may still use the memory
            return;
        }
        loops.values().forEach(loop -> {
            loop.dispatcher().close();
            loop.buffers().close();
        });
    }

    /** Whether {@link #close} has ended all event loops. */
    public boolean haveEnded() {
        return group.terminationFuture().isDone() && (standaloneGroup == null || standaloneGroup.terminationFuture().isDone());
    }

    /**
     * Ends event loops. A thread that is stuck does not keep the process from ending.
     *
     * @return whether all their threads have ended
     */
    static boolean end(EventLoopGroup loops, int seconds) {
        return loops.shutdownGracefully(0, seconds, TimeUnit.SECONDS).awaitUninterruptibly(seconds + END_SECONDS_MAX, TimeUnit.SECONDS);
    }
}
