package io.granary.node.features.sentinel;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.ALLOW_BUSY;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.acl.Users;
import io.granary.node.client.ClientRegistry;
import io.granary.node.cluster.DiagnosedView;
import io.granary.node.config.BadValueException;
import io.granary.node.config.BindAddresses;
import io.granary.node.config.BindAddresses.BindAddress;
import io.granary.node.config.ChangeListener;
import io.granary.node.config.Configuration;
import io.granary.node.config.StandalonePorts;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.fault.Faults;
import io.granary.node.features.NodeFeature;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnector;
import io.granary.node.network.PeerPorts;
import io.granary.node.network.ProtectedMode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.process.RefusedAddress;
import io.granary.node.process.StartFailure;
import io.granary.node.routing.Endpoints;
import io.granary.node.system.Clock;
import io.granary.node.system.ClosingEventLoops;
import io.granary.node.tls.NodeTls;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Listens on {@code sentinel-port} and {@code sentinel-tls-port} at the addresses of {@code bind}, and tells its clients what has
 * changed. Without a port it needs no thread.
 */
public final class SentinelPort implements NodeFeature {

    private static final long POLL_MS = 50;

    private final Services node;
    private final Configuration configuration;
    private final PortDirectory directory;
    private final Failovers failovers;
    private final ProtectedMode protectedMode;
    private final Set<SentinelSession> sessions = new LinkedHashSet<>();
    private final Announcements announcements = new Announcements();
    private @Nullable EventLoopGroup thread;
    private boolean started;
    private volatile boolean listening;
    private volatile boolean serving;

    /**
     * @param diagnosed null without cluster mode
     * @param outdated whether the users may have changed while this node was away
     * @param inactiveSite whether the cluster is a site of a pair that is not active
     * @param inSync whether this node is a replica that applies the log of its primary
     */
    public record Services(
            Supplier<@Nullable DiagnosedView> diagnosed, NodeConnector nodes, PeerPorts ports, Endpoints endpoints, ClientRegistry registry,
            NodeTls tls, BooleanSupplier outdated, BooleanSupplier inactiveSite, BooleanSupplier inSync,
            Clock clock, NodeLog log, Faults faults) {}

    public SentinelPort(Services node, Configuration configuration) {
        this.node = node;
        this.configuration = configuration;
        directory = new PortDirectory(node.ports(), node.nodes(), node.inSync(), configuration);
        failovers = new Failovers(node.nodes(), node.clock(), node.log(), node.faults().threads());
        protectedMode = new ProtectedMode(configuration, node.registry().users());
        ChangeListener listenAnew = this::listenAnew;
        configuration.number("sentinel-port").onChange(listenAnew);
        configuration.number("sentinel-tls-port").onChange(listenAnew);
        configuration.flag("sentinel-auth").onChange(listenAnew);
        configuration.text("sentinel-requirepass").onChange(listenAnew);
        configuration.text("bind").onChange(listenAnew);
    }

