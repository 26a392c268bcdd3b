package io.granary.node.scripting;

import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.interpreter.LuaEngine;
import io.granary.lua.library.cjson.JsonSettings;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.resp.Request;
import org.jspecify.annotations.Nullable;

/** Runs the scripts of EVAL on one event loop, all with the same globals. */
final class ScriptRunner {

    private final LuaString keysName = LuaString.of("KEYS");
    private final LuaString argumentsName = LuaString.of("ARGV");
    private final LuaTable globals;
    private final ScriptInvoker invoker;
    private final ScriptContext context;

    ScriptRunner(ScriptContext context, ScriptMemory memory, JsonSettings json, NodeLog log) {
        this.context = context;
        ScriptHost host = new ScriptHost(memory);
        LuaEngine engine = new LuaEngine(host, json);
        globals = engine.newGlobals();
        RedisTable redis = new RedisTable(log);
        LuaTable table = redis.table();
        RedisTable.publish(globals, table);
        ProtectedGlobals.protect(globals);
        invoker = new ScriptInvoker(engine, host, redis, false, log);
    }

    /** Runs a script with the keys and arguments of a request, and replies what it returns. */
    void run(NodeCall call, Script script, int firstKey, int keys, boolean readOnly) {
        Request request = call.request();
        setArguments(invoker.table(request, firstKey, firstKey + keys), invoker.table(request, firstKey + keys, request.count()));
        try {
            invoker.invoke(context, call, script.flags(), readOnly, script.reach(), keys, script.chunk().toFunction(globals),
                    script.name());
        } finally {
            // Long arguments must not stay in the heap until the next script.
            setArguments(null, null);
        }
    }

    private void setArguments(@Nullable LuaTable keys, @Nullable LuaTable arguments) {
        globals.setReadOnly(false);
        globals.set(keysName, keys);
        globals.set(argumentsName, arguments);
        globals.setReadOnly(true);
    }
}
