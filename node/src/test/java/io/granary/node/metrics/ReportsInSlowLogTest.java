package io.granary.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Reports such as INFO are slow right after the start of the JVM. They must not fill the slow log. */
class ReportsInSlowLogTest {

    private static List<String> logged(Connection client) {
        return client.ask("SLOWLOG", "GET", "-1").items().stream()
                .map(entry -> entry.items().get(3).items().getFirst().text()).toList();
    }

    @Test
    void theFirstHundredCallsOfAReportAreLeftOutAndNoOtherCommandIs() {
        try (TestNode node = TestNode.start("--slowlog-log-slower-than", "1", "--io-threads", "1");
                Connection client = node.connect()) {
            client.ask("SET", "key", "value");
            for (int i = 0; i < 100; i++) {
                client.ask("CLIENT", "LIST");
            }
            assertThat(logged(client)).contains("SET").doesNotContain("CLIENT");

            client.ask("CLIENT", "LIST");

            assertThat(logged(client)).contains("CLIENT");
        }
    }

    @Test
    void zeroStillLogsEverything() {
        try (TestNode node = TestNode.start("--slowlog-log-slower-than", "0"); Connection client = node.connect()) {
            client.ask("INFO");

            assertThat(logged(client)).contains("INFO");
        }
    }
}
