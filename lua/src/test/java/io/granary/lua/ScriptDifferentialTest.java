package io.granary.lua;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.granary.lua.interpreter.Chunk;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Seeds;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Random scripts have the same results and errors here and in redis-server. */
@Tag("system")
@Tag("seeded")
class ScriptDifferentialTest {

    /** A script that returns the syntax error of another one. */
    private static final String COMPILER = "return select(2, loadstring(ARGV[1], '@script')) or 'correct'";

    @Test
    void randomScriptsHaveTheResultsOfRedisServer() {
        compare(seed -> new RandomScripts(seed).next());
    }

    @Test
    void librariesGiveRandomScriptsTheResultsOfRedisServer() {
        compare(seed -> new LibraryScripts(seed).next());
    }

    private static void compare(LongFunction<String> scripts) {
        ScriptRunner runner = new ScriptRunner();
        try (RedisServer server = RedisServer.start()) {
            for (long seed : Seeds.of(500, 5000)) {
                String script = scripts.apply(seed);
                String expected = server.ask("EVAL", ScriptRunner.WRAPPER, "0", script).text();
                assertEquals(ScriptRunner.withoutAddresses(expected), runner.run(script), "seed " + seed + ":\n" + script);
            }
        }
    }

    @Test
    void damagedScriptsHaveTheSyntaxErrorsOfRedisServer() {
        try (RedisServer server = RedisServer.start()) {
            for (long seed : Seeds.of(500, 5000)) {
                String script = new DamagedScripts(seed).next();
                String expected = server.ask("EVAL", COMPILER, "0", script).text();
                assertEquals(expected, syntaxError(script), "seed " + seed + ":\n" + script);
            }
        }
    }

    private static String syntaxError(String script) {
        try {
            Chunk.parse(LuaString.of(script), "@script", _ -> { });
            return "correct";
        } catch (LuaError error) {
            return error.getMessage();
        }
    }
}
