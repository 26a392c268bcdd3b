package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamTopology.Members;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What differs between the old servers of a migration and the active site of a pair. */
public interface UpstreamKind {

    /** The queries to the servers of an upstream. For any thread that may block. */
    interface Queries extends AutoCloseable {

        /** The shards that a server knows; null if it has no cluster mode. Fails if the server must not be followed. */
        @Nullable Members members(Server server) throws IOException;

        /** The INFO of a server that a link may connect to. Fails if the server must not be followed. */
        Map<String, String> identify(Server server) throws IOException;

        /** The INFO of the server that a link is connected to. */
        Map<String, String> poll(Server server) throws IOException;

        @Override
        default void close() {}
    }

    Queries queries(FollowPlan plan);

    /** What the operator reads after the reason why a link is held. */
    String adviceIfHeld();

    // ---- for the thread of the runner

    /** Why a node that has just become the runner must not start its links yet; null if it may. */
    default @Nullable String reasonToWait(FollowPlan plan) throws IOException {
        return null;
    }

    /** The servers that the cluster knows besides those that a runner has stored. */
    default List<Server> servers() {
        return List.of();
    }

    /** Called several times a second, before links begin or end. */
    default void advance(FollowPlan plan, Collection<Link> links) throws IOException {}

    /** Called once a second. */
    default void tick(FollowPlan plan, Collection<Link> links) {}

    /** Called while this node is not the runner, or the plan is not in force. */
    default void idle() {}
}
