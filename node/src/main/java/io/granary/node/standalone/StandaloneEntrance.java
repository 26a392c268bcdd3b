package io.granary.node.standalone;

import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.client.CertificateLogin;
import io.granary.node.client.ClientProfile;
import io.granary.node.client.ClientSession;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.StandalonePorts;
import io.granary.node.config.TextSetting;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.network.EventLoops;
import io.granary.node.network.NodeConnector;
import io.granary.node.network.StandaloneClients;
import io.granary.node.system.Clock;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.CommandTable;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.WriteBufferWaterMark;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The clients that have come to this node for a standalone server inside the cluster. If this node serves the server, they get a session.
 * Otherwise each of them has a {@link Join} to the owner of the server's slot. With {@code standalone-forwarding no}, a join only waits
 * while there is no owner, and disconnects its client if another node becomes the owner.
 */
public final class StandaloneEntrance implements StandaloneClients {

    /** The version of {@code CLUSTER STANDALONE} for the first server. */
    static final int FOR_FIRST_SERVER = 1;

    /** The version with the number of the server behind it. */
    static final int FOR_ANY_SERVER = 2;

    /** The version for a connection whose client comes later. See {@link Reception}. */
    static final int FOR_LATER_CLIENT = 3;

    private static final int CONNECT_MS = 1000;
    private static final int LOOK_FOR_SILENCE_MS = 1000;

    /** A client is not read while this many bytes wait for the owner, and the other way round. */
    private static final int WAITING_BYTES_MAX = 64 * 1024;

    private final int server;
    private final StandaloneServers servers;
    private final StandaloneSessions sessions;
    private final EventLoops loops;
    private final NodeConnector nodes;
    private final Clock clock;
    private final Supplier<String> words;
    private final FirstRequests requests;
    private final LongSetting patienceMs;
    private final DialTurns turns = new DialTurns();
    private final ReceiptReports reports = new ReceiptReports();
    private final PreparedConnections prepared = new PreparedConnections(this);
    private final TextSetting port;
    private final TextSetting securedPort;
    private final Set<Join> joins = ConcurrentHashMap.newKeySet();
    /** All open connections to present and former owners. Only the clients' event loop uses the map. */
    private final Map<Channel, NodeId> dialled = new LinkedHashMap<>();
    private final LongAdder bytes = new LongAdder();
    private final boolean forwards;
    private volatile boolean draining;

    /**
     * @param server the number of the server
     * @param sessions those of the server
     * @param table the commands that clients may call
     * @param words random words of letters and digits that a client cannot guess
     */
    public StandaloneEntrance(
            int server, StandaloneServers servers, StandaloneSessions sessions, EventLoops loops, NodeConnector nodes,
            CommandTable<NodeCall> table, Clock clock, Supplier<String> words, Configuration configuration) {
        this.server = server;
        this.servers = servers;
        this.sessions = sessions;
        this.loops = loops;
        this.nodes = nodes;
        this.clock = clock;
        this.words = words;
        requests = new FirstRequests(table);
        patienceMs = configuration.number("cluster-node-timeout");
        forwards = configuration.flag("standalone-forwarding").value();
        port = configuration.text("standalone-port");
        securedPort = configuration.text("standalone-tls-port");
        port.onChange(this::prepare);
        securedPort.onChange(this::prepare);
        loops.every(LOOK_FOR_SILENCE_MS, () -> {
            leaveSilentOwner();
            if (prepared.incomplete()) {
                prepare();
            }
        });
    }

    /** Knows which requests may run twice. */
    FirstRequests requests() {
        return requests;
    }

    /** The most bytes of requests that another node may give back with a client. */
    long returnedBytesMax() {
        return sessions.returnedBytesMax();
    }

    /** Whether this node serves the server now. */
    boolean isServedHere() {
        return servers.isHere(server);
    }

    @Override
    public boolean isReplicatedHere() {
        return servers.isReplicatedHere(server);
    }

