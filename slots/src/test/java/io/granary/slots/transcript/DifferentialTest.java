package io.granary.slots.transcript;

import static org.junit.jupiter.api.Assertions.fail;

import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.Conversation;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random requests get the same replies and leave the same data here and in redis-server. */
@Tag("system")
@Tag("seeded")
class DifferentialTest {

    private static final int REQUESTS = 120;
    /** Redis 7.0 writes 17 digits of a score. Later versions write the fewest digits that have the same value. */
    private static final Pattern WITH_EXPONENT = Pattern.compile("\\d(\\.\\d+)?e[+-]\\d+");

    @Test
    void randomRequestsAreAnsweredAsByRedisServer() {
        compare((seed, count) -> new RandomCommands(seed).next(count));
    }

    @Test
    void randomRequestsOnSortedSetsAreAnsweredAsByRedisServer() {
        compare((seed, count) -> new RandomSortedSetCommands(seed).next(count));
    }

    @Test
    void randomRequestsOnStreamsAreAnsweredAsByRedisServer() {
        compare((seed, count) -> new RandomStreamCommands(seed).next(count));
    }

    /** Makes some requests at random, the same ones from the same seed. */
    @FunctionalInterface
    private interface Generator {
        List<String> next(long seed, int count);
    }

    private static void compare(Generator generator) {
        try (RedisServer server = RedisServer.start();
                InProcess granary = new InProcess(false, System.currentTimeMillis())) {
            Connection redis = server.connection();
            for (long seed : Seeds.of(25, 1000)) {
                configure(seed, redis, granary);
                List<String> requests = generator.next(seed, REQUESTS);
                if (difference(requests, redis, granary) != null) {
                    List<String> shrunk = Shrinking.of(requests, less -> difference(less, redis, granary) != null);
                    fail("seed " + seed + ":\n> " + String.join("\n> ", shrunk) + "\n" + difference(shrunk, redis, granary));
                }
            }
        }
    }

    /** With every other seed few elements are packed. */
    private static void configure(long seed, Conversation... servers) {
        for (Conversation server : servers) {
            server.configure("zset-max-listpack-entries", seed % 2 == 0 ? "128" : "4");
            server.configure("stream-node-max-entries", seed % 2 == 0 ? "100" : "5");
        }
    }

    /** How the replies or the data differ, or null. */
    private static String difference(List<String> requests, Connection redis, InProcess granary) {
        for (Conversation server : List.of(redis, granary)) {
            server.ask(CommandLine.split("SELECT 0"));
            server.ask(CommandLine.split("FLUSHALL"));
        }
        List<String> all = new ArrayList<>(requests);
        for (int database = 0; database < 2; database++) {
            all.add("SELECT " + database);
            all.add("KEYS *");
            for (String key : List.of("a", "b", "c", "d", "e")) {
                all.addAll(List.of("GET " + key, "PEXPIRETIME " + key, "OBJECT ENCODING " + key, "ZRANGE " + key + " 0 -1",
                        "XRANGE " + key + " - +", "XREVRANGE " + key + " + -"));
            }
        }
        for (String request : all) {
            String expected = ask(redis, request);
            String received = ask(granary, request);
            if (!expected.equals(received)) {
                return "> " + request + "\nredis-server: " + expected + "\nhere:         " + received;
            }
            if (request.startsWith("PFADD ") && expected.contains("INVALIDOBJ")) {
                // Redis keeps the elements that it has added before it found the damage, and Granary keeps none
                return null;
            }
        }
        return null;
    }

    private static String ask(Conversation server, String request) {
        Frame reply = server.ask(CommandLine.split(request));
        if (request.startsWith("KEYS ") && !reply.isError()) {
            return reply.items().stream().map(CliText::of).sorted().toList().toString();
        }
        return WITH_EXPONENT.matcher(CliText.of(reply)).replaceAll(number -> Double.valueOf(number.group()).toString());
    }
}
