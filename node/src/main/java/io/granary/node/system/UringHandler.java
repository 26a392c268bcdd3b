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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Netty's io_uring for an event loop that runs its tasks on time, and that can end safely.
 *
 * <p>In one turn, Netty asks the kernel for events again and again, and the tasks of the event loop wait. A client that sends without a
 * pause can make a turn last for seconds. Netty has no way to end a turn early, so this class runs the tasks between two events.
 *
 * <p>In Netty 4.2.18 to 4.2.21, {@code prepareToDestroy} writes to the eventfd that wakes the event loop, and lets the kernel hold back
 * later operations ({@code IOSQE_IO_DRAIN}). If it runs twice, the event loop may wait for ever. Or Netty frees a buffer that the kernel
 * still writes to, which damages the native heap. So this class never calls that method, and closes the sockets itself.
 */
public final class UringHandler extends ForwardingHandler {

    private static final Logger LOG = LoggerFactory.getLogger(UringHandler.class);

    /** How long the event loop waits for the kernel to close its sockets. */
    private static final long CLOSING_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    /** How long events may keep short tasks waiting. Tasks that send what many events have gathered need some time. */
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    /** After a long task, such as the next part of a pipeline, the events get as much time as the task, up to this limit. */
    private static final long TURN_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(20);

    private final ClosingEventLoops.Loop loop;
    /** The sockets for which the kernel may still report events. */
    private final Set<Socket> sockets = new HashSet<>();
    private long tasksDueNanos = System.nanoTime();
    /** Whether Netty is in a turn, and must not begin another one. */
    private boolean inTurn;
    /** Null until the event loop begins to end. */
    private @Nullable Waiting ending;

    private UringHandler(IoHandler uring, ClosingEventLoops.Loop loop) {
        super(uring);
        this.loop = loop;
    }

    /** As {@link IoUringIoHandler#newFactory(IoUringIoHandlerConfig)}, for {@link ClosingEventLoops}. */
    public static IoHandlerFactory factory(IoUringIoHandlerConfig config) {
        IoHandlerFactory factory = IoUringIoHandler.newFactory(config);
        return executor -> new UringHandler(factory.newHandler(executor), (ClosingEventLoops.Loop) executor);
    }

    @Override
    public IoRegistration register(IoHandle socket) throws Exception {
        if (ending != null) {
            throw new IllegalStateException("the event loop is ending");
        }
        return netty.register(new Socket(socket));
    }

    @Override
    public int run(IoHandlerContext context) {
        inTurn = true;
        int events = netty.run(context);
        inTurn = false;
        awaitClosing();
        return events;
    }

    private void runTasksIfDue() {
        long begun = System.nanoTime();
        if (ending == null && begun - tasksDueNanos >= 0) {
            loop.runTasks(TURN_NANOS);
            long ended = System.nanoTime();
            tasksDueNanos = ended + Math.clamp(ended - begun, TURN_NANOS, TURN_NANOS_MAX);
        }
    }

    /** Closes all sockets, and waits until the kernel has done so. If a task calls this between two events, {@link #run} waits. */
    @Override
    public void prepareToDestroy() {
        if (ending == null) {
            ending = new Waiting(System.nanoTime() + CLOSING_NANOS_MAX);
            List.copyOf(sockets).forEach(Socket::close);
            awaitClosing();
        }
    }

    private void awaitClosing() {
        while (ending != null && !inTurn && !sockets.isEmpty() && ending.canBlock()) {
            netty.run(ending);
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
            runTasksIfDue();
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
