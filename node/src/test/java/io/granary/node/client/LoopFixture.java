package io.granary.node.client;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.modules.DataCommands;
import io.granary.node.acl.AclLog;
import io.granary.node.acl.Users;
import io.granary.node.changes.UnitLog;
import io.granary.node.changes.UnreadLog;
import io.granary.node.cluster.MadeUpView;
import io.granary.node.commands.Authentication;
import io.granary.node.commands.ClientCommands;
import io.granary.node.commands.ClusterModeCommands;
import io.granary.node.commands.ConnectionCommands;
import io.granary.node.commands.ServerCommands;
import io.granary.node.commands.TransactionCommands;
import io.granary.node.condition.ActiveDefrag;
import io.granary.node.condition.BusyScripts;
import io.granary.node.condition.CallSettingsSource;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.Dispatcher;
import io.granary.node.dispatch.Dispatchers;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.ObservedCalls;
import io.granary.node.fault.Faults;
import io.granary.node.features.source.KeySources;
import io.granary.node.log.NodeLog;
import io.granary.node.metrics.LatencyEvents;
import io.granary.node.metrics.SlowLog;
import io.granary.node.metrics.Statistics;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryPart;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.routing.Endpoints;
import io.granary.node.scripting.Scripting;
import io.granary.node.spool.TestSpools;
import io.granary.node.system.Clock;
import io.granary.node.waiting.BlockedRequests;
import io.granary.slots.Slot;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.sources.SourceDefinition;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The dispatcher and the buffers of an event loop, without the loop and without sockets. The clients are channels that get their data
 * from the test.
 */
final class LoopFixture implements AutoCloseable {

    /** Sources do not open without this command. Only the queue of a source with hashes calls it. */
    private static final Command<NodeCall> MEMORY = Command.<NodeCall>of("MEMORY", "subcommand", _ -> {
        throw new UnsupportedOperationException("MEMORY");
    }).doc("1.0.0", "O(1)", "Fails.").group(Group.SERVER);

    final Configuration configuration = Configuration.of();
    private final StandingClock clock = new StandingClock();
    final Keyspace keyspace;
    final NodeCondition condition = new NodeCondition();
    final WriteLease lease;
    final ReplyGate gate;
    final Shutdown shutdown = new Shutdown();
    final ByteArrayOutputStream log = new ByteArrayOutputStream();
    final Faults faults = new Faults(NodeLog.open(configuration, log), Clock.SYSTEM, shutdown, condition::halt);
    final MemoryBudget budget = new MemoryBudget(configuration, null, Clock.SYSTEM);
    final ClientRegistry registry;
    final CommandTable<NodeCall> table;
    final Statistics statistics;
    /** Counts the allocated bytes exactly. */
    final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    private final KeySources sources;
    private final DispatchServices services;
    private final Dispatchers dispatchers;
    private final LoopBuffers buffers = new LoopBuffers(allocator);
    private final Dispatcher dispatcher;
    private final List<EmbeddedChannel> channels = new ArrayList<>();

    /** Creates the fixture of a standalone node. {@code commands} are added to the usual ones. */
    LoopFixture(List<Command<NodeCall>> commands) {
        this(commands, () -> null);
    }

    /** Creates the fixture of a cluster node if {@code view} returns a view. */
    LoopFixture(List<Command<NodeCall>> commands, Supplier<ClusterView> view) {
        this(commands, view, _ -> new UnreadLog());
    }

    /** Creates the fixture of a node that records its changes in a log. */
    LoopFixture(
            List<Command<NodeCall>> commands, Supplier<ClusterView> view, Function<Keyspace, ? extends UnitLog> unitLog) {
        this(commands, view, unitLog, keyspace(view));
    }

    /** Creates the fixture of a node that has a source, and records its changes in a log. */
    LoopFixture(SourceDefinition source, Supplier<ClusterView> view, UnitLog unitLog) throws StartFailure {
        this(List.of(MEMORY), view, _ -> unitLog, keyspace(view), List.of(source));
        sources.beforeLoad();
    }

