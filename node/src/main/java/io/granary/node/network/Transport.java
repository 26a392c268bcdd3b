package io.granary.node.network;

import io.granary.node.client.ClientSession;
import io.granary.node.system.ClosingEventLoops;
import io.granary.node.system.EpollHandler;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.kqueue.KQueue;
import io.netty.channel.kqueue.KQueueIoHandler;
import io.netty.channel.kqueue.KQueueServerDomainSocketChannel;
import io.netty.channel.kqueue.KQueueServerSocketChannel;
import io.netty.channel.kqueue.KQueueSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.channel.unix.UnixChannelOption;
import java.net.StandardSocketOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The way to the system's sockets: {@code io-transport}. */
public enum Transport {
    EPOLL,
    KQUEUE,
    NIO;

    private static final boolean LINUX = System.getProperty("os.name").startsWith("Linux");
    private static final boolean MAC = System.getProperty("os.name").startsWith("Mac");

    /** The transport for a value of the directive; {@code auto} is the best one that needs no explicit choice. */
    public static Transport of(String word) {
        Transport wanted = switch (word) {
            case "epoll" -> EPOLL;
            case "nio" -> NIO;
            default -> EPOLL.isAvailable() ? EPOLL : KQUEUE.isAvailable() ? KQUEUE : NIO;
        };
        if (!wanted.isAvailable()) {
            throw new IllegalArgumentException("io-transport " + word + " is not available here" + (wanted == EPOLL ? obstacle() : ""));
        }
        return wanted;
    }

    /** Why a node on Linux has to use the slower sockets of Java, or null. */
    public @Nullable String shortcoming() {
        return this != NIO || !LINUX || Epoll.isAvailable() ? null
                : "The node uses the slower sockets of Java (io-transport nio), because epoll is not available" + obstacle();
    }

    private static String obstacle() {
        Throwable failure = Epoll.unavailabilityCause();
        return failure == null ? "" : reasons(failure).filter(reason -> !reason.contains("java.library.path")).findFirst()
                .map(reason -> ": " + reason).orElse("");
    }

    /** The reasons behind a failure to load a native library. Netty looks for it at several places. */
    private static Stream<String> reasons(Throwable failure) {
        List<Throwable> behind = new ArrayList<>(List.of(failure.getSuppressed()));
        if (failure.getCause() != null) {
            behind.add(failure.getCause());
        }
        return behind.isEmpty() ? Stream.of(String.valueOf(failure.getMessage())) : behind.stream().flatMap(Transport::reasons);
    }

    private boolean isAvailable() {
        return switch (this) {
            case EPOLL -> Epoll.isAvailable();
            // The image for Linux does not have these classes.
            case KQUEUE -> MAC && KQueue.isAvailable();
            case NIO -> true;
        };
    }

    EventLoopGroup eventLoops(int count, ThreadFactory threads) {
        return switch (this) {
            case EPOLL -> eventLoops(count, threads, EpollHandler.factory(SleepReport::new, Transport::hungUp));
            case KQUEUE -> eventLoops(count, threads, KQueueIoHandler.newFactory());
            case NIO -> ClosingEventLoops.nio(count, threads);
        };
    }

    private static EventLoopGroup eventLoops(int count, ThreadFactory threads, IoHandlerFactory handlers) {
        return new ClosingEventLoops(count, threads, handlers);
    }

    private static boolean hungUp(Channel connection) {
        return connection.pipeline().last() instanceof ClientSession session && session.hungUp();
    }

    /** SO_REUSEPORT. Each kind of socket ignores the option of the other kind. */
    ChannelOption<Boolean> sharedPort() {
        return this == NIO ? NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT) : UnixChannelOption.SO_REUSEPORT;
    }

    Class<? extends ServerChannel> serverChannel() {
        return switch (this) {
            case EPOLL -> EpollServerSocketChannel.class;
            case KQUEUE -> KQueueServerSocketChannel.class;
            case NIO -> NioServerSocketChannel.class;
        };
    }

    Class<? extends SocketChannel> socketChannel() {
        return switch (this) {
            case EPOLL -> EpollSocketChannel.class;
            case KQUEUE -> KQueueSocketChannel.class;
            case NIO -> NioSocketChannel.class;
        };
    }

    /** The channel of a Unix socket's listener, null where this transport has none. */
    @Nullable Class<? extends ServerChannel> unixServerChannel() {
        return switch (this) {
            case EPOLL -> EpollServerDomainSocketChannel.class;
            case KQUEUE -> KQueueServerDomainSocketChannel.class;
            case NIO -> null;
        };
    }

    /** The name that INFO gives as {@code multiplexing_api}. */
    public String word() {
        return name().toLowerCase(java.util.Locale.ROOT);
    }
}
