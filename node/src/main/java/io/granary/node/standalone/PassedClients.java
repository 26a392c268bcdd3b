package io.granary.node.standalone;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.system.Clock;
import io.netty.channel.Channel;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The connections of the clients that other nodes pass on to this one. If such a node loses its power, no end of its connections arrives,
 * and a blocked client that no longer exists would take the next job. So this class closes the connections of a node that is silent or has
 * a new process. From any thread.
 */
public final class PassedClients {

    /** No machine is back so soon after a loss of power. A younger connection comes from the new process, which was faster than the bus. */
    private static final long RESTART_MS_LEAST = 1000;

    private final Supplier<@Nullable ClusterView> view;
    private final LongSupplier nodeTimeoutMs;
    private final Clock clock;
    private final Map<Channel, Origin> open = new ConcurrentHashMap<>();

    private record Origin(NodeId node, long sinceNanos) {}

    /** @param view the cluster; null before it is known */
    public PassedClients(Supplier<@Nullable ClusterView> view, LongSupplier nodeTimeoutMs, Clock clock) {
        this.view = view;
        this.nodeTimeoutMs = nodeTimeoutMs;
        this.clock = clock;
    }

    /** A node passes on a client over this connection. */
    void add(Channel channel, NodeId node) {
        open.put(channel, new Origin(node, clock.nanos()));
        channel.closeFuture().addListener(_ -> open.remove(channel));
    }

    /** Closes the connections of the former process of a node. */
    public void restarted(NodeId node) {
        close(node::equals, RESTART_MS_LEAST);
    }

    /** Closes the connections of nodes that do not answer. A node that has just come back or joined may be faster than the bus, too. */
    public void closeThoseOfSilentNodes() {
        ClusterView now = view.get();
        if (now != null) {
            close(node -> isSilent(now.node(node)), nodeTimeoutMs.getAsLong());
        }
    }

    /** A primary that answers again keeps the flag FAIL for a while. */
    private static boolean isSilent(@Nullable NodeView node) {
        return node == null || (node.isUnreachable() && node.pingSentMs() != 0);
    }

    private void close(Predicate<NodeId> gone, long ageMsLeast) {
        long nanos = clock.nanos();
        open.forEach((channel, origin) -> {
            if (TimeUnit.NANOSECONDS.toMillis(nanos - origin.sinceNanos()) >= ageMsLeast && gone.test(origin.node())) {
                channel.close();
            }
        });
    }
}
