package io.granary.node.replication.replicas;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/** A real connection that gathers data before it sends it. Its clock moves only when the test says so. */
final class GatheringConnection implements AutoCloseable {

    private static final long PERIOD_NANOS = TimeUnit.MICROSECONDS.toNanos(SendGathering.PERIOD_MICROS);

    private final EventLoopGroup loops;
    private final Channel sender;
    private final Socket receiver;
    private final SendGathering gathering;
    private volatile long nanos;
    private volatile long calmTurns;
    private final Queue<Runnable> beforeSleep = new ConcurrentLinkedQueue<>();

    GatheringConnection() throws Exception {
        loops = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            sender = new Bootstrap().group(loops).channel(EpollSocketChannel.class)
                    .handler(new ChannelInboundHandlerAdapter()).connect(server.getLocalSocketAddress()).sync().channel();
            receiver = server.accept();
        }
        gathering = new SendGathering(sender, () -> nanos, new SendGathering.Loop() {
            @Override
            public long calmTurns() {
                return calmTurns;
            }

            @Override
            public void beforeSleep(Runnable action) {
                beforeSleep.add(action);
            }
        });
    }

    Channel sender() {
        return sender;
    }

    SendGathering gathering() {
        return gathering;
    }

    /** Moves the clock forward by this number of periods. */
    void pass(double periods) {
        nanos += (long) (periods * PERIOD_NANOS);
    }

    /** The event loop has nothing to do, and sleeps for a moment. */
    void rest() throws Exception {
        run(() -> {
            calmTurns++;
            while (!beforeSleep.isEmpty()) {
                beforeSleep.remove().run();
            }
        });
    }

    /** The next turn of the event loop begins, with a single connection to serve. Call this on the event loop. */
    void turnCalmly() {
        calmTurns++;
    }

    /** Runs an action on the event loop, and returns when it is complete. */
    void run(Runnable steps) throws Exception {
        sender.eventLoop().submit(steps).sync();
    }

    /** Waits until the event loop has run its pending check of the clock, if there is one. */
    void settle() throws Exception {
        sender.eventLoop().schedule(() -> { }, 2 * PERIOD_NANOS, TimeUnit.NANOSECONDS).sync();
    }

    boolean gathers() {
        return sender.config().getOption(EpollChannelOption.TCP_CORK);
    }

    String received(int length) throws IOException {
        return new String(receiver.getInputStream().readNBytes(length), StandardCharsets.US_ASCII);
    }

    @Override
    public void close() throws IOException {
        receiver.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
