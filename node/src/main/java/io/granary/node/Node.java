package io.granary.node;

import io.granary.gossip.NodeFlag;
import io.granary.node.client.ClientSession;
import io.granary.node.client.ReplyGate;
import io.granary.node.cluster.Cluster;
import io.granary.node.cluster.ClusterReplication;
import io.granary.node.cluster.SlotStatsCommand;
import io.granary.node.condition.CallSettingsSource;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.config.Configuration;
import io.granary.node.config.StandalonePorts;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.Dispatchers;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.ObservedCalls;
import io.granary.node.dispatch.Redelivery;
import io.granary.node.features.NodeFeature;
import io.granary.node.http.Liveness;
import io.granary.node.http.MetricsPort;
import io.granary.node.http.MetricsRoutes;
import io.granary.node.http.Readiness;
import io.granary.node.info.GcPauses;
import io.granary.node.log.NodeLog;
import io.granary.node.metrics.LatencyEvents;
import io.granary.node.metrics.SlowLog;
import io.granary.node.network.ClientListener;
import io.granary.node.network.EventLoops;
import io.granary.node.network.ProtectedMode;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.Server;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.prometheus.UserMetrics;
import io.granary.node.pubsub.KeyspaceNotifications;
import io.granary.node.replication.Replication;
import io.granary.node.replication.StoredPromotion;
import io.granary.node.standalone.PassedClients;
import io.granary.node.standalone.StandaloneCommands;
import io.granary.node.standalone.StandaloneEntrance;
import io.granary.node.standalone.StandaloneServers;
import io.granary.node.standalone.StandaloneSessions;
import io.granary.node.waiting.BlockedRequests;
import io.granary.slots.command.CommandTable;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.memory.Spill;
import io.granary.slots.memory.SpilledBuffers;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A node. It creates its parts and connects them in one place, from top to bottom. Several nodes can run in one JVM
 * independently.
 *
 * <p>Parts that belong together are made together, and each group uses only the groups above it:
 *
 * <pre>
 * Foundation   settings, log, clock, TLS
 * Storage      the keys, the replication log, the memory limit
 * Clients      connections, users, channels, scripts
 * Peers        the cluster and what its nodes share
 * Copies       files, replicas, the primary
 * Moves        keys and slots on their way to other nodes
 * Features     what a Redis Cluster does not need; this class sees only a list of them
 * </pre>
 *
 * <p>Then come the commands, the event loops that run them, and the ports. A group that refers to one of these gets a supplier.
 */
public final class Node implements Server {

    private final NodeCondition condition = new NodeCondition();
    private final Foundation base;
    private final Storage storage;
    private final Clients clients;
    private final Peers peers;
    private final Copies copies;
    private final Moves moves;
    private final List<NodeFeature> features;
    private final Roles roles;
    private final NodeCommands commands;
    private final DispatchServices services;
    private final ClusterReplication clusterReplication;
    private final EventLoops loops;
    private final NodeFiles files;
    private final StoredPromotion promotion;
    private final ShutdownSequence ending;
    private final NodeProblems problems;
    private final Observability observability;
    private final Housekeeping housekeeping;
    private final RegularTasks tasks;
    private final Redelivery redelivery;
    private final ClientListener listener;
    private final MetricsPort metricsPort;

