package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.SlotSet;
import io.granary.slots.kit.Connection;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The commands of a node that edit many compressed values or leaves under one lock. */
@Tag("system")
class CompressedCommandsTest {

    @Test
    void aScriptThatReadsAndShortensAllKeysDoesNotInflateThem() {
        try (TestNode node = TestNode.start("--compression", "yes"); Connection client = node.connect()) {
            // the tick that turns compression on also sets the budget for reopened values
            await().until(node.node().keyspace().compression()::isOn);
            ForcedCompression.apply(node.node(), SlotSet.ALL, "");
            String growth = client.ask("EVAL", """
                    local function used() return redis.call('INFO', 'memory'):match('used_memory:(%d+)') end
                    local before = used()
                    for i = 1, 3000 do redis.call('HSET', i, 'a', 1, 'b', string.rep('x', 8000)) end
                    for i = 1, 3000 do redis.call('HGET', i, 'a') redis.call('EXPIRE', i, 1000) redis.call('HDEL', i, 'a') end
                    return used() - before""", "0").text();
            // 24 MB when plain; the node's first tick may restore the budget of 8 MB for open values
            assertThat(Long.parseLong(growth)).isBetween(1L, 9L << 20);
            assertThat(client.ask("HGET", "1", "b").text()).isEqualTo("x".repeat(8000));
        }
    }

    @Test
    void aRestoredListOrStreamIsEqualAndCompressed() {
        try (TestNode node = TestNode.start("--compression", "yes"); Connection client = node.connect()) {
            ForcedCompression.apply(node.node(), SlotSet.ALL, "");
            for (String addition : List.of("'RPUSH', 'original'", "'XADD', 'original', '*', 'f'")) {
                client.ask("DEL", "original", "copy");
                assertThat(client.ask("EVAL", """
                        for i = 1, 2000 do redis.call(%s, i .. string.rep('x', 1000)) end
                        return redis.call('RESTORE', 'copy', 0, redis.call('DUMP', 'original'))""".formatted(addition), "0").text())
                        .isEqualTo("OK");
                assertThat(client.cli("DEBUG", "DIGEST-VALUE", "copy")).startsWith("1) ")
                        .isEqualTo(client.cli("DEBUG", "DIGEST-VALUE", "original"));
                assertThat(Long.parseLong(client.ask("MEMORY", "USAGE", "copy").text())).isLessThan(200_000);
            }
        }
    }
}
