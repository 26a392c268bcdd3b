package io.granary.node.system;

import io.netty.channel.IoEvent;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import io.netty.channel.uring.IoUringIoHandle;
import io.netty.channel.uring.IoUringIoHandler;
import io.netty.channel.uring.IoUringIoHandlerConfig;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Netty's io_uring for an event loop that can end safely.
 *
 * <p>In Netty 4.2.18 to 4.2.21, {@code prepareToDestroy} writes to the eventfd that wakes the event loop, and lets the kernel hold back
 * later operations ({@code IOSQE_IO_DRAIN}). If it runs twice, the event loop may wait for ever. Or Netty frees a buffer that the kernel
 * still writes to, which damages the native heap. So this class never calls that method, and closes the sockets itself.
 */
public final class UringHandler extends ForwardingHandler {

    private static final Logger LOG = LoggerFactory.getLogger(UringHandler.class);

    /** How long the event loop waits for the kernel to close its sockets. */
    private static final long CLOSING_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    /** The sockets for which the kernel may still report events. */
    private final Set<Socket> sockets = new HashSet<>();
    private boolean ending;

    private UringHandler(IoHandler uring) {
        super(uring);
    }

    /** As {@link IoUringIoHandler#newFactory(IoUringIoHandlerConfig)}. */
    public static IoHandlerFactory factory(IoUringIoHandlerConfig config) {
        IoHandlerFactory factory = IoUringIoHandler.newFactory(config);
        return executor -> new UringHandler(factory.newHandler(executor));
    }

    @Override
    public IoRegistration register(IoHandle socket) throws Exception {
        if (ending) {
            throw new IllegalStateException("the event loop is ending");
        }
        return netty.register(new Socket(socket));
    }

    /** Closes all sockets, and waits until the kernel has done so. */
    @Override
    public void prepareToDestroy() {
        if (ending) {
            return;
        }
        ending = true;
        List.copyOf(sockets).forEach(Socket::close);
        Waiting waiting = new Waiting(System.nanoTime() + CLOSING_NANOS_MAX);
        while (!sockets.isEmpty() && waiting.canBlock()) {
            netty.run(waiting);
        }
    }

    /** Lets a turn of the event loop wait for events until a deadline. */
    private record Waiting(long deadlineNanos) implements IoHandlerContext {

        @Override
        public boolean canBlock() {
            return delayNanos(System.nanoTime()) > 0;
        }

        @Override
        public long delayNanos(long nowNanos) {
            return Math.max(0, deadlineNanos - nowNanos);
        }
    }

    /** A socket that is in {@link #sockets} while it is registered. */
    private final class Socket implements IoUringIoHandle {

        private final IoHandle socket;

        Socket(IoHandle socket) {
            this.socket = socket;
        }

        @Override
        public void registered() {
            sockets.add(this);
            socket.registered();
        }

        @Override
        public void handle(IoRegistration registration, IoEvent event) {
            socket.handle(registration, event);
        }

        @Override
        public void unregistered() {
            sockets.remove(this);
            socket.unregistered();
        }

        @Override
        public void close() {
            try {
                socket.close();
            } catch (Exception e) {
                LOG.warn("An event loop that ends could not close a socket", e);
            }
        }
    }
}
