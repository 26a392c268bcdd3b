package io.granary.node.features.sentinel;

import io.granary.gossip.ClusterView;
import io.granary.node.client.ClientRegistry;
import io.granary.node.config.BadValueException;
import io.granary.node.config.BindAddresses;
import io.granary.node.config.BindAddresses.BindAddress;
import io.granary.node.config.ChangeListener;
import io.granary.node.config.Configuration;
import io.granary.node.config.StandalonePorts;
import io.granary.node.fault.Faults;
import io.granary.node.features.NodeFeature;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnector;
import io.granary.node.network.RefusedConnection;
import io.granary.node.process.RefusedAddress;
import io.granary.node.process.StartFailure;
import io.granary.node.routing.Endpoints;
import io.granary.node.system.Clock;
import io.granary.node.system.NioEventLoops;
import io.granary.node.tls.NodeTls;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Listens on {@code sentinel-port} and {@code sentinel-tls-port} at the addresses of {@code bind}, and tells its clients when a server
 * has moved. Without a port it needs no thread.
 */
public final class SentinelPort implements NodeFeature {

    private static final long POLL_MS = 50;
    private static final String PROTECTED = "-DENIED Redis is running in protected mode because protected mode is enabled and no"
            + " password is set for the default user. In this mode connections are only accepted from the loopback interface.";

    private final Services node;
    private final Configuration configuration;
    private final Whereabouts whereabouts;
    private final Set<SentinelSession> sessions = new LinkedHashSet<>();
    /** The last place of each server, also while it has no owner. */
    private final Map<String, Place> announced = new HashMap<>();
    private Map<String, Place> servers = Map.of();
    private @Nullable EventLoopGroup thread;
    private boolean started;
    private volatile boolean serving;

    /**
     * @param view null without cluster mode
     * @param outdated whether the users may have changed while this node was away
     */
    public record Services(
            Supplier<@Nullable ClusterView> view, NodeConnector nodes, Endpoints endpoints, ClientRegistry registry, NodeTls tls,
            BooleanSupplier outdated, Clock clock, NodeLog log, Faults faults) {}

    public SentinelPort(Services node, Configuration configuration) {
        this.node = node;
        this.configuration = configuration;
        whereabouts = new Whereabouts(node.nodes(), configuration, node.clock(), node.log());
        ChangeListener listenAnew = this::listenAnew;
        configuration.number("sentinel-port").onChange(listenAnew);
        configuration.number("sentinel-tls-port").onChange(listenAnew);
        configuration.text("bind").onChange(listenAnew);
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
        if (!configuration.flag("cluster-enabled").value() || !has("standalone-port") && !has("standalone-tls-port")) {
            throw new StartFailure("sentinel-port names the standalone servers of a cluster. It needs cluster-enabled and standalone-port.");
        }
        if (secured != 0 && !has("standalone-tls-port")) {
            throw new StartFailure("sentinel-tls-port needs standalone-tls-port.");
        }
        thread = NioEventLoops.of(1, new DefaultThreadFactory("sentinel", true));
        listen(plain, false);
        listen(secured, true);
        thread.scheduleWithFixedDelay(this::poll, 0, POLL_MS, TimeUnit.MILLISECONDS);
    }

    private boolean has(String ports) {
        return StandalonePorts.count(configuration.text(ports)) > 0;
    }

    private void listen(int port, boolean secured) throws StartFailure {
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
                        accept(client, secured);
                    }
                });
        for (BindAddress address : BindAddresses.of(configuration.text("bind").value())) {
            ChannelFuture bound = bootstrap.bind(new InetSocketAddress(address.socketHost(), port)).awaitUninterruptibly();
            if (!bound.isSuccess()) {
                RefusedAddress.skip(address, port, "Sentinel", bound.cause(), node.log());
            }
        }
    }

    private void accept(SocketChannel client, boolean secured) {
        // A node that starts has an old view and old passwords. Clients ask their next Sentinel if the connection ends.
        if (!serving || node.outdated().getAsBoolean() || secured && node.tls().certificates() == null || !node.registry().opened(0)) {
            client.close();
            return;
        }
        SentinelSession session = new SentinelSession(client, node, new SentinelReplies(this, client, secured, node, configuration));
        sessions.add(session);
        client.closeFuture().addListener(_ -> {
            sessions.remove(session);
            node.registry().closed();
        });
        if (secured) {
            node.tls().acceptClient(client, session::certified);
        }
        boolean refused = configuration.flag("protected-mode").value() && node.registry().users().defaultUser().rules().nopass()
                && !client.remoteAddress().getAddress().isLoopbackAddress();
        client.pipeline().addLast(refused ? new RefusedConnection(PROTECTED, 0) : session);
    }

    private void poll() {
        try {
            if (serving) {
                whereabouts.refresh(view());
                announceMoves();
            }
        } catch (RuntimeException fault) {
            node.faults().report("the Sentinel", fault);
        }
    }

    /** Takes over the present places of the servers. It runs before each request, so that no subscriber misses a move after a reply. */
    void announceMoves() {
        servers = whereabouts.servers(view());
        servers.forEach((name, place) -> {
            Place old = announced.put(name, place);
            if (old != null && !old.hasAddressesOf(place)) {
                new ArrayList<>(sessions).forEach(session -> session.moved(name, old, place));
            }
        });
    }

    ClusterView view() {
        return Objects.requireNonNull(node.view().get());
    }

    Map<String, Place> servers() {
        return servers;
    }

    List<Place> sentinels() {
        return whereabouts.sentinels(view());
    }

    /** Ends the thread, and with it all sockets. */
    private void disconnect() {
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
