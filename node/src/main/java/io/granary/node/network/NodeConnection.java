package io.granary.node.network;

import io.granary.node.system.Uncaught;
import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.resp.RequestEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.io.IOException;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A connection to the client port of another node, for one thread that waits for each reply. Another thread may close it, which ends the
 * wait. Not for an event loop. {@link NodeConnector} opens it.
 */
public final class NodeConnection implements AutoCloseable {

    private static final int REPLY_MS = 10_000;
    private static final long FOR_EVER_MS = TimeUnit.DAYS.toMillis(365);
    /** A reply may take this fraction of the heap. */
    private static final int HEAP_PARTS_OF_REPLY = 4;
    /** The lists in the rows of a search are the deepest replies. */
    private static final int DEPTH_MAX = 16;
    private static final String CLOSED = "the connection was closed";

    private final Replies replies;
    private final ChannelFuture connecting;
    private final Channel channel;

    /** The other node has answered with an error. */
    public static final class Refusal extends IOException {

        private static final long serialVersionUID = 1L;

        Refusal(String text) {
            super(text);
        }

        /** The text of the error, with its code. */
        public String text() {
            return String.valueOf(getMessage());
        }

        public PeerRefusal kind() {
            return PeerRefusal.of(text());
        }
    }

    /** Collects the replies. The last one is the end of the connection. */
    private static final class Replies extends ChannelInboundHandlerAdapter {

        private final BlockingQueue<Frame> frames;
        private volatile @Nullable Frame end;
        private volatile @Nullable Throwable endCause;
        private volatile Consumer<ByteBuf> guard = _ -> { };
        private final FrameDecoder decoder = new FrameDecoder(
                (int) Math.min(Integer.MAX_VALUE / 2, Runtime.getRuntime().maxMemory() / HEAP_PARTS_OF_REPLY), DEPTH_MAX);

        /** @param atOnce so many requests wait for replies. There is no honest reason for more than these and the end of the connection */
        Replies(int atOnce) {
            frames = new ArrayBlockingQueue<>(atOnce + 1);
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
            ByteBuf bytes = (ByteBuf) message;
            try {
                guard.accept(bytes);
                decoder.feed(bytes);
                for (Frame frame = decoder.next(); frame != null; frame = decoder.next()) {
                    if (!frames.offer(frame)) {
                        context.close();
                        return;
                    }
                }
            } finally {
                bytes.release();
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            end(CLOSED);
        }

        private void end(String reason) {
            if (end == null) {
                Frame last = new Frame.ErrorFrame(reason);
                end = last;
                if (!frames.offer(last)) {
                    // the other node has sent more than it was asked for
                    frames.clear();
                    frames.add(last);
                }
            }
            changed();
        }

        @Override
        @SuppressWarnings("deprecation") // the reason is in the queue
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            Uncaught.reportIfBug(cause);
            if (end == null) {
                endCause = cause;
            }
            end(String.valueOf(cause.getMessage()));
            context.close();
        }

        @Override
        public void channelWritabilityChanged(ChannelHandlerContext context) {
            changed();
        }

        private synchronized void changed() {
            notifyAll();
        }

        /** Waits until the connection accepts bytes again or has ended. Returns false after {@code mostMs}. */
        synchronized boolean awaitRoom(Channel open, long mostMs) throws InterruptedException {
            long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(mostMs);
            while (!open.isWritable() && open.isActive()) {
                long leftMs = TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
                if (leftMs <= 0) {
                    return false;
                }
                wait(leftMs);
            }
            return true;
        }
    }

    /**
     * Starts to connect.
     *
     * @param atOnce how many requests may be sent before the reply to the first one is taken
     * @param dial starts to connect with the given handler
     */
    NodeConnection(int atOnce, Function<ChannelHandler, ChannelFuture> dial) {
        replies = new Replies(atOnce);
        connecting = dial.apply(replies);
        channel = connecting.channel();
        connecting.addListener(_ -> {
            if (!connecting.isSuccess()) {
                replies.end(CLOSED);
            }
        });
    }

    /** Waits until the connection is made. Closes it if that fails. */
    NodeConnection connected(int timeoutMs) throws IOException {
        Connecting.await(connecting, timeoutMs);
        return this;
    }

