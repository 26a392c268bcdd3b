package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.kit.GenerousWaits;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A cluster that shares its functions, and has a member of version 0.3.0. */
@Tag("soak")
@ExtendWith(GenerousWaits.class)
class LibrariesBesideOlderReleaseTest {

    private static final String LIBRARY = "#!lua name=mill\nserver.register_function('grind', function() return 1 end)";

    @Test
    void aLibraryIsRefusedWhileAMemberCannotLoadIt() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--cluster-shared", "functions");
                Connection client = Connection.to(cluster.node(0).port())) {
            String releasedId;
            try (RedisServer released = RedisServer.run(Programs.version03().resolve("bin/granary-server").toString(),
                    "--cluster-enabled", "yes", "--cluster-shared", "functions")) {
                assertThat(released.ask("FUNCTION", "LOAD", LIBRARY).text()).contains("nonexistent global variable 'server'");
                releasedId = released.ask("CLUSTER", "MYID").text();
                client.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(released.port()));
                await().until(() -> client.cli("CLUSTER", "NODES").contains(releasedId));

                // the node lists a member just before it notes its version
                await().untilAsserted(() -> {
                    client.ask("FUNCTION", "FLUSH");
                    assertThat(client.ask("FUNCTION", "LOAD", LIBRARY).text())
                            .isEqualTo("ERR this library needs version 0.4.0 on all nodes of the cluster");
                });
                assertThat(client.ask("FUNCTION", "LIST").items()).isEmpty();
            }
            client.ask("CLUSTER", "FORGET", releasedId);
            await().untilAsserted(() -> assertThat(client.ask("FUNCTION", "LOAD", LIBRARY).text()).isEqualTo("mill"));
        }
    }
}