    /** {@code shutdown} is told when a client, or a fault of our own, ends the node. */
    public Node(Configuration configuration, NodeLog log, Surroundings surroundings, Shutdown shutdown) {
        base = Foundation.of(configuration, surroundings, log, shutdown, condition, this::halt, this::refusesHeap, this::spillIfShort);
        storage = Storage.of(base, this::allocator);
        clients = Clients.of(base, storage, this::table);
        peers = Peers.of(base, storage, clients, this);
        copies = Copies.of(base, storage, clients, peers, this);
        moves = Moves.of(base, storage, peers, copies, this);
        Features optional = Features.of(base, storage, clients, peers, copies, this);
        features = optional.all();

        StandaloneServers standalone = new StandaloneServers(peers::view, clients.registry(), copies.replicas()::level);
        List<StandaloneSessions> sessions = eachStandaloneServer(
                server -> new StandaloneSessions(server, this::loops, clients.registry(), clients.scripting()::write,
                        channel -> clients.channels().of(server).barrier().add(channel), base.faults()));
        PassedClients passed = new PassedClients(peers::view, configuration.number("cluster-node-timeout")::value, base.clock());
        LatencyEvents latency = new LatencyEvents();
        Parts parts = new Parts(
                base, storage, clients, peers, copies, moves, features,
                new SlotStatsCommand(peers.cluster(), storage.keyspace(), () -> observability().slotStatistics()),
                new StandaloneCommands(standalone, sessions, passed, configuration), new SlowLog(), new ObservedCalls(configuration),
                latency, new GcPauses(configuration, latency, base.clock()));
        roles = Roles.of(parts, this::loops, () -> observability().problems());
        commands = new NodeCommands(parts, roles, optional.dumps(), this::observability, follower -> files().client(follower));
        BlockedRequests blocked = new BlockedRequests();
        services = services(parts, optional);
        Dispatchers dispatchers = new Dispatchers(services, blocked, clients.scripting().suspendable());
        clusterReplication = new ClusterReplication(
                copies.replication(), copies.replicas(), copies.appendOnlyFile()::inspect, copies.obsoleteFiles(), condition,
                storage.pauseBarrier(), peers.changes(), services.lease(), base.clock(), base.threads());
        loops = new EventLoops(
                configuration.number("io-threads").intValue(), standalonePorts(), base.transport(), dispatchers, base.clock(),
                base.random()::split, base.threads());

        List<StandaloneEntrance> entrances = eachStandaloneServer(server -> new StandaloneEntrance(
                server, standalone, sessions.get(server), loops, peers.nodes(), commands.table(), base.clock(), base.names(),
                configuration));
        connectCluster(standalone, blocked, entrances, passed);
        promotion = new StoredPromotion(base.surroundings().disk(), base.configuration(), copies.replication(), base.log());
        files = new NodeFiles(parts, dispatchers, loops);
        listener = new ClientListener(
                loops, clients.registry(), entrances, base.tls(), base.clock(), log, configuration, surroundings.memory());
        ending = new ShutdownSequence(parts, roles.succession(), () -> sessions.stream().anyMatch(StandaloneSessions::hasClients),
                new LastReplies(listener, clients.registry(), entrances, loops, base.clock()));
        problems = new NodeProblems(parts, files, services, loops, standalone, this::standalonePorts);
        observability = new Observability(parts, services, loops, ending, commands.table(), entrances, problems.list());
        housekeeping = new Housekeeping(parts, observability.rates(), loops, services.replicaExpiries(), blocked);
        tasks = new RegularTasks(parts, loops);
        redelivery = new Redelivery(services, this::background, loops::afterNanos, loops::announceChanges, log);
        storage.keyspace().deliveries().onDue(redelivery::tickSoon);
        storage.pauseBarrier().pops(redelivery);
        metricsPort = new MetricsPort(metricsRoutes(standalone), log, configuration, base.threads());
    }

    private static <T> List<T> eachStandaloneServer(IntFunction<T> part) {
        return IntStream.range(0, StandaloneDatabases.SERVERS).mapToObj(part).toList();
    }

    /** How many standalone servers have a port here. */
    private int standalonePorts() {
        Configuration configuration = base.configuration();
        return !base.clustered() ? 0 : Math.max(
                StandalonePorts.count(configuration.text("standalone-port")),
                StandalonePorts.count(configuration.text("standalone-tls-port")));
    }

    private DispatchServices services(Parts parts, Features optional) {
        Configuration configuration = base.configuration();
        DispatchServices made = new DispatchServices(
                storage.keyspace(), commands.table(), new CallSettingsSource(storage.memoryGuard(), condition, configuration),
                base.clock(), condition, storage.pauseBarrier(), clients.busyScripts(), storage.propagation(), storage.defrag(),
                storage.memoryGuard(), storage.spools().spills(), clients.registry().monitors(), parts.slowLog(), parts.observed(),
                parts.latency(), peers::view, base.faults(), peers.cluster().endpoints(), optional.sourcedKeys(), optional.clusterIndexes(),
                configuration);
        made.forPrimary(peers.agreement().forPrimary());
        return made;
    }

    private MetricsRoutes metricsRoutes(StandaloneServers standalone) {
        UserMetrics users = new UserMetrics(clients.access().users(), base.configuration().choice("metrics-per-user"));
        return new MetricsRoutes(
                local -> observability.page().text() + users.text(local), observability.problems(), new Liveness(condition, loops),
                new Readiness(condition, observability.problems(), peers::view, peers.formation()::isUnderWay, base.shutdown()),
                standalone::isHere, condition, base.faults());
    }

