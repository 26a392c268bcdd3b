package io.granary.lua;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.lua.interpreter.Chunk;
import io.granary.lua.interpreter.LuaEngine;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the host sees of scripts. */
class LuaEngineTest {

    /** Ends a script from a check. */
    private static final class Killed extends RuntimeException {

        private static final long serialVersionUID = 1;
    }

    private static LuaFunction function(LuaEngine engine, String script) {
        return Chunk.parse(LuaString.of(script), "@user_script", _ -> { }).toFunction(engine.newGlobals());
    }

    private static LuaEngine killing() {
        return ScriptRunner.newEngine(new ScriptRunner.Host() {
            @Override
            public void check() {
                throw new Killed();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "while true do end",
        "repeat until false",
        "for i = 1, 1 / 0 do end",
        "while true do pcall(function() while true do end end) end",
        "local function f() return f() end f()",
        "for _ in pairs(setmetatable({}, {})) do end local t = {1} while true do for _ in ipairs(t) do end end",
        "return ('a'):rep(100000):find('.-.-.-b')",
        "local t = {} for i = 1, 1000 do t[i] = i end while true do table.sort(t) end",
        "local s = ('x'):rep(100000) while true do s:upper() end",
        "while true do ('x'):rep(100) end"})
    void theHostCanEndAnyScript(String script) {
        LuaEngine engine = killing();
        LuaFunction function = function(engine, script);
        assertThrows(Killed.class, () -> engine.run(function));
    }

    @Test
    void aShortScriptIsNotChecked() {
        LuaEngine engine = killing();
        assertEquals(5050.0, engine.run(function(engine, "local s = 0 for i = 1, 100 do s = s + i end return s")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"return ('x'):rep(2^31 - 1)", "local s = 'x' while true do s = s .. s end",
        "local t = {} for i = 1, 1e9 do t[i] = i end", "local t = {} for i = 1, 1e9 do t[-i] = i end"})
    void theHostIsAskedBeforeLargeAllocations(String script) {
        LuaEngine engine = ScriptRunner.newEngine(new ScriptRunner.Host());
        LuaFunction function = function(engine, script);
        assertEquals("not enough memory", assertThrows(LuaError.class, () -> engine.run(function)).getMessage());
    }

    @Test
    void aLongStringIsBuiltFromPartsOfAnySize() {
        LuaEngine engine = ScriptRunner.newEngine(new ScriptRunner.Host());
        assertEquals(true, engine.run(function(engine, """
                local parts, whole = {}, ''
                for i = 1, 40 do
                    parts[i] = string.rep(string.char(64 + i), i % 8 == 0 and 300000 or i ^ 3)
                    whole = whole .. parts[i]
                end
                return table.concat(parts) == whole and cjson.decode(cjson.encode(whole)) == whole""")));
    }

    /** Few steps can allocate much: without a check, large constructors would fill the heap. */
    @Test
    void theHostIsCalledAfterSomeMegabytesOfSmallTables() {
        AtomicInteger checks = new AtomicInteger();
        LuaEngine engine = ScriptRunner.newEngine(new ScriptRunner.Host() {
            @Override
            public void check() {
                checks.incrementAndGet();
            }
        });
        String tables = "{{}, {}, {}, {}, {}, {}, {}, {}, {}, {}}, ".repeat(100);
        engine.run(function(engine, "for i = 1, 1000 do local t = {" + tables + "} end"));
        assertTrue(checks.get() > 10, checks + " checks for 50 MB");
    }

    @Test
    void anErrorTellsWhereItWasRaised() {
        LuaEngine engine = ScriptRunner.newEngine(new ScriptRunner.Host());
        LuaFunction function = function(engine, "local t = {err = 'x'}\nerror(t)");
        LuaError error = assertThrows(LuaError.class, () -> engine.run(function));
        assertEquals("@user_script", error.source());
        assertEquals(2, error.line());
        assertTrue(error.value() instanceof LuaTable);
    }

    @Test
    void aFunctionOfTheHostGetsArgumentsAndReturnsResults() {
        LuaEngine engine = ScriptRunner.newEngine(new ScriptRunner.Host());
        LuaTable globals = engine.newGlobals();
        globals.set("twice", new JavaFunction(call -> Results.of(call.number(1) * 2, call.string(2))));
        Chunk chunk = Chunk.parse(LuaString.of("local a, b = twice(21, 'x') return a, b"), "@user_script", _ -> { });
        Object[] results = (Object[]) engine.run(chunk.toFunction(globals));
        assertEquals(42.0, results[0]);
        assertEquals(LuaString.of("x"), results[1]);
        Chunk wrong = Chunk.parse(LuaString.of("\ntwice({})"), "@user_script", _ -> { });
        assertEquals("user_script:2: bad argument #1 to 'twice' (number expected, got table)",
                assertThrows(LuaError.class, () -> engine.run(wrong.toFunction(globals))).getMessage());
    }

    /** A stack that overflows where the JVM initializes a class would break that class for good. */
    @ParameterizedTest
    @CsvSource({"'local function f() return 1 + f() end return pcall(f)', stack overflow",
        "'local x = 1 local function f() return %s f() end return pcall(f)', stack overflow",
        "'local t = {} t.a = t return pcall(function() return t%s end)', function or expression too complex"})
    void deepNestingIsAnError(String script, String message) {
        LuaEngine engine = ScriptRunner.newEngine(new ScriptRunner.Host());
        String text = script.replace("return %s", "return " + "x + ".repeat(3000)).replace("t%s", "t" + ".a".repeat(3000));
        Object error;
        try {
            error = ((Object[]) engine.run(function(engine, text)))[1];
        } catch (LuaError raised) {
            error = raised.value();
        }
        // The place is told where there is room left on the stack to find it.
        assertThat(String.valueOf(error)).endsWith(message);
    }

    @Test
    void whatAScriptDoesToTheGlobalsOfTheEngineEndsWithIt() {
        LuaEngine engine = ScriptRunner.newEngine(new ScriptRunner.Host());
        LuaTable globals = engine.newGlobals();
        engine.run(Chunk.parse(LuaString.of("setfenv(0, {})"), "@user_script", _ -> { }).toFunction(globals));
        assertSame(globals, engine.state().globals());
    }

    @Test
    void enginesShareAChunkButNoData() {
        Chunk chunk = Chunk.parse(LuaString.of("count = (count or 0) + 1 return count"), "@user_script", _ -> { });
        LuaEngine first = ScriptRunner.newEngine(new ScriptRunner.Host());
        LuaTable globals = first.newGlobals();
        first.run(chunk.toFunction(globals));
        assertEquals(2.0, first.run(chunk.toFunction(globals)));
        LuaEngine second = ScriptRunner.newEngine(new ScriptRunner.Host());
        assertEquals(1.0, second.run(chunk.toFunction(second.newGlobals())));
    }

    @Test
    void anExceptionOfTheHostLeavesAllProtectedCalls() {
        LuaEngine engine = ScriptRunner.newEngine(new ScriptRunner.Host());
        LuaTable globals = engine.newGlobals();
        Killed killed = new Killed();
        AtomicInteger calls = new AtomicInteger();
        globals.set("stop", new JavaFunction(call -> {
            calls.incrementAndGet();
            throw killed;
        }));
        Chunk chunk = Chunk.parse(LuaString.of("pcall(pcall, stop) stop()"), "@user_script", _ -> { });
        assertSame(killed, assertThrows(Killed.class, () -> engine.run(chunk.toFunction(globals))));
        assertEquals(1, calls.get());
    }
}
