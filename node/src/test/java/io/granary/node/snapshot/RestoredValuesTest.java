package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** DUMP and RESTORE keep a value that is written and read in several parts. */
@Tag("system")
class RestoredValuesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            call('RPUSH', 'k', n, n - 1, -n, -n - 1, text)                          | LRANGE k 0 -1
            call('SADD', 'k', n, -n - 1, i, text)                                   | SORT k ALPHA
            call('HSET', 'k', i, text) call('HEXPIRE', 'k', 9000, 'FIELDS', 1, n)   | DEBUG DIGEST-VALUE k
            call('XADD', 'k', i, 'f', n) redis.pcall('XGROUP', 'CREATE', 'k', 'g', 0) \
            call('XREADGROUP', 'GROUP', 'g', i % 2, 'STREAMS', 'k', '>')            | XINFO STREAM k FULL COUNT 0
            """)
    void aRestoredValueEqualsItsSource(String addition, String query) {
        try (TestNode node = TestNode.start("--enable-debug-command", "yes"); Connection client = Connection.raw(node)) {
            String fill = "local call = redis.call for i = 1, 1000 do local n, text = 2 ^ (i % 40), string.rep('x', i % 70) ";
            assertThat(client.cli("EVAL", fill + addition + " end", "1", "k")).isEqualTo("(nil)");
            String before = client.cli(query.split(" "));

            assertThat(client.cli("EVAL", "return redis.call('RESTORE', 'k', 0, redis.call('DUMP', 'k'), 'REPLACE')", "1", "k"))
                    .isEqualTo("OK");

            assertThat(client.cli(query.split(" "))).doesNotStartWith("(error)").isEqualTo(before);
        }
    }
}
