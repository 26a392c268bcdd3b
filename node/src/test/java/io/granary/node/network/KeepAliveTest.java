package io.granary.node.network;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.kit.TestFaults;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollChannelOption;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Accepted connections use the value that tcp-keepalive has when they are accepted. */
@EnabledOnOs(OS.LINUX)
class KeepAliveTest {

    private final Configuration configuration = Configuration.of("--tcp-keepalive", "90");
    private volatile CompletableFuture<Channel> accepted = new CompletableFuture<>();

    @Test
    void aConnectionInheritsTheOptionsOfItsListener() throws Exception {
        KeepAlive keepAlive = new KeepAlive(configuration.number("tcp-keepalive"), Transport.EPOLL);
        EventLoopGroup loops = Transport.EPOLL.eventLoops(1, new ClientThreads(TestFaults.threads()));
        try {
            Channel listening = new ServerBootstrap().group(loops).channel(Transport.EPOLL.serverChannel())
                    .childHandler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel client) {
                            accepted.complete(client);
                        }
                    }).bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)).sync().channel();
            keepAlive.apply(List.of(listening));
            expect(listening, true, 90, 30);
            configuration.set(List.of("tcp-keepalive", "2"), true);
            keepAlive.apply(List.of(listening));
            expect(listening, true, 2, 1);
            configuration.set(List.of("tcp-keepalive", "0"), true);
            keepAlive.apply(List.of(listening));
            expect(listening, false, 2, 1);
        } finally {
            loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).sync();
        }
    }

    private void expect(Channel listening, boolean on, int idleSeconds, int intervalSeconds) throws Exception {
        accepted = new CompletableFuture<>();
        InetSocketAddress address = (InetSocketAddress) listening.localAddress();
        try (Socket _ = new Socket(address.getAddress(), address.getPort())) {
            Channel client = accepted.get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
            assertThat(client.config().getOption(ChannelOption.SO_KEEPALIVE)).isEqualTo(on);
            assertThat(client.config().getOption(EpollChannelOption.TCP_KEEPIDLE)).isEqualTo(idleSeconds);
            assertThat(client.config().getOption(EpollChannelOption.TCP_KEEPINTVL)).isEqualTo(intervalSeconds);
        }
    }
}