    /** Logs in if a password is configured. Closes the connection if the other node refuses the login. */
    NodeConnection login(Login login, int replyMs) throws IOException {
        if (login.isEmpty()) {
            return this;
        }
        try {
            Frame answer = ask(replyMs, login.request());
            if (answer.isError() && login.hasFallback()) {
                answer = ask(replyMs, login.after(answer.text()).request());
            }
            if (answer.isError() && !Login.isHarmless(answer.text())) {
                throw new Refusal(answer.text());
            }
            return this;
        } catch (IOException refused) {
            close();
            throw refused;
        }
    }

    /** Whether the other node has not closed the connection yet. */
    public boolean isOpen() {
        return replies.end == null && (!connecting.isDone() || (connecting.isSuccess() && channel.isActive()));
    }

    private void requireOpen() throws IOException {
        if (!isOpen()) {
            Connecting.requireNoFailure(connecting);
            throw new IOException(CLOSED, replies.endCause);
        }
    }

    /** Sends a request and returns its reply, which may be an error. */
    public Frame ask(byte[] request) throws IOException {
        return ask(REPLY_MS, request);
    }

    /** As {@link #ask(byte[])}, with another timeout. */
    public Frame ask(int replyMs, byte[] request) throws IOException {
        begin(request);
        return reply(replyMs);
    }

    /** Sets what sees the bytes of replies on the event loop, before they are decoded. It ends the connection if it throws an exception. */
    public void guard(Consumer<ByteBuf> guard) {
        replies.guard = guard;
    }

    /** Sends a request. {@link #poll} returns its reply. */
    public void begin(byte[] request) throws IOException {
        requireOpen();
        if (connecting.isSuccess()) {
            channel.writeAndFlush(Unpooled.wrappedBuffer(request));
        } else {
            connecting.addListener(_ -> {
                if (connecting.isSuccess()) {
                    channel.writeAndFlush(Unpooled.wrappedBuffer(request));
                }
            });
        }
    }

    /**
     * Sends a request and returns the text of its reply.
     *
     * @throws Refusal if the reply is an error
     */
    public String order(String... words) throws IOException {
        return order(REPLY_MS, words);
    }

    /** As {@link #order(String...)}, with another timeout. */
    public String order(int replyMs, String... words) throws IOException {
        return text(ask(replyMs, RequestEncoder.encode(words)));
    }

    /** Sends bytes and releases them. Waits while the other node takes none. */
    public void send(ByteBuf bytes) throws IOException {
        send(bytes, FOR_EVER_MS);
    }

    /** As {@link #send(ByteBuf)}, with a timeout. */
    public void send(ByteBuf bytes, long mostMs) throws IOException {
        try {
            requireOpen();
            if (!replies.awaitRoom(channel, mostMs)) {
                throw new IOException("the other node takes no bytes");
            }
        } catch (IOException closed) {
            bytes.release();
            throw closed;
        } catch (InterruptedException _) {
            bytes.release();
            throw Connecting.interrupted();
        }
        channel.writeAndFlush(bytes);
    }

    /**
     * Waits for the text of the next reply.
     *
     * @throws Refusal if the reply is an error
     */
    public String answer(int replyMs) throws IOException {
        return text(reply(replyMs));
    }

    private static String text(Frame answer) throws Refusal {
        if (answer.isError()) {
            throw new Refusal(answer.text());
        }
        return answer.text();
    }

    private Frame reply(int replyMs) throws IOException {
        Frame answer = poll(replyMs);
        if (answer == null) {
            throw new IOException("no reply in time");
        }
        return answer;
    }

    /** Waits for the next reply, which may be an error. Null if none has come in time. */
    public @Nullable Frame poll(long waitMs) throws IOException {
        Frame answer;
        try {
            answer = replies.frames.poll(waitMs, TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            throw Connecting.interrupted();
        }
        if (answer != null && answer == replies.end) {
            replies.frames.add(answer);
            Connecting.requireNoFailure(connecting);
            throw new IOException(answer.text(), replies.endCause);
        }
        return answer;
    }

    /** From any thread. */
    @Override
    public void close() {
        channel.close();
    }
}
