package io.granary.node.system;

import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoOps;
import io.netty.channel.IoRegistration;
import io.netty.channel.SelectStrategyFactory;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollIoOps;

/**
 * Netty's epoll for an event loop, whose sockets may pause.
 *
 * <p>Netty 4.2.18 to 4.2.22 remove a socket from epoll when it waits for no event, but still take it for present. Its next wish then fails
 * with ENOENT, and the connection is closed. This happens if a client closes its side while the node does not read from it. So this
 * class registers such a socket anew. Netty adds it to epoll as soon as it waits for an event.
 */
public final class EpollHandler extends ForwardingHandler {

    private EpollHandler(IoHandler epoll) {
        super(epoll);
    }

    /** As {@link EpollIoHandler#newFactory(int, SelectStrategyFactory)}, without a limit of events. */
    public static IoHandlerFactory factory(SelectStrategyFactory strategies) {
        IoHandlerFactory factory = EpollIoHandler.newFactory(0, strategies);
        return executor -> new EpollHandler(factory.newHandler(executor));
    }

    /** The registration of a socket, used on its event loop. */
    private final class Registration implements IoRegistration {

        private final IoHandle socket;
        private volatile IoRegistration current;

        Registration(IoHandle socket) throws Exception {
            this.socket = socket;
            this.current = netty.register(socket);
        }

        @Override
        public long submit(IoOps wanted) {
            if (!wanted.equals(EpollIoOps.NONE)) {
                return current.submit(wanted);
            }
            if (current.cancel()) {
                try {
                    current = netty.register(socket);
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
        return new Registration(socket);
    }
}
