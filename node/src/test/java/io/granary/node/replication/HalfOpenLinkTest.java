package io.granary.node.replication;

import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import java.time.Duration;

/** A primary that loses its power closes no connection. Its replica has to find that out. */
final class HalfOpenLinkTest {

    /** Much less than repl-timeout. */
    private static final Duration SOON = Duration.ofSeconds(5);
    /** The PING of the replica has arrived after this time, so TCP does not send it again. */
    private static final int DELIVERY_MS = 100;

    @Simulated
    void aReplicaConnectsAgainIfItsPrimaryHasLostItsPowerDuringTheHandshake() {
        Host machine = Simulation.newHost("primary");
        machine.enter();
        try (EmbeddedCluster server = EmbeddedCluster.unformed(1, "--cluster-enabled", "no", "--repl-diskless-sync-delay", "0")) {
            Simulation.newHost("replica").enter();
            EmbeddedNode primary = server.node(0);
            try (Peer replica = Peer.start(Kind.GRANARY)) {
                machine.pause();
                replica.follow(primary.port());
                await().until(() -> replica.ask("ROLE").items().get(3).text().equals("handshake"));
                Pause.ms(DELIVERY_MS);

                machine.kill(true, primary::stop);
                machine.run(primary::start);

                await().atMost(SOON).until(replica::linkIsUp);
            }
        }
    }
}
