package io.granary.node.standalone;

import io.granary.gossip.NodeId;
import io.granary.node.client.ClientProfile;
import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientSession;
import io.granary.node.client.LoopBuffers;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.fault.Faults;
import io.granary.node.network.EventLoops;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Makes connections the sessions of a standalone server inside the cluster. All of them belong to one event loop, so that their
 * commands run in one order, as in redis-server: programs send SUBSCRIBE on one connection and PUBLISH on another without waiting
 * for the first reply.
 */
public final class StandaloneSessions {

    /** With more bytes of scripts, no client can continue at another node, because it would miss some of them there. */
    private static final int SCRIPT_BYTES_MAX = 16 * 1024 * 1024;

    private static final int ID_BITS_IN_A_MS = 10;

    private final int server;
    private final Supplier<EventLoops> allLoops;
    private final ClientRegistry registry;
    private final Faults faults;
    private final ScriptSource scripts;
    private final Consumer<Channel> barrier;
    private final DepartureOrder order;
    private final Arrivals arrivals = new Arrivals();
    private final ForwardedReceipts receipts = new ForwardedReceipts();
    /** The number of clients that are on their way to another node. */
    private final AtomicInteger departing = new AtomicInteger();
    private long latestId;

    /**
     * @param server the number of the server
     * @param loops asked for when a client comes
     * @param barrier takes the connection of another node's {@link BarrierEcho}, on the event loop of the server
     */
    public StandaloneSessions(
            int server, Supplier<EventLoops> loops, ClientRegistry registry, ScriptSource scripts, Consumer<Channel> barrier,
            Faults faults) {
        this.server = server;
        allLoops = loops;
        this.registry = registry;
        this.scripts = scripts;
        this.barrier = barrier;
        this.faults = faults;
        order = new DepartureOrder(server, registry, arrivals::anyIncomplete);
    }

    /** The scripts that clients may call by their SHA1. */
    @FunctionalInterface
    public interface ScriptSource {

        /** Writes the requests that load them. Returns false if they have more than {@code bytesMax} bytes. */
        boolean write(ByteBuf requests, int bytesMax);
    }

    /**
     * Makes the connection of another node the session of the client for which this node speaks, and answers OK. Called on the
     * connection's event loop, while the session there runs its last command.
     *
     * @param mark ends the replies to the client if it continues at another node; null if it cannot
     * @param state the state of a session that another node has begun, or null
     * @param begun gets the new session before it runs its first command
     */
    void take(
            ClientSession ofNode, ClientProfile client, @Nullable String mark, @Nullable String state, Consumer<ClientSession> begun) {
        detach(ofNode, channel -> {
            begun.accept(begin(channel, client, mark, state));
            answer(channel);
        });
    }

    /** Lets the connection of another node wait for a client, and answers OK. Called as {@link #take}. */
    void prepare(ClientSession ofNode, Newcomers newcomers) {
        detach(ofNode, channel -> {
            channel.config().setRecvByteBufAllocator(LoopBuffers.separate());
            channel.pipeline().addLast(new Reception(line -> {
                if (line.equals(BarrierEcho.INTRODUCTION)) {
                    barrier.accept(channel);
                } else if (line.startsWith(ReceiptReports.INTRODUCTION)) {
                    receipts.add(line.substring(ReceiptReports.INTRODUCTION.length()), channel);
                } else {
                    return newcomers.receive(channel, line);
                }
                return "";
            }));
            answer(channel);
        });
    }

    /** Makes a connection that was prepared the session of a client. */
    @FunctionalInterface
    interface Newcomers {

        /**
         * Returns the error for the other node; empty if the client has a session now.
         *
         * @param client see {@link Reception}
         */
        String receive(Channel channel, String client);
    }

    /** Ends the session of another node, and hands its connection over on the event loop of the server. */
    private void detach(ClientSession ofNode, Consumer<Channel> next) {
        Channel channel = ofNode.channel();
        EventLoop loop = allLoops.get().standalone(server);
        ofNode.suspension().suspend();
        channel.eventLoop().execute(() -> {
            if (!channel.isActive()) {
                return;
            }
            ofNode.detach();
            if (channel.eventLoop() == loop) {
                next.accept(channel);
            } else {
                channel.deregister().addListener(_ -> loop.register(channel).addListener(done -> {
                    if (done.isSuccess()) {
                        next.accept(channel);
                    } else {
                        faults.report("a client that changes its event loop", done.cause());
                        channel.close();
                    }
                }));
            }
        });
    }

    private static void answer(Channel channel) {
        // the former session has stopped reading, because it was suspended
        channel.config().setAutoRead(true);
        channel.writeAndFlush(ByteBufUtil.writeAscii(channel.alloc(), "+OK\r\n"));
    }

    /** Makes a connection of another node, on the event loop of the server, the session of a client. See {@link #take}. */
    ClientSession begin(Channel channel, ClientProfile client, @Nullable String mark, @Nullable String state) {
        // also with TLS: a node that shuts down closes its side, and waits for the last replies
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        ClientSession session =
                serve(channel, client, state, (_, next, requests, arrived) -> giveBack(channel, mark, next, requests, arrived));
        NodeId node = mark == null ? null : EndMark.nodeOf(mark);
        if (mark != null && node != null && EndMark.isReported(mark)) {
            session.reportedReceipts(receipts.of(session, node.hex(), mark));
        }
        return session;
    }

