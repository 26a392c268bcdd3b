package io.granary.node.standalone;

import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.client.ClientProfile;
import io.granary.node.client.LingeringClose;
import io.granary.node.client.LoopBuffers;
import io.granary.node.client.SocketReceipts;
import io.granary.node.network.NodeConnection;
import io.granary.node.system.ClosingHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client of the standalone server that has come to this node, although another node serves it. The connection is joined to one of
 * its own to the owner, and the bytes pass in both directions without being decoded.
 *
 * <pre>
 * waiting     there is no owner, or this node connects to it; the client's first bytes wait here. Only a prepared connection carries
 *             them at once, and they stay here until the owner has said that it serves the client
 * joined      bytes pass; each side is read only while the other one takes them
 * given back  the node is the owner no more: it returns what has not run, with the state of the session; then waiting again
 * dismissed   the owner answers the requests that it has got, and then the connection ends; further requests are dropped
 * refused     the owner cannot serve the client; the first request gets the reason as its reply
 * </pre>
 *
 * Both connections belong to one event loop, so this class needs no lock.
 */
final class Join extends ClosingHandler {

    /** How often a client that waits looks for an owner, in milliseconds. A change of the owner is reported at once. */
    private static final int LOOK_MS = 50;

    private final StandaloneEntrance entrance;
    private final Channel client;
    private final boolean secured;
    private long begunNanos;
    private @Nullable String user;
    /** The state of the session that another node has begun; null if there is none. */
    private @Nullable String state;
    private @Nullable Upstream upstream;
    /** The connection to the former owner. It stays until the client has arrived at the next one, because others may wait for that. */
    private @Nullable Upstream former;
    private Runnable onArrival = () -> { };
    private @Nullable ScheduledFuture<?> nextLook;
    private @Nullable ByteBuf first;
    /** How many of these bytes the owner has already, although it has not yet said that it serves the client. */
    private int early;
    private @Nullable String refusal;
    private boolean active;
    /** Whether the client has closed its side of the connection. It may still read replies. */
    private boolean finished;
    private boolean dismissed;
    /** What the client has received from the latest owner that has served it; null before the first one. */
    private @Nullable SocketReceipts receipts;
    private long repliedBytes;
    /** When the client has last sent a request, or was made to acknowledge a reply. */
    private long heardNanos;

    /** Creates the handler of the client's connection. */
    Join(StandaloneEntrance entrance, Channel client, boolean secured) {
        this.entrance = entrance;
        this.client = client;
        this.secured = secured;
        begunNanos = entrance.nanos();
        heardNanos = begunNanos;
    }

    /** The user that the client's certificate names. */
    void user(String name) {
        user = name;
    }

    /** Begins for a client whose session this node has ended, because another node serves it now. */
    void goOn(String sessionState, ByteBuf requests, Runnable arrived) {
        state = sessionState;
        onArrival = arrived;
        keep(requests);
        active = true;
        entrance.begun(this);
        connect();
    }

    /** Keeps requests that have to run before all others that wait here. */
    private void keep(ByteBuf requests) {
        if (!requests.isReadable()) {
            requests.release();
        } else if (first == null) {
            first = requests;
        } else {
            first = client.alloc().compositeBuffer(2).addComponents(true, requests, first);
        }
        // only a further read shows that the client has given up
        read(true);
    }

    // ---- the client ----

