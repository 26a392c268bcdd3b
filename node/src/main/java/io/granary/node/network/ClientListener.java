package io.granary.node.network;

import io.granary.node.client.CertificateLogin;
import io.granary.node.client.ClientProfile;
import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientSession;
import io.granary.node.config.BadValueException;
import io.granary.node.config.BindAddresses;
import io.granary.node.config.BindAddresses.BindAddress;
import io.granary.node.config.BooleanSetting;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.OpenFiles;
import io.granary.node.config.Setting;
import io.granary.node.config.StandalonePorts;
import io.granary.node.config.TextSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.process.MemoryMeter;
import io.granary.node.process.RefusedAddress;
import io.granary.node.process.StartFailure;
import io.granary.node.system.Clock;
import io.granary.node.tls.NodeTls;
import io.granary.persistence.disk.DiskReason;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ServerChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Accepts clients on the addresses of {@code bind}, at {@code port} and encrypted at {@code tls-port}, and on {@code unixsocket}, and
 * turns them into sessions. It hands the clients at {@code standalone-port} and {@code standalone-tls-port} to
 * {@link StandaloneClients}, because other nodes may serve them. It serves the clients of a replica itself: those at
 * {@code standalone-replica-port}, and with {@code standalone-forwarding no} also those at {@code standalone-port}.
 */
public final class ClientListener implements AutoCloseable {

    private static final String FULL = "-ERR max number of clients reached";

    private final EventLoops loops;
    private final ClientRegistry registry;
    private final Clock clock;
    private final NodeLog log;
    private final NodeTls tls;
    private final List<TcpPort> ports = new ArrayList<>();
    private final List<StandaloneClients> standalone;
    private final TextSetting bind;
    private final BooleanSetting shared;
    private final BooleanSetting forwarding;
    private final BooleanSetting clustered;
    private final LongSetting clientsMax;
    private final long filesForClients = OpenFiles.clientsMax();
    private final ReservedConnections reserved;
    private final KeepAlive keepAlive;
    private final SocketMark mark;
    private final ProtectedMode protectedMode;
    private final TextSetting unixSocket;
    /** Null if there is no Unix socket. */
    private final @Nullable Path unixPath;
    private final LongSetting unixSocketMode;
    private final TextSetting unixSocketGroup;
    private final AttributeKey<Long> id = AttributeKey.valueOf(ClientListener.class, "id");
    private final List<Channel> unixSockets = new ArrayList<>(1);
    private final Acceptors acceptors;
    private final YoungConnections young;
    private boolean closed;

    /**
     * @param standalone those of each standalone server inside the cluster
     * @param meter null if the node has no process for itself
     */
    public ClientListener(
            EventLoops loops, ClientRegistry registry, List<? extends StandaloneClients> standalone, NodeTls tls, Clock clock, NodeLog log,
            Configuration configuration, @Nullable MemoryMeter meter) {
        this.loops = loops;
        this.standalone = List.copyOf(standalone);
        this.registry = registry;
        this.clock = clock;
        this.log = log;
        this.tls = tls;
        young = new YoungConnections(meter == null ? () -> { } : meter::collectYoung);
        bind = configuration.text("bind");
        shared = configuration.flag("standalone-port-shared");
        forwarding = configuration.flag("standalone-forwarding");
        clustered = configuration.flag("cluster-enabled");
        clientsMax = configuration.number("maxclients");
        reserved = new ReservedConnections(configuration);
        acceptors = new Acceptors(loops, configuration.number("tcp-backlog").intValue());
        LongSetting keepAliveSeconds = configuration.number("tcp-keepalive");
        keepAlive = new KeepAlive(keepAliveSeconds, loops.transport());
        mark = new SocketMark(configuration, log);
        protectedMode = new ProtectedMode(configuration, registry.users());
        unixSocket = configuration.text("unixsocket");
        unixPath = configuration.path("unixsocket");
        unixSocketMode = configuration.number("unixsocketperm");
        unixSocketGroup = configuration.text("unixsocketgroup");
        unixSocketGroup.onChange(this::applyUnixGroup);
        keepAliveSeconds.onChange(this::applyKeepAlive);
        LongSetting port = configuration.number("port");
        open(port, List.of(new TcpPort(port::intValue, false, -1, false, new ArrayList<>())));
        LongSetting tlsPort = configuration.number("tls-port");
        open(tlsPort, List.of(new TcpPort(tlsPort::intValue, true, -1, false, new ArrayList<>())));
        openStandalone(configuration.text("standalone-port"), false, false);
        openStandalone(configuration.text("standalone-tls-port"), true, false);
        openStandalone(configuration.text("standalone-replica-port"), false, true);
        openStandalone(configuration.text("standalone-replica-tls-port"), true, true);
        bind.onChange(() -> listenAnew(ports, "Failed to bind to specified addresses."));
    }