    /** Gives a client back to the node that it has come to. */
    private void giveBack(Channel channel, @Nullable String mark, String state, ByteBuf requests, Consumer<Boolean> arrived) {
        if (mark == null) {
            requests.release();
            channel.close();
            arrived.accept(false);
            return;
        }
        Departure departure = new Departure(new EndMark(mark), state, requests, requests.readableBytes() + registry.inputBytesMax(true));
        channel.pipeline().addLast(departure);
        departing.incrementAndGet();
        channel.closeFuture().addListener(_ -> {
            departing.decrementAndGet();
            arrived.accept(departure.sent());
        });
        channel.config().setAutoRead(true);
        departure.begin(channel);
    }

    /**
     * The most bytes of requests that another node may give back with a client: its scripts, subscriptions and queued commands, what waited
     * there for its turn, and what arrived there meanwhile.
     */
    long returnedBytesMax() {
        return 2 * (SCRIPT_BYTES_MAX + Math.min(Integer.MAX_VALUE, registry.inputBytesMax(true)));
    }

    /** Whether this node still has clients of the server that came to other nodes, or is giving them back. From any thread. */
    public boolean hasClients() {
        return departing.get() > 0 || registry.any(each -> each.standaloneServer() == server && !each.atStandaloneReplica());
    }

    /** Lets a client continue at another node. */
    @FunctionalInterface
    interface Elsewhere {

        /**
         * @param state see {@link SessionState}
         * @param requests that have not run
         * @param arrived runs when another node serves the client, or the client is gone; gets false if it is known to be gone
         */
        void goOn(Channel channel, String state, ByteBuf requests, Consumer<Boolean> arrived);
    }

    private void move(ClientSession session, Elsewhere elsewhere) {
        Channel channel = session.channel();
        Resumption unfinished = channel.pipeline().get(Resumption.class);
        if (unfinished != null) {
            unfinished.leave();
            return;
        }
        if (!SessionState.canMove(session)) {
            session.close();
            return;
        }
        // A client that waits for scripts is asked to leave again when they have come.
        if (arrivals.lacksScripts(session) || !order.mayGo(session)) {
            return;
        }
        session.relocation().sendMessages();
        ByteBuf requests = channel.alloc().directBuffer();
        String digest = order.sentScripts();
        if (digest == null && scripts.write(requests, SCRIPT_BYTES_MAX)) {
            digest = arrivals.digestOwn(requests);
        }
        List<String> brought = requests.isReadable() ? arrivals.digests() : List.of();
        String state = digest == null ? "" : SessionState.of(session, servicesOf(channel), requests, digest, brought).text();
        if (digest == null || state.isEmpty()) {
            requests.release();
            session.close();
            return;
        }
        Consumer<Boolean> arrived = order.going(session, digest);
        session.detach();
        channel.config().setRecvByteBufAllocator(LoopBuffers.separate());
        elsewhere.goOn(channel, state, requests, arrived);
    }

    /**
     * The number of a client, which it keeps at all owners of the server. So it must differ from those that other nodes have given: it
     * begins with the time. It has at most 53 bits, because JavaScript has no longer integers.
     */
    private long idOf(@Nullable SessionState begun) {
        if (begun != null && begun.id() > 0 && registry.find(begun.id()) == null) {
            return begun.id();
        }
        do {
            // the lowest bits are the number of the server, so that no two servers of a node give the same number
            latestId = Math.max(latestId + StandaloneDatabases.SERVERS, (registry.nowMs() << ID_BITS_IN_A_MS) + server);
        } while (registry.find(latestId) != null);
        return latestId;
    }

    private DispatchServices servicesOf(Channel channel) {
        return allLoops.get().dispatcher(channel.eventLoop()).services();
    }

    /**
     * Makes an active connection of the standalone event loop a session of the server.
     *
     * @param state the state of a session that another node has begun, or null
     * @param elsewhere gets the client when another node serves the server
     */
    ClientSession serve(Channel channel, ClientProfile client, @Nullable String state, Elsewhere elsewhere) {
        EventLoops loops = allLoops.get();
        SessionState begun = state == null ? null : SessionState.parse(state);
        ClientSession session = loops.session(channel, idOf(begun), registry, client);
        session.useStandaloneServer(server);
        order.begin();
        session.relocation().mover(each -> move(each, elsewhere));
        if (begun != null && begun.answeredBytes() > 0) {
            channel.pipeline().addLast(
                    new Resumption(session, begun, loops.dispatcher(channel.eventLoop()), () -> complete(session, begun)));
        }
        channel.pipeline().addLast(session);
        if (begun != null && begun.subscribed()) {
            arrivals.subscriberBegun(session);
        }
        session.channelActive(channel.pipeline().context(session));
        if (begun != null && !begun.applyTo(session, servicesOf(channel))) {
            session.close();
        } else if (begun != null && begun.answeredBytes() == 0) {
            complete(session, begun);
        }
        return session;
    }

    /** The requests that were answered before have run again. */
    private void complete(ClientSession session, SessionState begun) {
        begun.complete(session);
        if (!begun.broughtScripts().isEmpty()) {
            order.begin();
        }
        arrivals.complete(session, begun);
    }
}