    /** Connects the cluster with the parts that react when slots, owners or the primary change. */
    private void connectCluster(
            StandaloneServers standalone, BlockedRequests blocked, List<StandaloneEntrance> entrances, PassedClients passed) {
        Cluster cluster = peers.cluster();
        Runnable lookForStandaloneOwners = () -> {
            standalone.look();
            entrances.forEach(StandaloneEntrance::look);
        };
        cluster.onOwnersChange(slots -> {
            for (int slot : cluster.view().importing().keySet()) {
                if (slots.contains(slot)) {
                    condition.keyMoves().forward(slot);
                    if (condition.linearizable()) {
                        condition.keyMoves().sourceReplaced(slot, clients.registry().nextId());
                    }
                }
            }
            loops.each(() -> clients.channels().own().endShardChannels(slots));
            loops.after(0, copies.replicas().quorum()::update);
            loops.wakeTasks();
            if (IntStream.range(0, entrances.size()).map(StandaloneDatabases::slotOfServer).anyMatch(slots::contains)) {
                lookForStandaloneOwners.run();
            }
        });
        cluster.onServingLess(() -> {
            // when the event loops run this, the node may have become a replica, but not yet have disconnected its blocked clients
            boolean isReplica = condition.replica();
            loops.each(() -> blocked.redirect(cluster.view(), isReplica));
            loops.wakeTasks();
            features.forEach(NodeFeature::servesLess);
            lookForStandaloneOwners.run();
        });
        cluster.onRestart(node -> {
            cluster.view().importing().forEach((slot, source) -> {
                if (source.id().equals(node)) {
                    condition.keyMoves().forward(slot);
                }
            });
            entrances.forEach(entrance -> entrance.restarted(node));
            passed.restarted(node);
        });
        loops.every(1000, cluster::tick);
        loops.every(1000, passed::closeThoseOfSilentNodes);
        copies.replication().onFollow(() -> {
            blocked.followed();
            features.forEach(NodeFeature::servesLess);
        });
        if (base.clustered()) {
            storage.memoryGuard().groups().slots(slot -> cluster.view().isOfMyShard(slot));
        }
        new KeyspaceNotifications(
                base.configuration(), storage.keyspace(), clients.channels(), cluster.events(), condition::replica).start();
    }

    // ---- what parts ask for that are made before their answer is ----

    /** All commands, as this node knows them. */
    public CommandTable<NodeCall> table() {
        return commands.table();
    }

    /** The memory of the buffers for clients and other nodes. */
    public ByteBufAllocator allocator() {
        return loops.allocator();
    }

    /** See {@link io.granary.slots.keyspace.JavaHeap.Budget}. */
    private boolean refusesHeap(long bytes, boolean ofClient) {
        ClientSession running = clients.registry().running();
        return (ofClient || (running != null && !running.trusted()))
                && condition.budget().request(MemoryConsumer.REQUEST, bytes) != Grant.NOW;
    }

    private @Nullable Spill spillIfShort(long bytes) {
        return storage.spools().spills().openIfShort(bytes);
    }

    Foundation base() {
        return base;
    }

    Peers peers() {
        return peers;
    }

    EventLoops loops() {
        return loops;
    }

    DispatchServices services() {
        return services;
    }

    /** What changes keys of this node without a client, for one thread. */
    BackgroundCommands background() {
        return new BackgroundCommands(
                clients.registry(), services, loops.allocator(), new SplittableRandom(base.clock().nanos()));
    }

    private NodeFiles files() {
        return files;
    }

    ReplyGate gate() {
        return services.gate();
    }

    Observability observability() {
        return observability;
    }

    /** Stops all commands after a fault: the data in memory may be wrong, so the node neither changes nor saves it. */
    private void halt() {
        try {
            condition.halt();
        } finally {
            // also if the heap is full
            if (copies != null) {
                copies.persistence().snapshots().halt();
            }
        }
    }

    /** The node's part in its cluster, for programs that run nodes inside themselves. */
    public Cluster cluster() {
        return peers.cluster();
    }

    /** Whether the node has the users, functions and settings of its cluster, so that no client will have to wait for them. */
    public boolean hasArrived() {
        return peers.agreement().hasArrived();
    }

    /** Whether the nodes have nothing further to exchange about their shared state. */
    public boolean hasAgreed() {
        return peers.agreement().isSettled();
    }

    /** Whether writes are refused, or would not be confirmed, because too few replicas acknowledge them. */
    public boolean lacksReplicas() {
        return condition.lacksReplicas() || copies.replicas().quorum().shortfall() != null;
    }

