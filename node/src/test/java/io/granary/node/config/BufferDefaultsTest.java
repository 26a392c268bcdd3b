package io.granary.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BufferDefaultsTest {

    private static final long MB = 1 << 20;

    @Test
    void aLargeContainerHasTheDefaultsOfRedis() {
        BufferDefaults defaults = new BufferDefaults(4096 * MB);
        assertThat(defaults.output()).isEqualTo("normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60");
        assertThat(defaults.queryBytes()).isEqualTo(1024 * MB);
    }

    @Test
    void aSmallContainerGivesEachBufferAShare() {
        BufferDefaults defaults = new BufferDefaults(256 * MB);
        assertThat(OutputBufferLimits.of(defaults.output())).containsExactly(new OutputBufferLimits.Limit(0, 0, 0),
                new OutputBufferLimits.Limit(64 * MB, 16 * MB, 60), new OutputBufferLimits.Limit(16 * MB, 4 * MB, 60));
        assertThat(defaults.queryBytes()).isEqualTo(64 * MB);
    }
}
