package io.granary.node.conformance;

import static org.junit.jupiter.api.Assertions.fail;

import io.granary.node.kit.LiveServer;
import io.granary.slots.kit.Connection;
import io.granary.slots.transcript.Shrinking;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Random scripts that call commands return the same replies on a node and on redis-server, and the data is equal afterwards. */
@Tag("system")
@Tag("seeded")
class ScriptCallsDifferentialTest {

    private static final int SEEDS = Integer.getInteger("granary.seeds", 40);
    private static final long FIRST_SEED = Long.getLong("granary.seed", 1);
    private static final int STATEMENTS = 60;
    private static final int STATEMENTS_PER_SCRIPT = 6;

    private static final String DATA = """
            local data = {}
            for database = 0, 1 do
                redis.call('SELECT', database)
                for _, key in ipairs({'a', 'b', 'c', 'd', 'e'}) do
                    data[#data + 1] = key .. database .. ': ' .. tostring(redis.call('GET', key))
                        .. ' until ' .. redis.call('PEXPIRETIME', key)
                end
            end
            return data""";

    @ParameterizedTest
    @ValueSource(strings = {"2", "3"})
    void randomScriptsReturnWhatRedisServerReturns(String protocol) {
        try (LiveServer redisServer = LiveServer.Kind.REDIS.start(); LiveServer node = LiveServer.Kind.GRANARY.start();
                Connection redis = Connection.raw(redisServer); Connection granary = Connection.raw(node)) {
            redis.cli("HELLO", protocol);
            granary.cli("HELLO", protocol);
            for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
                List<String> statements = new RandomCallingScripts(seed).next(STATEMENTS);
                if (difference(statements, redis, granary) != null) {
                    List<String> shrunk = Shrinking.of(statements, less -> difference(less, redis, granary) != null);
                    fail("seed " + seed + ":\n" + difference(shrunk, redis, granary));
                }
            }
        }
    }

    /** Describes the difference between the replies or the data; null if there is none. */
    private static String difference(List<String> statements, Connection redis, Connection granary) {
        redis.cli("FLUSHALL");
        granary.cli("FLUSHALL");
        for (int from = 0; from < statements.size(); from += STATEMENTS_PER_SCRIPT) {
            int to = Math.min(statements.size(), from + STATEMENTS_PER_SCRIPT);
            String found = compare(RandomCallingScripts.script(statements.subList(from, to)), redis, granary);
            if (found != null) {
                return found;
            }
        }
        return compare(DATA, redis, granary);
    }

    private static String compare(String script, Connection redis, Connection granary) {
        String expected = redis.cli("EVAL", script, "0");
        String received = granary.cli("EVAL", script, "0");
        return expected.equals(received) ? null : script + "\nredis-server: " + expected + "\nhere:         " + received;
    }
}
