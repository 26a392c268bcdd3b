package io.granary.lua.interpreter;

import io.granary.lua.LuaFunction;
import io.granary.lua.LuaHost;
import io.granary.lua.LuaState;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.library.BaseLibrary;
import io.granary.lua.library.BitLibrary;
import io.granary.lua.library.CoroutineLibrary;
import io.granary.lua.library.MathLibrary;
import io.granary.lua.library.OsLibrary;
import io.granary.lua.library.StringLibrary;
import io.granary.lua.library.TableLibrary;
import io.granary.lua.library.cjson.JsonLibrary;
import io.granary.lua.library.cjson.JsonSettings;
import io.granary.lua.library.cmsgpack.MessagePackLibrary;
import io.granary.lua.library.struct.StructLibrary;

/**
 * Runs Lua for one thread. The host parses a chunk once ({@link Chunk}), gives it globals, and can then run it any number of
 * times:
 *
 * <pre>{@code
 * LuaEngine engine = new LuaEngine(host, new JsonSettings());
 * LuaTable globals = engine.newGlobals();
 * globals.set("redis", functionsOfTheHost);
 * Object results = engine.run(Chunk.parse(text, "@user_script", _ -> { }).toFunction(globals));
 * }</pre>
 */
public final class LuaEngine {

    private final LuaState state;
    private final LuaTable strings = StringLibrary.table();
    private final JsonSettings jsonSettings;

    /** @param jsonSettings the settings of {@code cjson}, which engines may share */
    public LuaEngine(LuaHost host, JsonSettings jsonSettings) {
        this.jsonSettings = jsonSettings;
        state = new LuaState(host, LuaEngine::load);
        StringLibrary.setMethods(state, strings);
    }

    private static LuaFunction load(LuaState state, LuaString text, String name, int levels) {
        state.reserve(Chunk.bytesToParse(text));
        return Chunk.parse(text, name, levels, _ -> { }).toFunction(state.globals());
    }

    public LuaState state() {
        return state;
    }

    /** Creates globals with all libraries. Chunks that scripts load use these globals, until others are set. */
    public LuaTable newGlobals() {
        LuaTable globals = new LuaTable();
        BaseLibrary.install(globals);
        globals.set("coroutine", CoroutineLibrary.table());
        globals.set("table", TableLibrary.table());
        globals.set("string", strings);
        globals.set("math", MathLibrary.table());
        globals.set("cjson", JsonLibrary.table(jsonSettings));
        globals.set("struct", StructLibrary.table());
        globals.set("cmsgpack", MessagePackLibrary.table());
        globals.set("bit", BitLibrary.table());
        globals.set("os", OsLibrary.table());
        state.setGlobals(globals);
        return globals;
    }

    /**
     * Calls a function.
     *
     * @return a value, or an array of several or no results ({@link io.granary.lua.Results})
     * @throws io.granary.lua.LuaError if the function raises an error
     */
    public Object run(LuaFunction function, Object... arguments) {
        return state.run(function, arguments);
    }
}
