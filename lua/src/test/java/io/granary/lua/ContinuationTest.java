package io.granary.lua;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.granary.lua.interpreter.Chunk;
import io.granary.lua.interpreter.LuaEngine;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A host can suspend a script in a check and go on with it later, also if the script runs coroutines. */
class ContinuationTest {

    private static final String LOOP = "local s = 0 for i = 1, 100000 do s = s + i end return s";
    private static final double SUM = 5000050000.0;

    private final Continuation.Scope scripts = new Continuation.Scope("script");

    @BeforeEach
    void requireContinuations() {
        assertTrue(Continuation.isAvailable(), "run with --add-exports java.base/jdk.internal.vm=ALL-UNNAMED");
    }

    private LuaEngine suspending() {
        return ScriptRunner.newEngine(new ScriptRunner.Host() {
            @Override
            public void check() {
                Continuation.suspend(scripts);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {
        LOOP,
        "local ok, s = pcall(function() " + LOOP + " end) return s",
        "return coroutine.wrap(function() " + LOOP + " end)()",
        "local co = coroutine.wrap(function() local s = 0 for i = 1, 100000 do s = s + i "
                + "if i % 1000 == 0 then coroutine.yield() end end return s end) local s repeat s = co() until s return s"})
    void aScriptGoesOnWhereItWasSuspended(String script) {
        LuaEngine engine = suspending();
        LuaFunction function = Chunk.parse(LuaString.of(script), "@user_script", _ -> { }).toFunction(engine.newGlobals());
        AtomicReference<Object> result = new AtomicReference<>();
        Continuation run = new Continuation(scripts, () -> result.set(engine.run(function)));
        int slices = 0;
        while (!run.isDone()) {
            run.run();
            slices++;
        }
        assertEquals(SUM, result.get());
        assertTrue(slices > 5, slices + " slices");
    }

    @Test
    void whatTheHostThrowsLeavesACoroutine() {
        LuaEngine engine = ScriptRunner.newEngine(new ScriptRunner.Host() {
            @Override
            public void check() {
                throw new IllegalStateException("killed");
            }
        });
        String script = "while true do pcall(coroutine.wrap(function() while true do end end)) end";
        LuaFunction function = Chunk.parse(LuaString.of(script), "@user_script", _ -> { }).toFunction(engine.newGlobals());
        assertEquals("killed", assertThrows(IllegalStateException.class, () -> engine.run(function)).getMessage());
    }
}