    /** Creates the fixture of a node with this keyspace. The fixture closes the keyspace. */
    LoopFixture(
            List<Command<NodeCall>> commands, Supplier<ClusterView> view, Function<Keyspace, ? extends UnitLog> unitLog,
            Keyspace keyspace) {
        this(commands, view, unitLog, keyspace, List.of());
    }

    private LoopFixture(
            List<Command<NodeCall>> commands, Supplier<ClusterView> view, Function<Keyspace, ? extends UnitLog> unitLog,
            Keyspace keyspace, List<SourceDefinition> definitions) {
        this.keyspace = keyspace;
        UnitLog units = unitLog.apply(keyspace);
        Users users = new Users(this::table, () -> false, new AclLog(() -> 128));
        registry = new ClientRegistry(
                new ClientLimits(configuration, budget), users, keyspace, Clock.SYSTEM, faults, NodeLog.silent());
        condition.budget(budget);
        budget.ledger().count(MemoryPart.CLIENTS, registry::bufferBytes);
        PauseBarrier barrier = new PauseBarrier(keyspace);
        BusyScripts busyScripts = new BusyScripts(condition, keyspace);
        List<List<? extends Command<? super NodeCall>>> families = new ArrayList<>(DataCommands.FAMILIES);
        families.add(TransactionCommands.TABLE);
        families.add(new ConnectionCommands(new Authentication(users, () -> false), () -> false,
                configuration.text("availability-zone")).table());
        families.add(new ClientCommands(registry, condition, barrier, busyScripts).table());
        families.add(new ServerCommands(_ -> null, shutdown, busyScripts).table());
        families.add(ClusterModeCommands.TABLE);
        Scripting scripting = new Scripting(configuration, busyScripts, faults.threads(), Clock.SYSTEM, NodeLog.silent());
        families.addAll(scripting.families());
        families.add(commands);
        table = new CommandTable<>(families);
        MemoryGuard guard = new MemoryGuard(
                keyspace, keyspace.memory().size() / 5 * 4, Clock.SYSTEM, new SplittableRandom(1), condition, units,
                configuration);
        Endpoints endpoints = new Endpoints(configuration);
        sources = new KeySources(definitions, Path.of("drivers"), keyspace, new AtomicLong(), () -> 0, condition, view, endpoints,
                this::background, Clock.SYSTEM, NodeLog.silent(), faults);
        services = new DispatchServices(
                keyspace, table, new CallSettingsSource(guard, condition, configuration), clock, condition,
                barrier, busyScripts, units, new ActiveDefrag(keyspace, condition, clock, faults, configuration), guard,
                TestSpools.withoutDisk().spills(), registry.monitors(), new SlowLog(),
                new ObservedCalls(configuration), new LatencyEvents(), view, faults, endpoints, sources.any() ? sources : null, null,
                configuration);
        dispatchers = new Dispatchers(services, new BlockedRequests(), scripting.suspendable());
        lease = services.lease();
        gate = services.gate();
        dispatcher = dispatchers.make(buffers, new SplittableRandom(2));
        statistics = new Statistics(List.of(dispatcher.statistics()));
    }

    /** The view of a node that owns all slots. */
    static ClusterView ownerOfAll() {
        NodeView me = new NodeView(new NodeId("a".repeat(NodeId.LENGTH)), "10.0.0.1", 1, 0, 2, "", "", "",
                "a".repeat(NodeId.LENGTH), Set.of(NodeFlag.MYSELF), null, 0, 0, 1, true, 0);
        NodeView[] owners = new NodeView[Slot.COUNT];
        Arrays.fill(owners, me);
        return MadeUpView.of(me, List.of(me), owners, Map.of(), Map.of(), true, 1, 1);
    }

    private static Keyspace keyspace(Supplier<ClusterView> view) {
        boolean clustered = view.get() != null;
        return new Keyspace(NativeMemory.reserve(1 << 28, MemoryOptions.TEST), new KeyHash(1, 2), clustered ? 1 : 16, clustered, 16);
    }

    private BackgroundCommands background() {
        return new BackgroundCommands(registry, services, allocator, new SplittableRandom(4));
    }

    private CommandTable<NodeCall> table() {
        return table;
    }

    long nanos() {
        return clock.nanos();
    }

    /** From now on, the clock also runs during a read. */
    void letTimeRun() {
        clock.running = true;
    }

