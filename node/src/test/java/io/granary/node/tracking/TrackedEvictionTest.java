package io.granary.node.tracking;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TrackedEvictionTest {

    @ParameterizedTest
    @CsvSource({"CLIENT TRACKING ON, invalidate", "CLIENT TRACKING ON NOLOOP, invalidate", "SUBSCRIBE __keyevent@0__:evicted, message"})
    void aClientIsToldWhenItsLastWriteEvictsAKey(String request, String message) {
        try (TestNode node = TestNode.start("--maxmemory", "1mb", "--maxmemory-policy", "volatile-lru", "--notify-keyspace-events", "Ee");
                Connection client = Connection.raw(node)) {
            client.cli("HELLO", "3");
            client.cli("SET", "cached", "v", "EX", "1000");
            client.cli(request.split(" "));
            client.cli("GET", "cached");
            client.request("SETRANGE", "large", "2000000", "x");
            assertThat(Stream.generate(client::reply).limit(2)).anyMatch(reply -> reply.contains(message) && reply.contains("cached"));
        }
    }
}
