package io.granary.node.client;

import io.granary.node.metrics.LoopStatistics;
import io.granary.resp.ReplyWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A client connection, from its first event to its end. Only the event loop of the connection uses it, except for the few volatile
 * fields that CLIENT LIST and CLIENT KILL read.
 *
 * <p>{@link SessionInput} runs the requests, one batch for each read, and {@link SessionReplies} sends the replies of a batch with one
 * flush. {@link Suspension} has the reasons why the client waits, {@link LastRequests} what still runs after the client has closed the
 * connection, and {@link Relocation} its move to another node.
 */
public final class ClientSession extends ClientState implements LoopBuffers.Room {

    /** The session stops running requests when more bytes of replies than this wait for a slow client. */
    public static final int PENDING_REPLY_BYTES_MAX = 64 * 1024 * 1024;

    /** The same while the node is low on memory. */
    public static final int TIGHT_REPLY_BYTES = 64 * 1024;

    /**
     * A batch with fewer bytes of replies does not count towards the output buffer limit: in Redis each client has a buffer of
     * this size.
     */
    static final int FREE_REPLY_BYTES = 16 * 1024;

    private final RequestRunner runner;
    private final ReplyBatch answers;
    private final LoopBuffers buffers;
    private final Suspension suspension;
    private final WithheldQueue withheld;
    private final ClientSums.Contribution contribution;
    private final UnfinishedRequest unfinished = new UnfinishedRequest();
    private final Pushes pushes = new Pushes(this);
    private final LastRequests lastRequests = new LastRequests(this);
    private final Relocation relocation = new Relocation(this);

    private @Nullable ChannelHandlerContext context;
    private @Nullable SessionInput input;
    private @Nullable SessionOutput output;
    private @Nullable SessionReplies replies;
    /** Null until the client pops an element. */
    private @Nullable SessionDeliveries deliveries;
    private @Nullable Receipts reportedReceipts;
    private volatile boolean closing;
    private boolean ended;
    private boolean closeAfterReply;
    private boolean scriptsMayWrite = true;

    public ClientSession(
            long id, ClientRegistry registry, RequestRunner runner, LoopBuffers buffers, ClientProfile profile,
            boolean authenticated) {
        super(id, registry, profile, authenticated);
        this.runner = runner;
        this.answers = runner.answers();
        this.buffers = buffers;
        suspension = new Suspension(this, answers, buffers.writer());
        withheld = new WithheldQueue(this, answers);
        contribution = registry.newContribution(this);
    }

