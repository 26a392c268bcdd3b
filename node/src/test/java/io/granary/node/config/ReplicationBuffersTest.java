package io.granary.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ReplicationBuffersTest {

    private static final long MB = 1 << 20;
    private static final long GB = 1 << 30;

    /** The backlog, the hard limit and the soft limit on a machine with 256 GB. */
    private static List<Long> fitted(Configuration configuration, long dataBytes) {
        new ReplicationBuffers(configuration, () -> 256 * GB).fit(dataBytes);
        OutputBufferLimits.Limit limit = OutputBufferLimits.of(configuration.text("client-output-buffer-limit").value()).get(1);
        return List.of(configuration.number("repl-backlog-size").value(), limit.hard(), limit.soft());
    }

    @Test
    void theDefaultsFollowMaxmemoryOrElseTheData() {
        assertThat(fitted(Configuration.of("--maxmemory", "64gb"), 0)).containsExactly(256 * MB, 16 * GB, 8 * GB);
        Configuration unlimited = Configuration.initial();
        assertThat(fitted(unlimited, 9 * GB)).containsExactly(32 * MB, 2 * GB, GB);
        assertThat(unlimited.rawValue("repl-backlog-size")).isEqualTo("1048576");
        assertThat(fitted(unlimited, MB)).startsWith(MB);
    }

    @Test
    void theBuffersFitBesideTheData() {
        assertThat(fitted(Configuration.initial(), 240 * GB)).containsExactly(32 * MB, 2 * GB, GB);
    }

    @Test
    void aValueOfTheOperatorHoldsEvenIfItEqualsTheDefault() throws BadValueException {
        Configuration configuration = Configuration.of("--maxmemory", "64gb", "--repl-backlog-size", "1mb");
        assertThat(fitted(configuration, 0)).containsExactly(MB, 16 * GB, 8 * GB);
        configuration.set(List.of("client-output-buffer-limit", "replica 256mb 64mb 60"), true);
        assertThat(fitted(configuration, 0)).containsExactly(MB, 256 * MB, 64 * MB);
    }
}
