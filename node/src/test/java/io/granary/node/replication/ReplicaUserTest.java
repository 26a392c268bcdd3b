package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer.Kind;
import org.junit.jupiter.params.ParameterizedTest;

/** With {@code masteruser}, a replica logs in as a user that has only the rights for replication. */
class ReplicaUserTest {

    /** A password whose bytes are not valid UTF-8. */
    private static final String PASSWORD = "m\u00fc\u00df";

    @ParameterizedTest
    @EitherServer({"GRANARY, GRANARY", "REDIS, GRANARY", "GRANARY, REDIS"})
    void aUserWithFewRightsReplicates(Kind ofPrimary, Kind ofReplica) {
        try (Peer primary = Peer.start(ofPrimary);
                Peer replica = Peer.start(ofReplica, "--masteruser", "copier")) {
            replica.ask("CONFIG", "SET", "masterauth", PASSWORD);
            primary.ask("ACL", "SETUSER", "copier", "on", ">" + PASSWORD, "+psync", "+replconf", "+ping");
            primary.ask("CONFIG", "SET", "requirepass", "secret");
            primary.ask("SET", "a", "1");
            replica.follow(primary.port());
            replica.awaitLink();
            // the replication stream ignores the rights of the replica's own clients
            replica.ask("ACL", "SETUSER", "default", "-incr");
            primary.ask("INCR", "a");
            await().until(() -> replica.text("GET", "a").equals("2"));
            assertThat(primary.text("CLIENT", "LIST", "TYPE", "replica")).contains("user=copier");
            assertThat(replica.text("CLIENT", "LIST", "TYPE", "master")).contains("user=(superuser)");
            primary.ask("ACL", "DELUSER", "copier");
            await().until(() -> !replica.linkIsUp());
        }
    }
}
