package io.granary.lua;

import io.granary.lua.interpreter.Chunk;
import io.granary.lua.interpreter.LuaEngine;
import io.granary.lua.library.cjson.JsonSettings;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Runs scripts as Redis does, with protected globals, and tells the results as one text. */
final class ScriptRunner {

    /**
     * A script that runs another one, which is its first argument, and returns the texts of all results. It runs here and in
     * redis-server, so that both tell them in the same way.
     */
    static final String WRAPPER = """
            local chunk, message = loadstring(ARGV[1], '@script')
            if not chunk then return 'syntax error: ' .. message end
            local function show(ok, ...)
                local texts = {}
                for i = 1, select('#', ...) do texts[i] = tostring((select(i, ...))) end
                return (ok and '' or 'error: ') .. table.concat(texts, ' ')
            end
            return show(pcall(chunk))
            """;

    private static final int LARGE_BYTES = 8 << 20;

    /** Enough for the depth that Redis allows. */
    private static final long STACK_BYTES = 64 << 20;

    private final LuaEngine engine;
    private final LuaTable arguments = new LuaTable();
    private final LuaFunction wrapper;

    ScriptRunner() {
        this(new Host());
    }

    ScriptRunner(LuaHost host) {
        engine = newEngine(host);
        LuaTable globals = engine.newGlobals();
        globals.set("ARGV", arguments);
        protect(globals);
        wrapper = Chunk.parse(LuaString.of(WRAPPER), "@user_script", _ -> { }).toFunction(globals);
    }

    /** Redis makes unknown globals an error, and its tables read-only. */
    private static void protect(LuaTable globals) {
        LuaTable metatable = new LuaTable();
        metatable.set("__index", new JavaFunction(call -> {
            throw call.error("Script attempted to access nonexistent global variable '" + call.string(2) + "'");
        }));
        globals.setMetatable(metatable);
        for (int at = globals.after(-1); at >= 0; at = globals.after(at)) {
            if (globals.valueAt(at) instanceof LuaTable library && library != globals) {
                library.setReadOnly(!globals.keyAt(at).equals(LuaString.of("ARGV")));
            }
        }
        globals.setReadOnly(true);
    }

    /** The results of a script, or its error, as text. Bytes are characters. */
    String run(String script) {
        arguments.setIndex(1, LuaString.of(script));
        FutureTask<Object> results = new FutureTask<>(() -> Results.first(engine.run(wrapper)));
        new Thread(null, results, "script", STACK_BYTES).start();
        try {
            return withoutAddresses(new String(((LuaString) results.get()).bytes(), StandardCharsets.ISO_8859_1));
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Addresses differ, and so does the sign of NaN between processors. */
    static String withoutAddresses(String results) {
        return results.replaceAll("0x[0-9a-f]{8,}", "0x...").replace("-nan", "nan");
    }

    /** Allows everything but very large strings and tables. */
    static class Host implements LuaHost {

        @Override
        public void check() {
            // Tests end by themselves.
        }

        @Override
        public void reserve(long bytes) {
            if (bytes > LARGE_BYTES) {
                throw new LuaError("not enough memory");
            }
        }

        @Override
        public double processorSeconds() {
            return 0.5;
        }
    }

    /** An engine with the default settings of {@code cjson}. */
    static LuaEngine newEngine(LuaHost host) {
        return new LuaEngine(host, new JsonSettings());
    }
}
