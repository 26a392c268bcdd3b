package io.granary.node.condition;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.kit.TestNode;
import io.granary.node.process.MemoryBudget;
import io.granary.node.system.Clock;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node says at once if {@code maxmemory} does not fit into its container. */
class MemoryAdviceTest {

    private static final long MEGABYTE = 1 << 20;

    @Test
    void theAdviceIsTheRuleOfTheManual() {
        assertThat(new MemoryAdvice(1024 * MEGABYTE, true).warning(900 * MEGABYTE))
                .endsWith("Set maxmemory to auto, which is 771 MB, or give the node 1167 MB.");
        assertThat(new MemoryAdvice(1024 * MEGABYTE, false).fittingBytes() / MEGABYTE).isEqualTo(358);
    }

    @Test
    void aLimitLetsTheDataHaveMostOfTheMemory() {
        MemoryBudget limited = new MemoryBudget(Configuration.of("--memory-limit", "2000mb"), null, Clock.SYSTEM);
        assertThat(MemoryAdvice.against(1600 * MEGABYTE, limited)).isNull();
        assertThat(MemoryAdvice.against(1601 * MEGABYTE, limited)).isNotNull();
        assertThat(MemoryAdvice.against(1601 * MEGABYTE, MemoryBudget.unlimited())).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"docker-compose.yml", "deploy/kubernetes/granary.conf", "packages/debian/granary.conf"})
    void noManifestStatesASecondNumber(String file) throws IOException {
        assertThat(Files.readString(Path.of("..", file))).containsPattern("maxmemory[\\s-]+auto\n");
    }

    @Test
    void aNodeLooksAtTheStartAndAfterAChange() {
        String all = "1gb";
        try (TestNode node = TestNode.start("--memory-limit", all, "--maxmemory", all); Connection client = node.connect()) {
            assertThat(node.log()).containsOnlyOnce("maxmemory does not fit");
            assertThat(client.ask("CONFIG", "SET", "maxmemory", "1mb").text()).isEqualTo("OK");
            assertThat(node.log()).containsOnlyOnce("maxmemory does not fit");
            assertThat(client.ask("CONFIG", "SET", "maxmemory", all).text()).isEqualTo("OK");
            assertThat(node.log().split("maxmemory does not fit", -1)).hasSize(3);
            assertThat(client.ask("CONFIG", "SET", "memory-limit", "0").text()).isEqualTo("OK");
            assertThat(client.ask("CONFIG", "SET", "maxmemory", "auto").text()).isEqualTo("OK");
            assertThat(node.log()).contains("maxmemory auto has no effect");
        }
    }
}