    @Override
    public void channelActive(ChannelHandlerContext context) {
        active = true;
        entrance.begun(this);
        connect();
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf bytes = (ByteBuf) message;
        if (dismissed) {
            bytes.release();
        } else if (refusal != null) {
            bytes.release();
            refuse(refusal);
        } else if (upstream != null && upstream.joined()) {
            entrance.passed(bytes.readableBytes());
            upstream.channel().write(bytes, upstream.channel().voidPromise());
        } else if (first == null) {
            first = bytes;
            if (upstream != null && upstream.takesEarly()) {
                sendEarly(upstream);
            }
        } else {
            first = client.alloc().compositeBuffer(2).addComponents(true, first, bytes);
            client.config().setAutoRead(false);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        heardNanos = entrance.nanos();
        // Netty closes an encrypted connection at its FIN, without an event
        if (receipts != null && client.unsafe().recvBufAllocHandle().lastBytesRead() < 0) {
            receipts.inputEnded();
        }
        if (upstream != null && upstream.joined()) {
            upstream.channel().flush();
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (upstream != null && upstream.joined()) {
            upstream.channel().config().setAutoRead(client.isWritable());
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == ChannelInputShutdownEvent.INSTANCE) {
            finished = true;
            if (receipts != null) {
                receipts.inputEnded();
            }
            if (refusal != null) {
                closeSoon(client);
            } else if (upstream != null && upstream.joined() && !dismissed) {
                upstream.finish();
            }
        }
        if (event == SslCloseCompletionEvent.SUCCESS && receipts != null) {
            receipts.inputEnded();
        }
        context.fireUserEventTriggered(event);
    }

    @Override
    protected void failed() {
        if (receipts != null) {
            receipts.failed();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        leave();
        if (upstream != null) {
            upstream.end();
        }
    }

    /** Ends the connection after the replies to all requests that have run. */
    void dismiss() {
        if (dismissed || !active) {
            return;
        }
        dismissed = true;
        if (upstream == null) {
            closeLingering();
        } else if (upstream.joined() && !finished) {
            upstream.finish();
        }
    }

    /** A reset would discard the replies of requests that have run. */
    private void closeLingering() {
        upstream = null;
        if (finished) {
            closeSoon(client);
        } else {
            leave();
            client.pipeline().replace(this, null, new LingeringClose(""));
        }
    }

    /** Whether the client has given up a pop that waits here. The owner would run it before it sees the end of the connection. */
    private boolean hasAbandonedPop() {
        return finished && early == 0 && first != null && entrance.requests().needReceiver(first);
    }

    /** The client's connection. */
    Channel client() {
        return client;
    }

    /** The client is served again, or gone. */
    private void arrived() {
        if (former != null) {
            former.end();
            former = null;
        }
        onArrival.run();
        onArrival = () -> { };
    }

    private void leave() {
        active = false;
        arrived();
        entrance.ended(this);
        entrance.turns().forget(this);
        if (nextLook != null) {
            nextLook.cancel(false);
        }
        if (first != null) {
            first.release();
            first = null;
        }
    }

    // ---- the owner ----

    /** Another node owns the slot now; null if there is none, or if it is this node. From any thread. */
    void ownerIs(@Nullable NodeId now) {
        client.eventLoop().execute(() -> {
            Upstream to = upstream;
            if (to == null) {
                connect();
            } else if (!to.node().equals(now)) {
                if (to.joined() || (early > 0 && !to.givesBack())) {
                    awaitReturn(to, entrance.nanos());
                } else if (!to.givesBack()) {
                    to.abandon();
                }
            }
        });
    }

    /** A node does not answer any more. From any thread. */
    void isSilent(NodeId node) {
        client.eventLoop().execute(() -> {
            if (upstream != null && upstream.node().equals(node)) {
                upstream.abandon();
            }
        });
    }

    /** The former owner will give the client back, unless it has failed. If its host has vanished, no end of connection comes. */
    private void awaitReturn(Upstream late, long sinceNanos) {
        if (upstream != late || late.node().equals(entrance.ownerId())) {
            return;
        }
        if (entrance.hasFailed(late.node())
                || entrance.nanos() - sinceNanos > TimeUnit.MILLISECONDS.toNanos(entrance.patienceMs())) {
            late.abandon();
        } else {
            client.eventLoop().schedule(() -> awaitReturn(late, sinceNanos), LOOK_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** The owner ends the replies. The client's further requests wait for the next owner. */
    void pause() {
        read(false);
    }

    /** The most bytes of requests that an owner may give back. */
    long returnedBytesMax() {
        return entrance.returnedBytesMax();
    }

    /** The former owner has returned what has not run. */
    void givenBack(Upstream by, String sessionState, ByteBuf requests) {
        if (upstream != by || !active) {
            requests.release();
            return;
        }
        upstream = null;
        former = by;
        state = sessionState;
        begunNanos = entrance.nanos();
        keep(requests);
        connect();
    }

    /** Connects the client to the owner, if there is one. */
    void connect() {
        if (upstream != null || refusal != null || !active) {
            return;
        }
        if (dismissed || entrance.isDraining() || hasAbandonedPop()) {
            closeLingering();
            return;
        }
        if (entrance.isServedHere()) {
            becomeSession();
            return;
        }
        NodeView node = entrance.owner();
        if (node == null) {
            lookAgain();
            return;
        }
        if (!entrance.forwards()) {
            closeLingering();
            return;
        }
        Channel prepared = entrance.prepared().take(node);
        if (prepared == null && !entrance.turns().begin(this)) {
            return;
        }
        EndMark end = entrance.newMark();
        String address = ClientProfile.of(client, 0).address();
        if (prepared != null) {
            Upstream next = new Upstream(this, node.id(), end, prepared);
            upstream = next;
            prepared.pipeline().addLast(next);
            prepared.write(Unpooled.wrappedBuffer(StandaloneEntrance.introduction(address, secured, end, user, state)));
            sendEarly(next);
            return;
        }
        Upstream next = new Upstream(this, node.id(), end, entrance.turns()::end);
        upstream = next;
        ChannelFuture connecting = entrance.connect(node, next);
        next.channel(connecting.channel());
        connecting.channel().closeFuture().addListener(_ -> next.dialled());
        connecting.addListener((ChannelFutureListener) done -> {
            if (done.isSuccess()) {
                byte[] greeting = entrance.greeting(address, secured, end, user, state);
                done.channel().writeAndFlush(done.channel().alloc().buffer(greeting.length).writeBytes(greeting));
            } else if (upstream == next && done.cause() instanceof NodeConnection.Refusal error && Upstream.isLasting(error.text())) {
                refused(next, error.text());
            } else {
                lost(next);
            }
        });
    }

    /** Sends the client's first bytes before the owner has said that it serves the client. */
    private void sendEarly(Upstream to) {
        if (first != null) {
            early = first.readableBytes();
            to.channel().write(first.retainedDuplicate(), to.channel().voidPromise());
        }
        to.channel().flush();
    }

    /**
     * This node has become the owner. The session gets the bytes that have waited. They start behind this handler, because the handlers
     * before it have decrypted them already.
     */
    private void becomeSession() {
        ByteBuf waiting = first;
        first = null;
        leave();
        entrance.serve(client, secured, user, state);
        read(true);
        if (waiting != null) {
            LoopBuffers.passOn(client.pipeline().context(this), waiting);
            waiting.release();
        }
        if (finished) {
            // the session sends the replies that are still late, and closes the connection
            client.pipeline().context(this).fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        }
        client.pipeline().remove(this);
    }

    private void lookAgain() {
        if (entrance.nanos() - begunNanos > TimeUnit.MILLISECONDS.toNanos(entrance.patienceMs())) {
            client.close();
        } else if (active) {
            if (nextLook != null) {
                nextLook.cancel(false);
            }
            nextLook = client.eventLoop().schedule(this::connect, LOOK_MS, TimeUnit.MILLISECONDS);
        }
    }

    /** The owner serves the client from here on. */
    void joined(Upstream by) {
        if (hasAbandonedPop()) {
            closeSoon(client);
            return;
        }
        Channel channel = by.channel();
        state = null;
        countReplies(by);
        arrived();
        if (first != null) {
            entrance.passed(first.readableBytes());
            channel.writeAndFlush(first.skipBytes(early), channel.voidPromise());
            first = null;
        }
        early = 0;
        // the client may not have read the replies of the former owner yet
        channel.config().setAutoRead(client.isWritable());
        read(channel.isWritable());
        if (finished || dismissed) {
            by.finish();
        }
    }

    /** Counts the replies of an owner from its first one, so that it can ask how many have arrived. */
    private void countReplies(Upstream from) {
        long before = repliedBytes;
        SocketReceipts counted = new SocketReceipts(client, () -> repliedBytes - before, this::waitingBytes);
        receipts = counted;
        if (finished) {
            counted.inputEnded();
        }
        entrance.reports().begin(from.mark(), counted);
        from.channel().closeFuture().addListener(_ -> entrance.reports().end(from.mark()));
    }

    private long waitingBytes() {
        ChannelOutboundBuffer waiting = client.unsafe().outboundBuffer();
        return waiting == null ? 0 : waiting.totalPendingWriteBytes();
    }

    /** Bytes for the client. */
    void reply(ByteBuf bytes) {
        repliedBytes += bytes.readableBytes();
        entrance.passed(bytes.readableBytes());
        long nowNanos = entrance.nanos();
        if (SocketReceipts.needsSplit(nowNanos - heardNanos) && bytes.isReadable()) {
            // it may answer a pop
            heardNanos = nowNanos;
            client.writeAndFlush(bytes.readRetainedSlice(1), client.voidPromise());
        }
        client.write(bytes, client.voidPromise());
    }

    void flush() {
        client.flush();
        if (receipts != null) {
            receipts.flushed();
        }
    }

    /** The owner can take more, or cannot. Netty fails to read a connection whose other end has closed its side. */
    void read(boolean on) {
        if (!finished) {
            client.config().setAutoRead(on);
        }
    }

    /** The connection to the owner has ended. A client that was served loses its connection, as if the server had restarted. */
    void lost(Upstream ended) {
        if (former == ended && state != null && SessionState.parse(state).subscribed()) {
            // The former owner waits no longer, and others publish at the next one. The client has to notice that it misses messages.
            closeSoon(client);
            return;
        }
        if (upstream != ended) {
            return;
        }
        if (ended.joined() && active && !finished) {
            closeLingering();
            return;
        }
        if (ended.joined() || ended.givesBack() || mayHaveChanged(ended)) {
            // the requests may have run
            closeSoon(client);
            return;
        }
        early = 0;
        upstream = null;
        lookAgain();
    }

    /** Whether the first requests may have changed data at an owner that has given no answer. */
    private boolean mayHaveChanged(Upstream ended) {
        ByteBuf sent = first;
        return early > 0 && !ended.declined()
                && (sent == null || !entrance.requests().mayRunTwice(sent.slice(sent.readerIndex(), early)));
    }

    /** The owner refuses the client, and will refuse it again. */
    void refused(Upstream by, String reason) {
        refusal = "ERR Node " + by.channel().remoteAddress().toString().replaceFirst("^.*/", "")
                + " owns the slot of the standalone server and refuses its clients: " + reason;
        upstream = null;
        by.end();
        if (first != null || finished) {
            refuse(refusal);
        }
        read(true);
    }

    private void refuse(String reason) {
        client.write(ByteBufUtil.writeUtf8(client.alloc(), "-" + reason + "\r\n"));
        closeSoon(client);
    }

    /** Closes one of the two connections when everything so far was sent. If the other end does not read, it is closed all the same. */
    void closeSoon(Channel channel) {
        channel.writeAndFlush(channel.alloc().buffer(0)).addListener(ChannelFutureListener.CLOSE);
        if (channel.isOpen()) {
            ScheduledFuture<?> end = channel.eventLoop().schedule(() -> channel.close(), entrance.patienceMs(), TimeUnit.MILLISECONDS);
            channel.closeFuture().addListener(_ -> end.cancel(false));
        }
    }
}
