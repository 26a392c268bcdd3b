package io.granary.slots.transcript;

import static org.junit.jupiter.api.Assertions.fail;

import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Conversation;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Seeds;
import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random requests are told to replicas as redis-server tells them. */
@Tag("system")
@Tag("seeded")
class PropagationDifferentialTest {

    private static final int REQUESTS = 150;
    private static final String END = "the-end";

    private int ends;
    private long nowMs = System.currentTimeMillis();

    @Test
    void randomRequestsAreToldAsByRedisServer() {
        compare(seed -> new RandomWrites(seed, false, null).next(REQUESTS));
    }

    @Test
    void changesOfStreamsAreToldAsByRedisServer() {
        compare(seed -> new RandomStreamCommands(seed).next(REQUESTS));
    }

    private void compare(LongFunction<List<String>> generator) {
        try (RedisServer server = RedisServer.start("--repl-diskless-sync", "no", "--repl-ping-replica-period", "3600",
                        "--repl-timeout", "7200");
                ReplicaStream stream = ReplicaStream.of(server.port());
                InProcess granary = new InProcess(false, nowMs)) {
            granary.record();
            // from here on both streams are in the same database
            difference(List.of(), server, stream, granary);
            for (long seed : Seeds.of(50, 500)) {
                List<String> requests = generator.apply(seed);
                if (difference(requests, server, stream, granary) != null) {
                    List<String> shrunk =
                            Shrinking.of(requests, less -> difference(less, server, stream, granary) != null);
                    fail("seed " + seed + ":\n> " + String.join("\n> ", shrunk) + "\n"
                            + difference(shrunk, server, stream, granary));
                }
            }
        }
    }

    /** How the streams differ, or null. */
    private String difference(List<String> requests, RedisServer server, ReplicaStream stream, InProcess granary) {
        long passedMs = System.currentTimeMillis() - nowMs;
        granary.advance(passedMs);
        nowMs += passedMs;
        String mark = Integer.toString(ends++);
        for (Conversation each : List.of(server.connection(), granary)) {
            each.ask(CommandLine.split("SELECT 0"));
            each.ask(CommandLine.split("FLUSHALL"));
            requests.forEach(request -> each.ask(CommandLine.split(request)));
            each.ask(CommandLine.split("SET " + END + " " + mark));
        }
        List<List<String>> expected = Propagation.normal(stream.upTo(END, mark));
        List<List<String>> told = granary.effects();
        List<List<String>> received = Propagation.normal(told.subList(0, told.size() - 1));
        return Propagation.same(expected, received)
                ? null : "redis-server: " + text(expected) + "\nhere:         " + text(received);
    }

    private static String text(List<List<String>> stream) {
        return stream.stream().map(words -> String.join(" ", words)).collect(Collectors.joining("; "));
    }
}