    /** The other node that serves the server; null if there is none at present. */
    @Nullable NodeView owner() {
        return servers.owner(server);
    }

    /** As {@link #owner}, by its ID. */
    @Nullable NodeId ownerId() {
        NodeView owner = owner();
        return owner == null ? null : owner.id();
    }

    /** Whether the cluster regards a node as failed, or does not know it. */
    boolean hasFailed(NodeId node) {
        return servers.hasFailed(node);
    }

    /** Lets a client wait until this node serves it, or can join it to the owner. */
    @Override
    public void admit(Channel client, boolean secured) {
        client.pipeline().addLast(join(client, secured));
    }

    @Override
    public void user(Channel client, String name) {
        Join join = client.pipeline().get(Join.class);
        if (join != null) {
            join.user(name);
        }
    }

    private Join join(Channel client, boolean secured) {
        client.config().setOption(ChannelOption.WRITE_BUFFER_WATER_MARK, waitingBytes());
        // A client may close its side after the last request, and then read the replies. TLS has no such state.
        client.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, !secured);
        return new Join(this, client, secured);
    }

    /**
     * Makes a client a session of this node, which has become the owner. On the client's event loop.
     *
     * @param user the user that the client's certificate names, or null
     * @param state the state of a session that another node has begun, or null
     */
    void serve(Channel client, boolean secured, @Nullable String user, @Nullable String state) {
        ClientProfile profile = ClientProfile.of(client, clock.unixMs());
        profile.secured(secured);
        ClientSession session = sessions.serve(
                client, profile, state, (channel, next, requests, arrived) -> passOn(channel, secured, next, requests, arrived));
        if (user != null && state == null) {
            CertificateLogin.login(session, user);
        }
        if (!isServedHere()) {
            // the slot has left meanwhile, before this session existed, so the session does not know it yet
            session.relocation().begin();
        }
    }

    /** Lets a client continue at another node, whose session here has ended. See {@link StandaloneSessions.Elsewhere}. */
    private void passOn(Channel client, boolean secured, String state, ByteBuf requests, Consumer<Boolean> arrived) {
        Join join = join(client, secured);
        client.pipeline().addLast(join);
        join.goOn(state, requests, () -> arrived.accept(client.isActive()));
    }

    EndMark newMark() {
        return EndMark.with(words.get(), servers.myId());
    }

    private static WriteBufferWaterMark waitingBytes() {
        return new WriteBufferWaterMark(WAITING_BYTES_MAX / 2, WAITING_BYTES_MAX);
    }

    /** Starts to connect to the owner and to log in, on the event loop of the clients. */
    ChannelFuture connect(NodeView owner, ChannelHandler handler) {
        ChannelFuture connecting = nodes.connect(owner, loop(), CONNECT_MS, handler);
        Channel channel = connecting.channel();
        channel.config().setWriteBufferWaterMark(waitingBytes());
        dialled.put(channel, owner.id());
        channel.closeFuture().addListener(_ -> dialled.remove(channel));
        return connecting;
    }

    /**
     * Closes all connections to a node that has a new process. After a loss of power, no end of these connections arrives. A client would
     * wait for its reply for ever, or send its first write into a dead prepared connection. From any thread.
     */
    public void restarted(NodeId node) {
        loop().execute(() -> dialled.keySet().stream().filter(each -> node.equals(dialled.get(each))).toList().forEach(Channel::close));
    }

    EventLoop acceptor() {
        return loops.acceptor();
    }

    /** The event loop of the clients. */
    private EventLoop loop() {
        return loops.standalone(server);
    }

    /** The connections for the next clients. On the clients' event loop. */
    PreparedConnections prepared() {
        return prepared;
    }

    /** Prepares connections if this node has a port for the server. */
    private void prepare() {
        if (forwards && (StandalonePorts.of(port, server) != 0 || StandalonePorts.of(securedPort, server) != 0)) {
            loop().execute(() -> prepared.look(owner()));
        }
    }

    /** What the forwarded clients have received. On the clients' event loop. */
    ReceiptReports reports() {
        return reports;
    }

    NodeId myId() {
        return servers.myId();
    }

    /** Who may connect to the owner now. On the clients' event loop. */
    DialTurns turns() {
        return turns;
    }

    /**
     * The request that joins a client to the owner.
     *
     * @param address the client's address, {@code ip:port}
     * @param secured whether the client's connection to this node is encrypted
     * @param end ends the replies to the client
     * @param name the user that the client's certificate names, or null
     * @param state the state of a session that another node has begun, or null
     */
    byte[] greeting(String address, boolean secured, EndMark end, @Nullable String name, @Nullable String state) {
        List<String> words = new ArrayList<>(List.of("CLUSTER", "STANDALONE"));
        words.addAll(server == 0 ? List.of(Integer.toString(FOR_FIRST_SERVER))
                : List.of(Integer.toString(FOR_ANY_SERVER), Integer.toString(server)));
        words.addAll(List.of(address, secured ? "yes" : "no", new String(end.bytes(), StandardCharsets.US_ASCII)));
        if (state != null) {
            words.addAll(List.of("STATE", state));
        } else if (name != null) {
            words.addAll(List.of("USER", name));
        }
        return RequestEncoder.encode(words.toArray(String[]::new));
    }

    /** The request that prepares a connection to the owner for a later client. */
    byte[] preparation() {
        return RequestEncoder.encode("CLUSTER", "STANDALONE", Integer.toString(FOR_LATER_CLIENT), Integer.toString(server), "-", "-");
    }

    /** The line that describes a client at a prepared connection. The parameters are those of {@link #greeting}. */
    static byte[] introduction(String address, boolean secured, EndMark end, @Nullable String name, @Nullable String state) {
        String line = address + (secured ? " yes " : " no ") + new String(end.bytes(), StandardCharsets.US_ASCII)
                + (state != null ? " STATE " + state : name != null ? " USER " + name : "") + "\n";
        return line.getBytes(StandardCharsets.ISO_8859_1);
    }

    /** How long a client may wait for an owner, in milliseconds. */
    long patienceMs() {
        return patienceMs.value();
    }

    long nanos() {
        return clock.nanos();
    }

    void begun(Join join) {
        joins.add(join);
    }

    void ended(Join join) {
        joins.remove(join);
    }

    void passed(int length) {
        bytes.add(length);
    }

    /** The owner of the slot may have changed. Ends the joins to the old one, and connects the clients that wait. From any thread. */
    public void look() {
        NodeId id = ownerId();
        joins.forEach(join -> join.ownerIs(id));
        prepare();
    }

    /** Ends the connections of all forwarded clients after their pending replies, and accepts no new ones. From any thread. */
    public void drain() {
        draining = true;
        loop().execute(() -> joins.forEach(Join::dismiss));
    }

    /** Whether a client may continue at the owner, instead of being disconnected. */
    boolean forwards() {
        return forwards;
    }

    boolean isDraining() {
        return draining;
    }

    /** The connections of the forwarded clients. From any thread. */
    public List<Channel> clients() {
        return joins.stream().map(Join::client).toList();
    }

    /**
     * Ends the joins to an owner that this node alone cannot reach. The connections give no sign of it, and the cluster chooses no other
     * owner. The clients can come to another node.
     */
    private void leaveSilentOwner() {
        NodeView owner = joins.isEmpty() ? null : owner();
        if (owner != null && owner.is(NodeFlag.PFAIL)) {
            joins.forEach(join -> join.isSilent(owner.id()));
        }
    }

    @Override
    public int joins() {
        return joins.size();
    }

    /** The number of bytes that this node has passed on in both directions. */
    long bytes() {
        return bytes.sum();
    }
}
