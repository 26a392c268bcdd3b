package io.granary.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How a backup notices that keys move one by one while its snapshots begin. */
@Tag("system")
class CommonMomentTest {

    private static final int TIMEOUT_MS = 5000;

    @Test
    void aKeyThatMovesChangesTheCountInAllDatabases() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--cluster-databases", "3");
                Connection source = Connection.open(Address.parse(cluster.node(0).address()), TIMEOUT_MS);
                Connection target = Connection.open(Address.parse(cluster.node(1).address()), TIMEOUT_MS)) {
            source.call("SET", "{06S}", "of 0");
            source.call("SELECT", 2);
            source.call("SET", "{06S}", "of 2");
            target.call("CLUSTER", "SETSLOT", 0, "IMPORTING", cluster.node(0).id().hex());
            source.call("CLUSTER", "SETSLOT", 0, "MIGRATING", cluster.node(1).id().hex());
            Access access = Access.within(TIMEOUT_MS);
            List<Address> nodes = cluster.nodes().stream().map(node -> Address.parse(node.address())).toList();
            // the key of database 2 counts in database 0, too
            assertThat(CommonMoment.keysOfOpenSlots(Survey.of(nodes, access), access)).isEqualTo(Map.of(0, 3));
            source.call("MIGRATE", "127.0.0.1", cluster.node(1).port(), "{06S}", 2, TIMEOUT_MS);
            assertThat(CommonMoment.keysOfOpenSlots(Survey.of(nodes, access), access)).isEqualTo(Map.of(0, 1));
        }
    }
}
