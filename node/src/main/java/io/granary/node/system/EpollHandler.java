package io.granary.node.system;

import io.netty.channel.Channel;
import io.netty.channel.IoEvent;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoOps;
import io.netty.channel.IoRegistration;
import io.netty.channel.SelectStrategyFactory;
import io.netty.channel.epoll.EpollIoEvent;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.unix.FileDescriptor;
import java.util.function.Predicate;

/**
 * Netty's epoll for an event loop, whose sockets may pause.
 *
 * <p>Netty 4.2.18 to 4.2.22 remove a socket from epoll when it waits for no event, but still take it for present. Its next wish then fails
 * with ENOENT, and the connection is closed. This happens if a client closes its side while the node does not read from it. So this
 * class registers such a socket anew. Netty adds it to epoll as soon as it waits for an event.
 *
 * <p>Closing a socket takes tens of microseconds, and thousands of clients may hang up at once. So a turn handles only a few hang-ups, and
 * the other clients are served in between. Epoll is level-triggered, so it reports the remaining hang-ups again.
 */
public final class EpollHandler implements IoHandler {

    private static final int HANG_UPS_PER_TURN = 64;

    private final IoHandler netty;
    private final Predicate<Channel> mayCloseLater;
    /** How many more hang-ups this turn handles. */
    private int hangUpsLeft;
    private int newSockets;

    private EpollHandler(IoHandler epoll, Predicate<Channel> mayCloseLater) {
        this.netty = epoll;
        this.mayCloseLater = mayCloseLater;
    }

    /** As {@link EpollIoHandler#newFactory(int, SelectStrategyFactory)}, without a limit of events. It postpones no hang-up. */
    public static IoHandlerFactory factory(SelectStrategyFactory strategies) {
        return factory(strategies, _ -> false);
    }

    /** @param mayCloseLater learns of a hang-up beyond the limit of a turn, and returns whether it may wait for a later one */
    public static IoHandlerFactory factory(SelectStrategyFactory strategies, Predicate<Channel> mayCloseLater) {
        IoHandlerFactory factory = EpollIoHandler.newFactory(0, strategies);
        return executor -> new EpollHandler(factory.newHandler(executor), mayCloseLater);
    }

    @Override
    public int run(IoHandlerContext context) {
        // Each new socket allows another hang-up, so that short connections cannot pile up.
        hangUpsLeft = HANG_UPS_PER_TURN + newSockets;
        newSockets = 0;
        return netty.run(context);
    }

    /** The registration of a socket, used on its event loop. */
    @SuppressWarnings("try") // Netty declares that close() throws any exception
    private final class Registration implements IoRegistration, EpollIoHandle {

        private final EpollIoHandle socket;
        private volatile IoRegistration current;
        private boolean drained;

        Registration(EpollIoHandle socket) throws Exception {
            this.socket = socket;
            this.current = netty.register(this);
        }

        @Override
        public void handle(IoRegistration registration, IoEvent event) {
            boolean postponed = ((EpollIoEvent) event).ops().contains(EpollIoOps.EPOLLRDHUP) && --hangUpsLeft < 0
                    && socket instanceof Channel.Unsafe connection && mayCloseLater.test(connection.voidPromise().channel()) && isDrained();
            if (!postponed) {
                socket.handle(registration, event);
            }
        }

        /** Later requests of other clients must not overtake the last ones of this client. No bytes follow a hang-up. */
        private boolean isDrained() {
            drained = drained || !UnreadBytes.exist(fd().intValue());
            return drained;
        }

        @Override
        public FileDescriptor fd() {
            return socket.fd();
        }

        @Override
        public void registered() {
            socket.registered();
        }

        @Override
        public void unregistered() {
            socket.unregistered();
        }

        @Override
        public void close() throws Exception {
            socket.close();
        }

        @Override
        public long submit(IoOps wanted) {
            if (!wanted.equals(EpollIoOps.NONE)) {
                return current.submit(wanted);
            }
            if (current.cancel()) {
                try {
                    current = netty.register(this);
                } catch (Exception e) {
                    throw new IllegalStateException("a socket that pauses could not be registered", e);
                }
            }
            return 0;
        }

        @Override
        @SuppressWarnings("TypeParameterUnusedInFormals") // as Netty declares it
        public <T> T attachment() {
            return current.attachment();
        }

        @Override
        public boolean isValid() {
            return current.isValid();
        }

        @Override
        public boolean cancel() {
            return current.cancel();
        }
    }

    @Override
    public IoRegistration register(IoHandle socket) throws Exception {
        newSockets++;
        return new Registration((EpollIoHandle) socket);
    }

    @Override
    public void initialize() {
        netty.initialize();
    }

    @Override
    public void prepareToDestroy() {
        netty.prepareToDestroy();
    }

    @Override
    public void destroy() {
        netty.destroy();
    }

    @Override
    public void wakeup() {
        netty.wakeup();
    }

    @Override
    public boolean isCompatible(Class<? extends IoHandle> type) {
        return netty.isCompatible(type);
    }
}
