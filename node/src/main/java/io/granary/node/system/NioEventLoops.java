package io.granary.node.system;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.util.concurrent.ThreadFactory;

/**
 * Makes event loops that use Java NIO. These work with Netty 4.2, which a server brings, and with Netty 4.1. A program that embeds nodes
 * may have Netty 4.1, for example because Spring Boot 3 or Quarkus 3 has chosen it. Then the nodes use no other event loops.
 */
public final class NioEventLoops {

    /** Whether the class path has Netty 4.1 or an older version. */
    public static final boolean NETTY_4_1 = !isPresent("io.netty.channel.IoHandlerFactory");

    private NioEventLoops() {}

    private static boolean isPresent(String type) {
        try {
            Class.forName(type, false, NioEventLoops.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException _) {
            return false;
        }
    }

    @SuppressWarnings("deprecation") // Netty 4.1 has no other class for this purpose
    public static EventLoopGroup of(int count, ThreadFactory threads) {
        // not one expression: the JVM would have to load both classes for its type
        if (NETTY_4_1) {
            return new NioEventLoopGroup(count, threads);
        }
        return new ClosingEventLoops(count, threads, NioIoHandler.newFactory());
    }
}
