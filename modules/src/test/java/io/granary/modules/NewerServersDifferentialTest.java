package io.granary.modules;

import static org.junit.jupiter.api.Assertions.fail;

import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.Conversation;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.transcript.SharedCommands;
import io.granary.slots.transcript.Shrinking;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Random requests for all commands on data get the same replies here as from Redis 8 and Valkey 9, and leave the same data. Only requests
 * that the other server accepts are compared: the transcripts contain the errors.
 */
@Tag("system")
@Tag("seeded")
class NewerServersDifferentialTest {

    private static final int REQUESTS = 15;

    /** Commands that reply by chance, depend on the time, or show how the server stores or formats a value. */
    private static final Set<String> SKIPPED = Set.of(
            "ARINFO", "DUMP", "GEOPOS", "HEXPIREAT", "HPTTL", "HRANDFIELD", "HTTL", "LSET", "PTTL", "RANDOMKEY", "SCAN", "SPOP",
            "SRANDMEMBER", "TTL", "VADD", "VINFO", "VLINKS", "VRANDMEMBER", "XAUTOCLAIM", "XCLAIM", "XPENDING", "ZRANDMEMBER",
            "OBJECT ENCODING", "OBJECT FREQ", "OBJECT IDLETIME", "OBJECT REFCOUNT", "XINFO CONSUMERS", "XINFO STREAM");

    /**
     * Options with which replies depend on the time or on the order of a set, are formatted by the server, or have known differences: the
     * latest expiry of a field, and regular expressions.
     */
    private static final Predicate<String> COMPARABLE = Predicate.not(
            request -> Stream.of(" EXAT ", " WITHCOORD", " RE ", " IDLE ", " CLAIM ", " BY ").anyMatch(request::contains)
                    || request.matches("(hpexpireat \\S+|h[gs]etex .* PXAT) 9223372036854775807 .*"));

    /** Requests that Redis 8 has corrected, and Valkey has not: a large ENTRIESREAD, a negative offset, and a deleted last entry. */
    private static final Predicate<String> CORRECTED = Pattern.compile(" ENTRIESREAD |^z.* LIMIT -|^xread .* \\+").asPredicate();

    private static final Set<String> IN_ANY_ORDER = Set.of(
            "HGETALL", "HKEYS", "HSCAN", "HVALS", "KEYS", "SCAN", "SDIFF", "SINTER", "SMEMBERS", "SSCAN", "SUNION");

    /** What differs between two servers, with the requests that lead there. */
    private record Difference(String request, String expected, String received) {

        @Override
        public String toString() {
            return "> " + request + "\nother server: " + expected + "\nhere:         " + received;
        }
    }

    private static Difference difference(List<String> requests, Connection other, InProcess granary) {
        for (Conversation server : List.of(other, granary)) {
            server.ask(CommandLine.split("FLUSHALL"));
        }
        for (String request : requests) {
            Frame expected = other.ask(CommandLine.split(request));
            if (expected.isError() || scansTable(request, other)) {
                continue;
            }
            Frame received = granary.ask(CommandLine.split(request));
            // Valkey checks the conditions of HSETEX before its time; Redis and Granary check the time first
            boolean timeFirst = request.startsWith("hsetex ") && CliText.of(expected).equals("(integer) 0")
                    && received.isError() && received.text().startsWith("ERR invalid expire time");
            if (!timeFirst && !text(request, expected).equals(text(request, received))) {
                return new Difference(request, CliText.of(expected), CliText.of(received));
            }
        }
        return null;
    }

    /** Which elements of a hash table a step of a scan returns depends on the server. */
    private static boolean scansTable(String request, Connection other) {
        return request.matches("[hsz]scan .*")
                && CliText.of(other.ask("OBJECT", "ENCODING", request.split(" ")[1])).matches(".*(hashtable|skiplist).*");
    }

    /** The reply without the order that it may have, and without times of today. */
    private static String text(String request, Frame reply) {
        String text = CliText.of(reply).replaceAll("\\b[12]\\d{9,12}(-\\d+)?\\b", "TIME");
        String command = request.split(" ")[0].toUpperCase(Locale.ROOT);
        return IN_ANY_ORDER.contains(command)
                ? Arrays.stream(text.split("\n")).map(line -> line.replaceAll("^[ \\d)~#]*", "")).sorted().collect(Collectors.joining("\n"))
                : text;
    }

    @ParameterizedTest
    @EnumSource
    void requestsForAllCommandsAreAnsweredAsByNewerServers(NewerServer program) {
        try (RedisServer server = program.start(); InProcess granary = WithModules.server(false, System.currentTimeMillis())) {
            Connection other = server.connection();
            SharedCommands commands = SharedCommands.with(DataCommands.FAMILIES, other, SKIPPED);
            for (long seed : Seeds.of(20, 1000)) {
                List<String> requests = Stream.concat(commands.requests(seed, REQUESTS).stream(), commands.questions().stream())
                        .filter(COMPARABLE).filter(request -> program != NewerServer.VALKEY || !CORRECTED.test(request)).toList();
                if (difference(requests, other, granary) != null) {
                    List<String> shrunk = Shrinking.of(requests, less -> difference(less, other, granary) != null);
                    fail("seed " + seed + ":\n> " + String.join("\n> ", shrunk) + "\n" + difference(shrunk, other, granary));
                }
            }
        }
    }
}
