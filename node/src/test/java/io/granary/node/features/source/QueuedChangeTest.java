package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.sources.Row;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class QueuedChangeTest {

    @Test
    void theVersionOfAnEntryIsReadWithoutItsValue() {
        byte[] value = "lamp".getBytes(StandardCharsets.US_ASCII);
        for (long version : new long[] {1, 9_100_000_000_000_000_000L, Long.MAX_VALUE}) {
            assertThat(QueuedChange.version(new QueuedChange(version, new Row.Fields(Map.of("name", value)), true).encode()))
                    .isEqualTo(version);
            assertThat(QueuedChange.version(new QueuedChange(version, null, true).encode())).isEqualTo(version);
        }
        assertThat(QueuedChange.version(value)).isZero();
    }
}
