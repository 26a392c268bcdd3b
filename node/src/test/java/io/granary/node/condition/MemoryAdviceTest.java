package io.granary.node.condition;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.conformance.TestNode;
import io.granary.node.system.Machine;
import io.granary.slots.transcript.Connection;
import org.junit.jupiter.api.Test;

/** A node says at once if {@code maxmemory} does not fit into its container. */
class MemoryAdviceTest {

    private static final long MEGABYTE = 1 << 20;

    @Test
    void theAdviceIsTheRuleOfTheManual() {
        assertThat(MemoryAdvice.of(51 * MEGABYTE, 256 * MEGABYTE)).isNull();
        assertThat(MemoryAdvice.of(52 * MEGABYTE, 256 * MEGABYTE)).contains("Set maxmemory to 51mb or less");
        assertThat(MemoryAdvice.of(MEGABYTE, 100 * MEGABYTE)).contains("Give the node more memory");
    }

    @Test
    void aNodeLooksAtTheStartAndAfterAChange() {
        String all = Long.toString(Machine.memoryBytes());
        try (TestNode node = TestNode.start("--maxmemory", all); Connection client = node.connect()) {
            assertThat(node.log()).containsOnlyOnce("maxmemory does not fit");
            assertThat(client.ask("CONFIG", "SET", "maxmemory", "1mb").text()).isEqualTo("OK");
            assertThat(node.log()).containsOnlyOnce("maxmemory does not fit");
            assertThat(client.ask("CONFIG", "SET", "maxmemory", all).text()).isEqualTo("OK");
            assertThat(node.log().split("maxmemory does not fit", -1)).hasSize(3);
        }
    }
}
