package io.granary.node.endurance.feature;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulation;
import io.granary.slots.kit.RedisServer;

/** A server without cluster mode beside the cluster, which no step disturbs: redis-server, or in a simulation a node of Granary. */
record OtherServer(int port, Runnable stop) {

    static OtherServer start() {
        if (Simulation.isRunning()) {
            EmbeddedCluster alone = EmbeddedCluster.unformed(1, "--cluster-enabled", "no", "--enable-debug-command", "yes");
            return new OtherServer(alone.node(0).port(), alone::close);
        }
        RedisServer redis = RedisServer.start("--repl-diskless-sync-delay", "0");
        return new OtherServer(redis.port(), redis::close);
    }
}
