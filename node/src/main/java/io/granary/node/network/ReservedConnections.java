package io.granary.node.network;

import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.Subnet;
import io.granary.node.config.SubnetList;
import io.granary.node.config.TextSetting;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** The part of {@code maxclients} that only clients from {@code priority-subnets} may use: {@code maxclients-reserved}. */
final class ReservedConnections {

    /** More than any node can serve. */
    private static final int RESERVED_MAX = 1 << 30;

    private final LongSetting reserved;
    private final AtomicInteger used = new AtomicInteger();
    private volatile List<Subnet> subnets;

    ReservedConnections(Configuration configuration) {
        reserved = configuration.number("maxclients-reserved");
        TextSetting setting = configuration.text("priority-subnets");
        subnets = SubnetList.of(setting.raw());
        setting.onChange(() -> subnets = SubnetList.of(setting.raw()));
    }

    /** Classifies a new connection. Returns the number of free connections that it must leave to others. */
    int admit(Channel client) {
        List<Subnet> current = subnets;
        if (current.isEmpty()) {
            return 0;
        }
        if (client.remoteAddress() instanceof InetSocketAddress from && current.stream().anyMatch(net -> net.has(from.getAddress()))) {
            used.incrementAndGet();
            client.closeFuture().addListener(_ -> used.decrementAndGet());
            return 0;
        }
        return Math.clamp(reserved.value() - used.get(), 0, RESERVED_MAX);
    }
}
