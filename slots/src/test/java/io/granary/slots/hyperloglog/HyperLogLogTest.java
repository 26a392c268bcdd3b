package io.granary.slots.hyperloglog;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.Conversation;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** HyperLogLogs that grow from nothing to the dense form have the bytes that redis-server gives them. */
final class HyperLogLogTest {

    private static final int STEPS = 60;

    private static String elements(SplittableRandom random) {
        StringBuilder elements = new StringBuilder();
        for (int i = random.nextInt(100); i >= 0; i--) {
            elements.append(' ').append(random.nextInt(20_000));
        }
        return elements.toString();
    }

    private static void ask(String request, Conversation... servers) {
        List<byte[]> words = CommandLine.split(request);
        assertThat(servers[0].ask(words)).as(request).isEqualTo(servers[1].ask(words));
    }

    @Test
    @Tag("system")
    @Tag("seeded")
    void theyHaveTheBytesOfRedis() {
        try (RedisServer server = RedisServer.start(); InProcess granary = new InProcess(false, System.currentTimeMillis())) {
            Connection redis = server.connection();
            for (long seed : Seeds.of(10, 50)) {
                SplittableRandom random = new SplittableRandom(seed);
                ask("FLUSHALL", redis, granary);
                for (int i = 0; i < STEPS; i++) {
                    String key = random.nextBoolean() ? "a" : "b";
                    ask("PFADD " + key + elements(random), redis, granary);
                    ask("GET " + key, redis, granary);
                    ask("PFCOUNT " + key, redis, granary);
                }
                ask("PFCOUNT a b", redis, granary);
                ask("PFADD c" + elements(random), redis, granary);
                ask("PFMERGE c c d", redis, granary);
                ask("GET c", redis, granary);
                ask("PFMERGE c a b", redis, granary);
                ask("GET c", redis, granary);
            }
        }
    }
}