    private void openStandalone(TextSetting numbers, boolean secured, boolean replica) {
        open(numbers, IntStream.range(0, standalone.size())
                .mapToObj(server -> new TcpPort(() -> StandalonePorts.of(numbers, server), secured, server, replica, new ArrayList<>()))
                .toList());
    }

    /** Adds the ports that a setting names. */
    private void open(Setting numbers, List<TcpPort> named) {
        ports.addAll(named);
        numbers.onChange(() -> {
            if (named.getFirst().secured()) {
                tls.require();
            }
            listenAnew(named, "Unable to listen on this port. Check server logs.");
        });
    }

    /**
     * A port for clients, with one socket for each address.
     *
     * @param server the standalone server inside the cluster that its clients use; -1 for the node or its cluster
     * @param replica whether its clients read this node's copy of that server
     */
    private record TcpPort(IntSupplier number, boolean secured, int server, boolean replica, List<Channel> bound) {

        boolean standalone() {
            return server >= 0;
        }

        String purpose() {
            return secured ? "TLS" : "TCP";
        }

        void close() {
            bound.forEach(channel -> channel.close().awaitUninterruptibly());
            bound.clear();
        }
    }

    private synchronized void applyKeepAlive() {
        if (!closed) {
            ports.forEach(port -> keepAlive.apply(port.bound()));
        }
    }

    /** Begins to accept clients. */
    public void start() throws StartFailure {
        if (shared.value() && !forwarding.value()) {
            throw new StartFailure("standalone-port-shared needs standalone-forwarding yes, because a client cannot choose its node.");
        }
        synchronized (this) {
            for (TcpPort port : ports) {
                listen(port);
            }
        }
        // This must not hold the monitor. See close().
        if (unixPath != null) {
            listenUnix(unixPath);
        }
    }

    /**
     * Applies CONFIG SET port and bind. It closes the old sockets first, because a wildcard address excludes all other
     * addresses. If a new address is not available, CONFIG SET restores the old values and calls this method again.
     */
    private synchronized void listenAnew(List<TcpPort> ports, String refusal) throws BadValueException {
        if (closed) {
            throw new BadValueException(refusal);
        }
        ports.forEach(TcpPort::close);
        try {
            for (TcpPort port : ports) {
                listen(port);
            }
        } catch (StartFailure failure) {
            failure.lines().forEach(log::warning);
            throw new BadValueException(refusal);
        }
    }

    /** Listens on every address of {@code bind}. After a failure it listens on none. */
    private void listen(TcpPort port) throws StartFailure {
        int number = port.number().getAsInt();
        if (number != 0 && port.standalone() && !clustered.value()) {
            throw new StartFailure((port.replica() ? "standalone-replica-port" : "standalone-port")
                    + " is for nodes of a cluster. Without cluster-enabled, applications use port.");
        }
        List<BindAddress> addresses = number == 0 ? List.of() : BindAddresses.of(bind.value());
        try {
            for (BindAddress address : addresses) {
                listen(address, number, port).ifPresent(port.bound()::add);
            }
            if (port.bound().isEmpty() && !addresses.isEmpty()) {
                throw new StartFailure("Failed listening on port " + number + " (" + port.purpose() + "), aborting.");
            }
            keepAlive.apply(port.bound());
            port.bound().forEach(mark::apply);
        } catch (StartFailure failure) {
            port.close();
            throw failure;
        }
    }

    private Optional<Channel> listen(BindAddress address, int number, TcpPort port) throws StartFailure {
        InetSocketAddress wanted = new InetSocketAddress(address.socketHost(), number);
        try {
            // TCP_NODELAY is Netty's default; to set it here would cost each connection one more system call
            return Optional.of(acceptors.listen(
                    bootstrap(port.secured(), port.server(), port.replica()).option(ChannelOption.SO_REUSEADDR, true),
                    loops.transport().serverChannel(), wanted, port.standalone() && !port.replica() && shared.value()));
        } catch (IOException refused) {
            RefusedAddress.skip(address, number, port.purpose(), refused, log);
            return Optional.empty();
        }
    }

    private void listenUnix(Path path) throws StartFailure {
        Class<? extends ServerChannel> type = loops.transport().unixServerChannel();
        if (type == null) {
            throw new StartFailure("unixsocket needs the epoll or kqueue transport");
        }
        try {
            Files.deleteIfExists(path);
            unixSockets.add(listenUnix(type, new DomainSocketAddress(path.toString())));
            applyUnixGroup();
            int mode = unixSocketMode.intValue();
            if (mode != 0) {
                Files.setPosixFilePermissions(path, permissions(mode));
            }
        } catch (IOException e) {
            throw new StartFailure("Failed opening Unix socket: " + path + ": " + DiskReason.of(e));
        } catch (BadValueException e) {
            throw new StartFailure("Failed opening Unix socket: " + path + ": " + e.getMessage());
        }
    }

