package io.granary.node.condition;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.node.system.Machine;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node says at once if {@code maxmemory} does not fit into its container. */
class MemoryAdviceTest {

    private static final long MEGABYTE = 1 << 20;

    @Test
    void theAdviceIsTheRuleOfTheManual() {
        assertThat(MemoryAdvice.of(51 * MEGABYTE, 256 * MEGABYTE)).isNull();
        assertThat(MemoryAdvice.of(52 * MEGABYTE, 256 * MEGABYTE)).contains("Set maxmemory to 51mb or less");
        assertThat(MemoryAdvice.of(MEGABYTE, 100 * MEGABYTE)).contains("Give the node more memory");
        assertThat(MemoryAdvice.of(0, 256 * MEGABYTE)).contains("maxmemory is not set", "Set maxmemory to 51mb or less");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            docker-compose.yml             | - --maxmemory\\s+- | docker-compose.yml                 | mem_limit:
            deploy/kubernetes/granary.conf | maxmemory          | deploy/kubernetes/statefulset.yaml | limits: .memory:
            docs/operating/setup.md        | maxmemory          | docs/operating/setup.md            | MemoryMax=
            packages/debian/granary.conf   | '# maxmemory'      | packages/debian/granary.service    | '# MemoryMax='
            """)
    void eachManifestFollowsTheRule(String configuration, String maxmemory, String manifest, String limit) throws IOException {
        assertThat(MemoryAdvice.of(bytes(configuration, maxmemory), bytes(manifest, limit))).isNull();
    }

    /** The size after the beginning of a line. */
    private static long bytes(String file, String beginning) throws IOException {
        Matcher size = Pattern.compile("(?mi)^ *" + beginning + " *(\\d+)([mg])").matcher(Files.readString(Path.of("..", file)));
        assertThat(size.find()).as(beginning + " in " + file).isTrue();
        return Long.parseLong(size.group(1)) * MEGABYTE * (size.group(2).equalsIgnoreCase("g") ? 1024 : 1);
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
