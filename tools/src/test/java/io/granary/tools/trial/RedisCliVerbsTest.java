package io.granary.tools.trial;

import org.junit.jupiter.api.Tag;

/** {@code redis-cli --cluster} on a cluster of ours. */
@Tag("soak")
class RedisCliVerbsTest extends RedisCliVerbs {

    @Override
    Program other(Program ours) {
        return ours;
    }
}