    @Override
    public List<Command<NodeCall>> commands() {
        return Command.family(Group.CLUSTER,
                Command.of("CLUSTER PORTS", "", this::tellPorts)
                        .doc("Granary 0.3.0", "O(1)", "An internal command. Returns the standalone and Sentinel ports of a node.")
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE, ALLOW_BUSY));
    }

    private void tellPorts(NodeCall call) {
        if (!call.keyspace().clustered() || call.session().standalone()) {
            throw Errors.err("This instance has cluster support disabled");
        }
        node.ports().tell(call.reply(), node.inSync().getAsBoolean());
    }

    @Override
    public void report(ProblemReport report) {
        if (listening) {
            node.ports().report(report);
        }
    }

    @Override
    public synchronized void beforeLoad() throws StartFailure {
        started = true;
        listen();
    }

    @Override
    public void serving() {
        serving = true;
    }

    @Override
    public synchronized List<Executor> threads() {
        return thread == null ? List.of() : List.of(thread);
    }

    /** Applies CONFIG SET. If a port is not available, CONFIG SET restores the old values and calls this method again. */
    private synchronized void listenAnew() throws BadValueException {
        disconnect();
        try {
            if (started) {
                listen();
            }
        } catch (StartFailure failure) {
            throw new BadValueException(String.join(" ", failure.lines()));
        }
    }

    private void listen() throws StartFailure {
        int plain = configuration.number("sentinel-port").intValue();
        int secured = configuration.number("sentinel-tls-port").intValue();
        if (plain == 0 && secured == 0) {
            return;
        }
        if (!configuration.flag("cluster-enabled").value() || (!has("standalone-port") && !has("standalone-tls-port"))) {
            throw new StartFailure("sentinel-port names the standalone servers of a cluster. It needs cluster-enabled and "
                    + "standalone-port.");
        }
        if (secured != 0 && !has("standalone-tls-port")) {
            throw new StartFailure("sentinel-tls-port needs standalone-tls-port.");
        }
        thread = ClosingEventLoops.nio(1, node.faults().threads().forEventLoops("sentinel"));
        Users users = users();
        listen(plain, false, users);
        listen(secured, true, users);
        listening = true;
        thread.scheduleWithFixedDelay(this::poll, 0, POLL_MS, TimeUnit.MILLISECONDS);
    }

    private boolean has(String ports) {
        return StandalonePorts.count(configuration.text(ports)) > 0;
    }

    /** The users who may log in at this port. */
    private Users users() {
        String password = configuration.text("sentinel-requirepass").raw();
        if (password.isEmpty() && configuration.flag("sentinel-auth").value()) {
            return node.registry().users();
        }
        Users own = node.registry().users().separate();
        own.requirePassword(password);
        return own;
    }

    private void listen(int port, boolean secured, Users users) throws StartFailure {
        if (port == 0) {
            return;
        }
        ServerBootstrap bootstrap = new ServerBootstrap().group(thread).channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_BACKLOG, configuration.number("tcp-backlog").intValue())
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel client) {
                        accept(client, secured, users);
                    }
                });
        for (BindAddress address : BindAddresses.of(configuration.text("bind").value())) {
            ChannelFuture bound = bootstrap.bind(new InetSocketAddress(address.socketHost(), port)).awaitUninterruptibly();
            if (!bound.isSuccess()) {
                RefusedAddress.skip(address, port, "Sentinel", bound.cause(), node.log());
            }
        }
    }

    private void accept(SocketChannel client, boolean secured, Users users) {
        // A node that starts or is partitioned has an old view, and a node outside of a cluster or at a standby has no server to offer.
        // Most clients believe the first Sentinel that answers, and ask the next one only if the connection is closed.
        if (!serving || node.outdated().getAsBoolean() || !offersServer(catchUp()) || (secured && node.tls().certificates() == null)
                || !node.registry().opened(0)) {
            client.close();
            return;
        }
        SentinelSession session = new SentinelSession(
                client, node, users, this::catchUp, new SentinelReplies(client, secured, failovers, node, configuration));
        sessions.add(session);
        client.closeFuture().addListener(_ -> {
            sessions.remove(session);
            node.registry().closed();
        });
        if (secured) {
            node.tls().acceptClient(client, session::certified);
        }
        client.pipeline().addLast(protectedMode.refuses(client) ? protectedMode.refusal() : session);
    }

    private void poll() {
        try {
            if (serving) {
                directory.refresh(catchUp());
            }
        } catch (RuntimeException fault) {
            node.faults().report("the Sentinel", fault);
        }
    }

    /** Publishes what has changed. It runs before each request, so that no subscriber misses a move after a reply. */
    private Outlook catchUp() {
        Outlook now = directory.outlook(Objects.requireNonNull(node.diagnosed().get()));
        List<Announcements.Change> changes = announcements.next(now);
        if (!offersServer(now)) {
            List.copyOf(sessions).forEach(SentinelSession::close);
        } else if (!changes.isEmpty()) {
            List.copyOf(sessions).forEach(session -> session.publish(changes));
        }
        return now;
    }

    private boolean offersServer(Outlook now) {
        return !now.servers().isEmpty() && now.isReliable() && !node.inactiveSite().getAsBoolean();
    }

    /** Ends the thread, and with it all sockets. */
    private void disconnect() {
        listening = false;
        if (thread != null) {
            thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
            thread = null;
        }
    }

    @Override
    public synchronized void stop() {
        started = false;
        disconnect();
    }
}
