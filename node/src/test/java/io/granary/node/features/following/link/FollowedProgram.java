package io.granary.node.features.following.link;

import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;

/** The servers that these tests follow. Their sample values need Redis 7, so only the tests in {@code tools} follow Redis 6.2. */
enum FollowedProgram {

    REDIS_7, REDIS_8, VALKEY_9;

    RedisServer start(String... directives) {
        return switch (this) {
            case REDIS_7 -> RedisServer.start(directives);
            case REDIS_8 -> NewerServer.REDIS.start(directives);
            case VALKEY_9 -> NewerServer.VALKEY.start(directives);
        };
    }
}
