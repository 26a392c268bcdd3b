package io.granary.node.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.Arrays;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Limits that redis-server does not have. */
final class OwnLimitsTest {

    private static final int MEGABYTE = 1 << 20;

    private final TestNode server = TestNode.start();
    private final Connection operator = server.connect();
    private final Connection client = Connection.raw(server);

    @AfterEach
    void stop() {
        client.close();
        operator.close();
        server.close();
    }

    /** The heap is smaller than the longest key. */
    @Test
    @Tag("system")
    void aVeryLongKeyHasNoEvents() {
        operator.configure("notify-keyspace-events", "E$");
        try (Connection subscriber = Connection.raw(server)) {
            subscriber.cli("SUBSCRIBE", "__keyevent@0__:set");
            client.cli("SET", "k".repeat(17 * MEGABYTE), "v");
            client.cli("SET", "k", "v");
            assertThat(subscriber.reply()).endsWith("\"k\"");
        }
    }

    @Test
    void noStringIsLongerThanARecordHolds() {
        operator.configure("proto-max-bulk-len", "4gb");
        assertThat(client.cli("SETRANGE", "k", "2200000000", "x"))
                .isEqualTo("(error) ERR string exceeds maximum allowed size (proto-max-bulk-len)");
        assertThat(client.cli("EXISTS", "k")).isEqualTo("(integer) 0");
    }

    @Test
    void argumentsOfConfigMayBeTooLong() {
        String[] request = new String[12];
        Arrays.fill(request, "x".repeat(MEGABYTE));
        request[0] = "CONFIG";
        request[1] = "GET";
        assertThat(client.cli(request)).isEqualTo("(error) ERR the arguments are longer than this command takes");
        request[1] = "SET";
        assertThat(client.cli(request)).isEqualTo("(error) ERR the arguments are longer than this command takes");
    }
}
