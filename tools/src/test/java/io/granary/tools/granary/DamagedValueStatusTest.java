package io.granary.tools.granary;

import static io.granary.node.ValueDamage.KEY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.ValueDamage;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("system")
class DamagedValueStatusTest {

    @Test
    void statusNamesTheKeyUntilItIsRemoved() {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes", "--save", ""); Connection client = node.connect()) {
            String address = "127.0.0.1:" + node.port();
            client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> !client.ask("HSET", KEY, ValueDamage.TEXT, "value").isError());
            ValueDamage.spoil(node);
            assertThat(client.cli("HGETALL", KEY)).contains("is damaged");

            assertThat(Run.of("status", address).out()).contains("\"" + KEY + "\" in database 0", "DEL or SET");

            client.ask("DEL", KEY);
            assertThat(Run.expecting(0, "status", address).out()).doesNotContain(KEY);
        }
    }
}
