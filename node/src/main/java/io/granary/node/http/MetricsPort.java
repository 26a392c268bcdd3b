package io.granary.node.http;

import io.granary.node.config.BadValueException;
import io.granary.node.config.BindAddresses.BindAddress;
import io.granary.node.config.BindAddresses;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.TextSetting;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.process.RefusedAddress;
import io.granary.node.process.StartFailure;
import io.granary.node.system.ClosingEventLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpServerCodec;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Listens on {@code metrics-port} at the addresses of {@code metrics-bind}. Without a port it needs no thread. */
public final class MetricsPort implements AutoCloseable {

    /** Enough for some scrapers and probes. Each connection may hold one page in memory. */
    private static final int CONNECTIONS_MAX = 32;
    private static final int LINE_CHARACTERS_MAX = 2048;
    private static final int HEADER_BYTES_MAX = 8192;
    private static final int BACKLOG = 64;

    private final LongSetting port;
    private final TextSetting bind;
    private final MetricsRoutes routes;
    private final NodeLog log;
    private final NodeThreads threads;
    private final List<Channel> listening = new ArrayList<>();
    private @Nullable EventLoopGroup group;
    private boolean started;
    /** The number of connections. Only the thread of the group changes it. */
    private int connections;

    public MetricsPort(MetricsRoutes routes, NodeLog log, Configuration configuration, NodeThreads threads) {
        this.routes = routes;
        this.log = log;
        this.threads = threads;
        port = configuration.number("metrics-port");
        bind = configuration.text("metrics-bind");
        port.onChange(this::listenAnew);
        bind.onChange(this::listenAnew);
    }

    /** Opens the port, if one is configured. */
    public synchronized void start() throws StartFailure {
        started = true;
        try {
            listen();
        } catch (StartFailure failure) {
            silence();
            throw failure;
        }
    }

    /** Applies CONFIG SET. If the port is not available, CONFIG SET restores the old values and calls this method again. */
    private synchronized void listenAnew() throws BadValueException {
        if (!started) {
            return;
        }
        silence();
        try {
            listen();
        } catch (StartFailure failure) {
            silence();
            failure.lines().forEach(log::warning);
            throw new BadValueException("Unable to listen on the metrics port. Check server logs.");
        }
    }

    private void listen() throws StartFailure {
        int number = port.intValue();
        if (number == 0) {
            return;
        }
        connections = 0;
        group = ClosingEventLoops.nio(1, threads.forEventLoops("metrics"));
        for (BindAddress address : BindAddresses.of(bind.value())) {
            InetSocketAddress wanted = new InetSocketAddress(address.socketHost(), number);
            ChannelFuture bound = bootstrap().bind(wanted).awaitUninterruptibly();
            if (bound.isSuccess()) {
                listening.add(bound.channel());
            } else {
                RefusedAddress.skip(address, number, "metrics", bound.cause(), log);
            }
        }
        if (listening.isEmpty()) {
            log.warning("Metrics and health are not served, because this machine has no address of metrics-bind");
        } else {
            log.notice("Metrics and health are served on port " + number);
        }
    }

    private ServerBootstrap bootstrap() {
        return new ServerBootstrap()
                .group(group)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_BACKLOG, BACKLOG)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel connection) {
                        accept(connection);
                    }
                });
    }

    private void accept(Channel connection) {
        if (connections >= CONNECTIONS_MAX) {
            connection.close();
            return;
        }
        connections++;
        connection.closeFuture().addListener(_ -> connections--);
        connection.pipeline().addLast(
                new HttpServerCodec(new HttpDecoderConfig()
                        .setMaxInitialLineLength(LINE_CHARACTERS_MAX).setMaxHeaderSize(HEADER_BYTES_MAX)),
                new MetricsConnection(routes));
    }

    private void silence() {
        listening.forEach(channel -> channel.close().awaitUninterruptibly());
        listening.clear();
        if (group != null) {
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
            group = null;
        }
    }

    /** Closes the port after the current page is finished. */
    @Override
    public synchronized void close() {
        started = false;
        silence();
    }
}
