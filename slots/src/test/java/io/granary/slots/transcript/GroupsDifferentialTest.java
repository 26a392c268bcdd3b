package io.granary.slots.transcript;

import static org.junit.jupiter.api.Assertions.fail;

import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.Conversation;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Seeds;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random requests on consumer groups get the same replies and leave the same groups here and in redis-server. */
@Tag("system")
@Tag("seeded")
class GroupsDifferentialTest {

    private static final int REQUESTS = 150;

    /** Redis 7 counts deleted entries as entries that a group has not read. */
    private static final String PROGRESS = "(\"(entries-read|lag)\"\\s+\\d+\\)) \\S.*";

    private boolean comparesProgress;

    @Test
    void randomRequestsOnGroupsAreAnsweredAsByRedisServer() {
        compare(RedisServer.start());
    }

    @Test
    void groupsHaveReadAsManyEntriesAsInRedis8() {
        comparesProgress = true;
        compare(NewerServer.REDIS.start());
    }

    private void compare(RedisServer reference) {
        try (RedisServer server = reference; InProcess granary = new InProcess(false, System.currentTimeMillis())) {
            Connection redis = server.connection();
            for (long seed : Seeds.of(20, 500)) {
                List<String> requests = new RandomGroupCommands(seed).next(REQUESTS);
                if (difference(requests, redis, granary) != null) {
                    List<String> shrunk = Shrinking.of(requests, less -> difference(less, redis, granary) != null);
                    fail("seed " + seed + ":\n> " + String.join("\n> ", shrunk) + "\n" + difference(shrunk, redis, granary));
                }
            }
        }
    }

    /** How the replies or the data differ, or null. */
    private @Nullable String difference(List<String> requests, Connection redis, InProcess granary) {
        redis.ask(CommandLine.split("FLUSHALL"));
        granary.ask(CommandLine.split("FLUSHALL"));
        List<String> all = new ArrayList<>(requests);
        for (String key : List.of("a", "b")) {
            all.addAll(List.of("XRANGE " + key + " - +", "XINFO GROUPS " + key, "XPENDING " + key + " g", "XPENDING " + key + " h",
                    "XPENDING " + key + " g - + 100", "XPENDING " + key + " g IDLE 50000 - + 100",
                    "XPENDING " + key + " h - + 100 x"));
        }
        for (String request : all) {
            String expected = ask(redis, request);
            String received = ask(granary, request);
            if (!expected.equals(received)) {
                return "> " + request + "\nredis-server: " + expected + "\nhere:         " + received;
            }
        }
        return null;
    }

    /**
     * The reply, but for the times since the last delivery, since those that matter differ by more than any delay; and for the
     * number of consumers, since Redis 7.0 does not create those that claim nothing.
     */
    private String ask(Conversation server, String request) {
        Frame reply = server.ask(CommandLine.split(request));
        String text = CliText.of(reply);
        if (request.startsWith("XINFO GROUPS")) {
            String compared = text.replaceAll("(\"consumers\"\\s+4\\) \\(integer\\)) \\d+", "$1");
            return comparesProgress ? compared : compared.replaceAll(PROGRESS, "$1");
        }
        return request.matches("XPENDING \\S+ \\S+ .*") && !reply.isError()
                ? text.replaceAll("3\\) \\(integer\\) \\d+", "3) time") : text;
    }
}
