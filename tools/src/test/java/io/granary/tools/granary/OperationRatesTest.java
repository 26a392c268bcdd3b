package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Commands a second, as {@code top} counts them. */
@Tag("system")
class OperationRatesTest {

    private static final Access ACCESS = new Access(null, "open sesame", 10_000);
    private static final long SECOND_NS = 1_000_000_000;
    private static final int COMMANDS = 50;

    /** The node is asked under another name than the cluster knows, and yet only once. */
    @Test
    void ourOwnQuestionsDoNotCount() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(3, "--requirepass", ACCESS.password())) {
            Address seed = new Address("localhost", cluster.node(0).port());
            OperationRates rates = new OperationRates(ACCESS);
            Survey.spreadingFrom(List.of(seed), ACCESS).reports().forEach(node -> rates.since(node, 0));
            try (Connection client = Connection.open(seed, ACCESS)) {
                for (int i = 1; i < COMMANDS; i++) {   // the first was AUTH
                    client.call("PING");
                }
            }

            for (NodeReport node : Survey.spreadingFrom(List.of(seed), ACCESS).reports()) {
                assertThat(rates.since(node, 2 * SECOND_NS)).isEqualTo(node.address().port() == seed.port() ? COMMANDS / 2 : 0);
            }
        }
    }
}