    /** Runs the pending tasks of the event loop. Here each client has its own event loop. */
    void run() {
        channels.forEach(EmbeddedChannel::runPendingTasks);
    }

    /** The native memory in use, without the chunks that the event loop keeps for further replies. */
    long heldBytes() {
        buffers.replies().close();
        return allocator.metric().usedDirectMemory();
    }

    /** A client that has just connected. */
    Peer connect() {
        return connect(dispatcher, buffers);
    }

    /** A client in another event loop, with its own buffers. */
    Peer connect(LoopBuffers own) {
        return connect(dispatchers.make(own, new SplittableRandom(3L + channels.size())), own);
    }

    private Peer connect(Dispatcher dispatcher, LoopBuffers buffers) {
        ClientSession session = new ClientSession(
                registry.nextId(), registry, dispatcher, buffers,
                new ClientProfile("127.0.0.1:1", "127.0.0.1:2", InetAddress.getLoopbackAddress(), 3, 0), true);
        EmbeddedChannel channel = new Connection();
        channel.config().setAllocator(allocator).setRecvByteBufAllocator(buffers.shared(session));
        channel.pipeline().addLast(session);
        try {
            channel.register();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
        channels.add(channel);
        return new Peer(session, channel);
    }

    /** Stands still while an event loop runs the requests of a read. So a slow machine lets no client give way to others. */
    private static final class StandingClock implements Clock {

        private volatile boolean running;
        private volatile boolean standing;
        private volatile long sinceNanos;

        void stand(boolean on) {
            if (!running) {
                sinceNanos = SYSTEM.nanos();
                standing = on;
            }
        }

        @Override
        public long unixMs() {
            return SYSTEM.unixMs();
        }

        @Override
        public long nanos() {
            return standing ? sinceNanos : SYSTEM.nanos();
        }
    }

    /**
     * Runs the tasks of the event loop one after the other, and none in the middle of a read. An ordinary embedded channel runs them at
     * each write.
     */
    private final class Connection extends EmbeddedChannel {

        /** A task that is due so soon is run at once. */
        private static final int SOON_NANOS = 1000;

        private boolean busy;

        Connection() {
            super(false, false);
        }

        @Override
        public boolean writeInbound(Object... messages) {
            busy = true;
            clock.stand(true);
            try {
                return super.writeInbound(messages);
            } finally {
                clock.stand(false);
                busy = false;
                runPendingTasks();
            }
        }

        @Override
        public void runPendingTasks() {
            if (busy) {
                return;
            }
            busy = true;
            try {
                long next;
                do {
                    super.runPendingTasks();
                    next = runScheduledPendingTasks();
                } while (hasPendingTasks() || next >= 0 && next < SOON_NANOS);
            } finally {
                busy = false;
            }
        }
    }

    /** The client's end of a connection. */
    record Peer(ClientSession session, EmbeddedChannel channel) {

        /** Sends each character as one byte while the connection is open. Returns the received text. */
        String send(String text) {
            StringBuilder received = new StringBuilder();
            for (int at = 0; at < text.length() && channel.isOpen(); ) {
                at += read(text, at);
                received.append(received());
            }
            return received.toString();
        }

        /** Lets the node read once from a socket that has the text from {@code at} on. Returns how many bytes it has taken. */
        @SuppressWarnings("deprecation") // Netty has no other type for it
        int read(String text, int at) {
            RecvByteBufAllocator.Handle handle = channel.unsafe().recvBufAllocHandle();
            handle.reset(channel.config());
            ByteBuf room = handle.allocate(channel.alloc());
            int length = Math.min(room.writableBytes(), text.length() - at);
            channel.writeInbound(room.writeBytes(text.substring(at, at + length).getBytes(StandardCharsets.ISO_8859_1)));
            return length;
        }

        /** The text that was received since the last call. */
        String received() {
            channel.runPendingTasks();
            StringBuilder text = new StringBuilder();
            for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
                text.append(part.toString(StandardCharsets.ISO_8859_1));
                part.release();
            }
            return text.toString();
        }
    }

    @Override
    public void close() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
        sources.close();
        buffers.close();
        keyspace.close();
    }
}