    /** Whether the last write to the append-only file has failed. */
    public boolean cannotAppend() {
        return condition.restrictions().isActive(Restriction.AOF_FAILED);
    }

    public Configuration configuration() {
        return base.configuration();
    }

    /** The node's part in replication. */
    public Replication replication() {
        return copies.replication();
    }

    /**
     * The threads that serve sockets. While all of them are occupied, the node is silent towards clients and other nodes. The thread of the
     * bus is the last one, because the event loops of clients wait for its answers.
     */
    public List<Executor> threads() {
        List<Executor> threads = new ArrayList<>(loops.executors());
        peers.cluster().thread().ifPresent(threads::add);
        features.forEach(feature -> threads.addAll(feature.threads()));
        return threads;
    }

    // ---- life ----

    @Override
    public void start(Runnable listening) throws StartFailure {
        Cluster cluster = peers.cluster();
        clients.access().start();
        peers.agreement().start();
        ProtectedMode.requirePasswordOfImage(base.configuration(), clients.access().users());
        for (NodeFeature feature : features) {
            feature.beforeLoad();
        }
        condition.restrictions().set(Restriction.LOADING, files.delayClients() || peers.agreement().isCatchingUp());
        base.tls().start();
        if (base.clustered()) {
            cluster.lock();
            // the first heartbeat reports the offset of the files
            files.choose();
        } else {
            promotion.followAsConfigured();
        }
        cluster.start(clusterReplication);
        listener.start();
        // a server that was started twice reports its port, as Redis does
        files.choose();
        if (!base.clustered()) {
            promotion.start();
            tasks.every(StoredPromotion.PERIOD_MS, "the stored promotion", promotion::tick);
            copies.persistence().setAsideFiles().find();
        }
        metricsPort.start();
        housekeeping.start();
        tasks.startLoading();
        problems.schedule(tasks);
        listening.run();
        SpilledBuffers.to(this::spillIfShort).call(() -> {
            files.load(copies.replication().isReplica() || (base.clustered() && cluster.view().myself().is(NodeFlag.REPLICA)));
            return true;
        });
        storage.memoryGuard().afterLoad();
        copies.replication().filesLoaded();
        clusterReplication.loaded();
        copies.replicas().quorum().update();
        if (base.clustered()) {
            moves.migrations().start();
        }
        cluster.claimSlotsOfKeys(copies.persistence().loading()::keepFile);
        peers.agreement().promise().watch(
                () -> copies.replication().state().connected(), () -> copies.replication().inSync().latest() != null);
        peers.agreement().catchUp();
        features.forEach(NodeFeature::afterLoad);
        condition.restrictions().set(Restriction.LOADING, false);
        tasks.start();
        tasks.every(Redelivery.PERIOD_MS, "the redelivery of popped elements", redelivery::tick);
        tasks.urgentWhile(redelivery::isUrgent);
        tasks.onEnd(redelivery::close);
        copies.replication().start();
        peers.formation().start(() -> copies.replication().state().connected());
        if (base.clustered()) {
            roles.start(tasks);
        }
        features.forEach(NodeFeature::serving);
    }

    BooleanSupplier savedUpToNow() {
        return copies.savedUpToNow();
    }

    boolean makeDurable(long offset) {
        return copies.appendOnlyFile().makeDurable(offset);
    }

    @Override
    public boolean conclude(Shutdown.Wish wish) {
        return ending.prepare(wish);
    }

    @Override
    public void stop() {
        base.faults().closing();
        // an event loop ends only after the script that runs on it
        clients.busyScripts().end(true);
        listener.close();
        metricsPort.close();
        roles.close();
        peers.formation().close();
        features.forEach(NodeFeature::stop);
        peers.agreement().close();
        // a role change may wait for these
        moves.transfers().close();
        peers.cluster().close();
        moves.migrations().close();
        features.forEach(NodeFeature::close);
        promotion.close();
        copies.replication().close();
        loops.settle();
        clients.registry().all().forEach(ClientSession::close);
        copies.persistence().close();
        loops.close();
        tasks.close();
        base.tls().close();
        copies.appendOnlyFile().close();
        clients.scripting().close();
        // A late event loop would crash the process, which may have other nodes.
        if (loops.haveEnded()) {
            storage.close();
        }
    }

    @Override
    public boolean hasBusyScript() {
        return condition.scriptsBusy();
    }

    @Override
    public long applicationCommands() {
        return observability.applicationCommands();
    }

    Keyspace keyspace() {
        return storage.keyspace();
    }
}
