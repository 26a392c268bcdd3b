package io.granary.node.replication.replicas;

import static io.granary.node.replication.replicas.Primaries.info;
import static io.granary.node.replication.replicas.TestReplica.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.LiveServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;

/** A client that keeps the replication stream as a backup gets all that a replica gets, but is none. */
class ContinuousBackupTest {

    @Test
    void itGetsTheStreamAndIsNeitherCountedNorShown() {
        try (LiveServer node = Primaries.start(Kind.GRANARY); Connection client = node.connect();
                TestReplica backup = TestReplica.to(node.port())) {
            client.ask("SET", "before", "1");
            backup.ask("REPLCONF", "capa", "eof", "capa", "psync2");
            assertThat(backup.ask("REPLCONF", "backup", "1")).isEqualTo("+OK");
            assertThat(backup.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
            assertThat(backup.snapshot()).contains("before");
            backup.say("REPLCONF", "ACK", "0");
            client.ask("SET", "after", "2");
            String expected = request("SELECT", "0") + request("SET", "after", "2");
            assertThat(backup.read(expected.length())).isEqualTo(expected);
            backup.say("REPLCONF", "ACK", info(client, "master_repl_offset"));

            assertThat(client.ask("WAIT", "1", "100").text()).isEqualTo("0");
            assertThat(info(client, "connected_slaves")).isEqualTo("0");
            assertThat(client.ask("ROLE").items().get(2).items()).isEmpty();
        }
    }
}
