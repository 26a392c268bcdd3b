package io.granary.tools.loader;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class TargetNodesTest {

    private static final int TIMEOUT_MS = 30_000;
    private static final byte[] KEY = {'k'};

    @Test
    void aNodeHasOneConnectionHoweverOftenTheOwnersAreLookedUp() throws IOException {
        Access access = new Access(null, null, TIMEOUT_MS);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1);
                TargetNodes nodes = new TargetNodes(
                        Survey.spreadingFrom(List.of(Address.parse(cluster.node(0).address())), access), access)) {
            TargetDatabase database = new TargetDatabase(TargetDatabase.CLUSTER, 0);
            Connection connection = nodes.connection(database, KEY);
            nodes.refresh();
            assertThat(nodes.connection(database, KEY)).isSameAs(connection);
        }
    }
}