    // ---- the connection's life ----

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
        input = new SessionInput(this, runner, buffers, ctx.alloc());
        output = new SessionOutput(ctx, buffers);
        replies = new SessionReplies(this, output, buffers);
    }

    @Override
    public void channelActive(ChannelHandlerContext ctx) {
        if (profile().secured() && registry().full(0)) {
            // others have come while this client was shaking hands
            close();
            return;
        }
        registry().add(this);
        if (user().deleted()) {
            close();
        } else if (authenticated() && !joins(user())) {
            ctx.write(ByteBufUtil.writeAscii(ctx.alloc(), '-' + UserShare.tooManyClients(user()).text() + "\r\n"), ctx.voidPromise());
            closeAfterReply();
            flush();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (!lastRequests.drainAfterClose()) {
            end();
        }
    }

    /**
     * Closes the connection if the client has closed its side and waits for nothing. Otherwise Netty would first shut the input down,
     * which costs a system call, and then call {@link #userEventTriggered}.
     */
    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
        boolean inputEnded = ctx.channel().unsafe().recvBufAllocHandle().lastBytesRead() < 0;
        if (inputEnded && deliveries != null) {
            deliveries.inputEnded();
        }
        if (inputEnded && lastRequests.none()) {
            closing = true;
            disconnect(true);
        }
        ctx.fireChannelReadComplete();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (deliveries != null && (event == ChannelInputShutdownEvent.INSTANCE || event == SslCloseCompletionEvent.SUCCESS)) {
            deliveries.inputEnded();
        }
        if (event == ChannelInputShutdownEvent.INSTANCE && !closing) {
            lastRequests.inputEnded();
        }
        ctx.fireUserEventTriggered(event);
    }

    /** Ends the session, but not its connection: another session continues there. On the session's event loop. */
    public void detach() {
        end();
        context().pipeline().remove(this);
    }

    void end() {
        if (ended) {
            return;
        }
        ended = true;
        closing = true;
        leaveUser();
        runner.forget(this);
        if (monitor()) {
            registry().monitors().remove(this);
        }
        registry().remove(this);
        suspension.gone();
        suspension.discardProgress();
        if (follower() != null) {
            follower().gone();
        }
        if (subscriptions() != null) {
            subscriptions().gone();
        }
        if (tracking() != null) {
            tracking().end();
        }
        input().release();
    }

    @Override
    @SuppressWarnings("deprecation") // a broken connection is no event that an operator would act on
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
        registry().failed(this, cause);
        if (deliveries != null) {
            deliveries.failed();
        }
        if (cause instanceof IOException && lastRequests.needNoClient()) {
            context().close();
        } else {
            close();
        }
    }

    // ---- bytes in ----

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        ByteBuf read = (ByteBuf) message;
        runner.statistics().inputBytes(read.readableBytes());
        profile().countInput(read.readableBytes());
        if (follower() != null) {
            follower().heard();
        }
        try {
            if (deliveries != null) {
                deliveries.requestsCame();
            }
            input().take(read);
            flush(true);
            input().checkBacklog();
        } catch (RuntimeException | Error fault) {
            fail(fault);
        } finally {
            read.release();
        }
    }

    @Override
    public @Nullable ByteBuf roomForRead() {
        return input == null ? null : input.readTarget();
    }

    /**
     * Ends the session after a fault of this program, or when the heap or the direct memory is full. Its unsent replies are
     * dropped: if they stayed in the event loop's reply buffer, the next client would receive them.
     */
    private void fail(Throwable fault) {
        buffers.replies().close();
        answers.clear();
        registry().failed(this, fault);
        close();
    }

    /**
     * Resumes requests that waited for a slow client. They run in a later task, because Netty calls this method in the middle
     * of a flush.
     */
    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ctx) {
        if (ctx.channel().isWritable()) {
            ctx.channel().eventLoop().execute(this::resume);
            if (follower() != null) {
                follower().writable();
            }
        }
    }

    /** Runs waiting requests, and sends their replies and the earlier ones. */
    void resume() {
        if (closing) {
            lastRequests.endIfDrained();
            return;
        }
        if (suspension.relocates()) {
            relocation.advance();
            return;
        }
        try {
            input().resume();
            flush();
            input().checkBacklog();
            lastRequests.closeIfDrained();
        } catch (RuntimeException | Error fault) {
            fail(fault);
        }
        lastRequests.endIfDrained();
    }

    // ---- bytes out ----

    /** Sends the content of the event loop's reply buffer, which belongs to this session alone. */
    public void flush() {
        flush(false);
    }

    private void flush(boolean mayWait) {
        replies().flush(mayWait);
        if (closeAfterReply && !suspension.withholds()) {
            closeAfterReply = false;
            context().writeAndFlush(context().alloc().buffer(0)).addListener(_ -> disconnect(lastRequests.begun()));
        }
    }

    /** Whether the connection is open. From any thread. */
    public boolean isConnected() {
        return context().channel().isActive();
    }

    /** Notes a hang-up that the event loop has not handled yet. Returns whether other clients may be served first. */
    public boolean hungUp() {
        return lastRequests.hungUp();
    }

    /** Whether the client has {@link #hungUp} while it was blocked. A job for it would be lost. From any thread. */
    public boolean hasAbandonedWait() {
        return lastRequests.abandonedWait();
    }

    /** Whether the client has closed its side of the connection, or the whole connection. */
    public boolean hasClosedInput() {
        return lastRequests.begun();
    }

    /** Whether replies are withheld, or wait for the socket. From any thread. */
    public boolean hasPendingReplies() {
        return isConnected() && (suspension.withholds() || outputBytes() > 0);
    }

    /** Whether no client reads replies on this connection. */
    boolean dropsReplies() {
        return closing && !closeAfterReply || !context().channel().isActive();
    }

    /** Sends or refuses the withheld replies that need not wait any longer. On the session's event loop. */
    void releaseReplies() {
        try {
            withheld.release();
        } catch (RuntimeException | Error fault) {
            fail(fault);
        }
    }

    /**
     * Notes that the client gets something now. The replies to a batch need no note, because the client has just sent the batch. Those that
     * come later do, and so do pushes.
     */
    void active() {
        profile().active(registry().nowMs());
    }

    /** Whether the next request may run: the session is neither suspended nor closing, and the client reads its replies. */
    public boolean mayRun() {
        return !closing && !suspension.suspended() && (replies().takesReplies() || follower() != null || lastRequests.disconnected());
    }

    // ---- its end ----

    /** Closes the connection at once; replies that wait are lost. From any thread. */
    public void close() {
        closing = true;
        disconnect(lastRequests.begun());
    }

    /** As {@link #close}, and also drops the replies that {@link #closeAfterReply} would have sent. */
    void abort() {
        closeAfterReply = false;
        close();
    }

    /**
     * Removes the client from CLIENT LIST before it closes the connection: when the peer sees the end, the list no longer shows
     * it.
     *
     * @param inputEnded whether the peer has closed its side
     */
    private void disconnect(boolean inputEnded) {
        registry().remove(this);
        if (deliveries != null && channel().eventLoop().inEventLoop() && deliveries.delaysClose(() -> disconnect(inputEnded))) {
            return;
        }
        if (inputEnded && profile().passedOn()) {
            onLoop(this::resetForwarder);
        } else {
            context().close();
        }
    }

    /** Ends the session at once, and its connection without TIME_WAIT at the forwarding node. */
    private void resetForwarder() {
        if (isConnected() && !ended) {
            end();
            output().resetWhenAcknowledged();
        }
    }

    /** Closes the connection when the replies written so far have been sent; nothing more is run. */
    public void closeAfterReply() {
        closing = true;
        closeAfterReply = true;
    }

    /** Ends the session, and closes the connection after a last reply, which may be empty. */
    void endWith(String lastReply) {
        ChannelPipeline pipeline = context().pipeline();
        detach();
        pipeline.addLast(new LingeringClose(lastReply));
    }

    /** Whether the latest request with scripts was admitted as a write. */
    public boolean scriptsMayWrite() {
        return scriptsMayWrite;
    }

    public void scriptsMayWrite(boolean allowed) {
        scriptsMayWrite = allowed;
    }

    public boolean closing() {
        return closing;
    }

    /** Runs a task soon on the session's event loop. A fault in the task ends the session. From any thread. */
    void onLoop(Runnable task) {
        context().channel().eventLoop().execute(() -> guarded(task));
    }

    /** Runs a task now. A fault in it ends the session. */
    void guarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error fault) {
            fail(fault);
        }
    }

    // ---- what it holds ----

    public Channel channel() {
        return context().channel();
    }

    @Override
    public ByteBufAllocator allocator() {
        return context().alloc();
    }

    /** Its place in the pipeline. Netty sets it before the session's first event, and nothing uses a session before that. */
    ChannelHandlerContext context() {
        return Objects.requireNonNull(context);
    }

    /** The reasons why requests of this client wait. */
    public Suspension suspension() {
        return suspension;
    }

    /** The replies that wait for a confirmation. On the session's event loop. */
    WithheldQueue withheld() {
        return withheld;
    }

    /** The replies that the event loop is writing for this client. On the session's event loop. */
    public ReplyBatch answers() {
        return answers;
    }

    /** The last request, while only a part of it has arrived. */
    public UnfinishedRequest unfinished() {
        return unfinished;
    }

    /** The replies to the client's pops. On the session's event loop. */
    public SessionDeliveries deliveries() {
        if (deliveries == null) {
            deliveries = new SessionDeliveries(this, reportedReceipts);
        }
        return deliveries;
    }

    /** As {@link #deliveries}, but null if the client has never popped an element. */
    @Nullable SessionDeliveries deliveriesIfAny() {
        return deliveries;
    }

    /** Sets the receipts from the node that forwards this client, before its first request. */
    public void reportedReceipts(Receipts receipts) {
        reportedReceipts = receipts;
    }

    /** Sends the client messages that are not replies. */
    public Pushes pushes() {
        return pushes;
    }

    public Relocation relocation() {
        return relocation;
    }

    LastRequests lastRequests() {
        return lastRequests;
    }

    public SessionReplies replies() {
        return Objects.requireNonNull(replies);
    }

    ClientSums.Contribution contribution() {
        return contribution;
    }

    void countSent(long bytes) {
        runner.statistics().outputBytes(bytes);
        profile().countOutput(bytes);
    }

    LoopStatistics statistics() {
        return runner.statistics();
    }

    /** The writer of the event loop's reply buffer, which all sessions of the event loop share. */
    ReplyWriter writer() {
        return buffers.writer();
    }

    /** Whether this thread runs a request of this session. */
    public boolean isRunning() {
        return registry().running() == this;
    }

    /** Sets whether the changes that this thread makes count as changes by this client. The thread runs a batch of its requests. */
    public void running(boolean on) {
        registry().running(on ? this : null);
    }

    /** Runs a task on behalf of this blocked client: changes in the task count as changes by the client. From any thread. */
    public void runFor(Runnable task) {
        ClientSession before = registry().running();
        registry().running(this);
        try {
            task.run();
        } finally {
            registry().running(before);
        }
    }

    /** Whether this thread is writing replies to this client, outside of EXEC. */
    boolean writesReplies() {
        return context().channel().eventLoop().inEventLoop() && input().isRunning() && !transaction().running();
    }

    /** Bytes of requests that wait or are being run. */
    int inputBytes() {
        return input == null ? 0 : input.bytes();
    }

    /** Bytes of memory that hold requests that wait. */
    int inputCapacity() {
        return input == null ? 0 : input.capacity();
    }

    /** Bytes of replies that the socket has not taken. */
    long outputBytes() {
        return output().waitingBytes();
    }

    /** Memory that the requests and replies of this client hold, in bytes. */
    long bufferBytes() {
        return inputCapacity() + outputBytes() + transaction().bytes() + withheld.countedBytes();
    }

    /** The replies that the client has not read yet. They exist as long as {@link #context}. */
    SessionOutput output() {
        return Objects.requireNonNull(output);
    }

    /** The requests that wait or are being run. They exist as long as {@link #context}. */
    SessionInput input() {
        return Objects.requireNonNull(input);
    }
}