    private void applyUnixGroup() throws BadValueException {
        if (unixPath == null || unixSocketGroup.isEmpty()) {
            return;
        }
        String group = unixSocketGroup.value();
        try {
            Files.setAttribute(unixPath, "posix:group",
                    unixPath.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByGroupName(group), LinkOption.NOFOLLOW_LINKS);
        } catch (UserPrincipalNotFoundException _) {
            throw new BadValueException("there is no group " + group);
        } catch (IOException e) {
            throw new BadValueException("the socket cannot be given to the group " + group + ": " + DiskReason.of(e));
        }
    }

    private Channel listenUnix(Class<? extends ServerChannel> type, DomainSocketAddress address) throws StartFailure {
        try {
            return acceptors.listen(bootstrap(false, -1, false), type, address, false);
        } catch (IOException e) {
            throw new StartFailure("Failed opening Unix socket: bind: " + address.path() + ": " + StartFailure.reason(e));
        }
    }

    private static Set<PosixFilePermission> permissions(int mode) {
        StringBuilder text = new StringBuilder();
        for (int bit = 8; bit >= 0; bit--) {
            text.append((mode & 1 << bit) != 0 ? "xwr".charAt(bit % 3) : '-');
        }
        return PosixFilePermissions.fromString(text.toString());
    }

    private ServerBootstrap bootstrap(boolean secured, int server, boolean replica) {
        return acceptors.bootstrap(server >= 0 ? loops.standalone(server) : loops.group())
                .handler(new Acceptance(registry, young, id, log, server < 0 && !secured && loops.transport() == Transport.EPOLL))
                .childOption(ChannelOption.ALLOCATOR, loops.allocator())
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel client) {
                        accept(client, secured, server, replica);
                    }
                });
    }

    private void accept(Channel client, boolean secured, int server, boolean replicaPort) {
        boolean replica = server >= 0 && (replicaPort || !forwarding.value()) && standalone.get(server).isReplicatedHere();
        if (replicaPort && !replica) {
            // After an error, clients would not try their next replica.
            client.close();
            return;
        }
        keepAlive.accepted(client);
        boolean full = registry.full(passingOn() + reserved.admit(client));
        if (full && secured) {
            // The client could read the reason only after a handshake, so it gets none.
            client.close();
            return;
        }
        if (secured) {
            tls.acceptClient(client, name -> login(client, server, name));
        }
        if (full) {
            client.pipeline().addLast(new RefusedConnection(FULL, 0));
        } else if (protectedMode.refuses(client)) {
            client.pipeline().addLast(protectedMode.refusal());
        } else if (server >= 0 && !replica) {
            standalone.get(server).admit(client, secured);
        } else {
            boolean unix = client.remoteAddress() instanceof DomainSocketAddress;
            ClientProfile profile = unix ? ClientProfile.ofUnixSocket(unixSocket.value(), client, clock.unixMs())
                    : ClientProfile.of(client, clock.unixMs());
            profile.secured(secured);
            // A client may close its side after the last request, and then read the replies. TLS has no such state.
            client.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, !secured);
            ClientSession session = loops.session(client, client.attr(id).get(), registry, profile);
            if (replica) {
                session.useStandaloneReplica(server);
            }
            client.pipeline().addLast(session);
        }
    }

    /**
     * What the clients that other nodes serve count for {@code maxclients}. Each counts once, as it did before this node gave up its
     * server. Their second sockets count only as far as the process has no open files beyond {@code maxclients}.
     */
    private int passingOn() {
        int clients = 0;
        for (StandaloneClients ofServer : standalone) {
            clients += ofServer.joins();
        }
        long spareFiles = Math.max(0, filesForClients - clientsMax.value());
        return clients + (int) Math.max(0, clients - spareFiles);
    }

    private void login(Channel client, int server, String name) {
        ClientSession session = client.pipeline().get(ClientSession.class);
        if (session != null) {
            CertificateLogin.login(session, name);
        } else if (server >= 0) {
            standalone.get(server).user(client, name);
        }
    }

    /** Stops accepting the clients of the standalone servers, so that they connect to another node. Not for an event loop. */
    public void closeStandalonePorts() {
        List<Channel> open;
        synchronized (this) {
            open = ports.stream().filter(TcpPort::standalone).flatMap(port -> port.bound().stream()).toList();
        }
        // This must not hold the monitor. See close().
        open.forEach(channel -> channel.close().awaitUninterruptibly());
    }

    /** Stops accepting clients. Connected clients stay. */
    @Override
    public void close() {
        List<Channel> open = new ArrayList<>(unixSockets);
        synchronized (this) {
            closed = true;
            ports.forEach(port -> open.addAll(port.bound()));
        }
        // This must not hold the monitor. The event loop that closes the sockets may be waiting for the monitor in CONFIG SET.
        open.forEach(channel -> channel.close().awaitUninterruptibly());
        acceptors.close();
        if (unixPath != null) {
            try {
                Files.deleteIfExists(unixPath);
            } catch (IOException e) {
                log.warning("Could not remove the unix socket file: " + e.getMessage());
            }
        }
    }
}
