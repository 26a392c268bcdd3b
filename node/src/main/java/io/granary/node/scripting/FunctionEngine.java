package io.granary.node.scripting;

import io.granary.lua.Call;
import io.granary.lua.JavaFunction;
import io.granary.lua.LuaError;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.LuaTermination;
import io.granary.lua.Results;
import io.granary.lua.interpreter.Chunk;
import io.granary.lua.interpreter.LuaEngine;
import io.granary.lua.library.cjson.JsonSettings;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Clock;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import org.jspecify.annotations.Nullable;

/**
 * The interpreter for functions. It shares nothing with the interpreter for scripts. While the code of a library is loaded, it
 * sees only a small {@code redis} table as a global, so it can only register functions. The functions themselves see all
 * globals when they run.
 */
final class FunctionEngine {

    private static final String INDEX = "__index";
    private static final String[] ONLY_FOR_SCRIPTS = {"breakpoint", "debug", "replicate_commands"};

    private final Clock clock;
    private final ScriptMemory memory;
    private final ScriptHost host;
    private final LuaEngine engine;
    private final ScriptInvoker invoker;

    /** The globals that functions see. */
    private final LuaTable globals;

    /** The globals that the code of a library sees while it is loaded. */
    private final LuaTable globalsOfLoading;

    /** The globals table of all code. It is empty, and its metatable refers to one of the other two tables. */
    private final LuaTable environment = new LuaTable();
    private final LuaTable switching = new LuaTable();
    private @Nullable FunctionRegistration registration;

    FunctionEngine(Clock clock, ScriptMemory memory, JsonSettings json, NodeLog log) {
        this.clock = clock;
        this.memory = memory;
        host = new ScriptHost(memory);
        engine = new LuaEngine(host, json);
        globals = engine.newGlobals();
        RedisTable redis = new RedisTable(log);
        LuaTable table = redis.table();
        for (String name : ONLY_FOR_SCRIPTS) {
            table.set(name, null);
        }
        RedisTable.publish(globals, table);
        ProtectedGlobals.protect(globals);
        globalsOfLoading = globalsOfLoading(redis);
        switchTo(globals);
        environment.setMetatable(switching);
        environment.setReadOnly(true);
        engine.state().setGlobals(environment);
        invoker = new ScriptInvoker(engine, host, redis, true, log);
    }

    private LuaTable globalsOfLoading(RedisTable redis) {
        LuaTable table = new LuaTable();
        table.set("register_function", new JavaFunction(this::register));
        redis.addLog(table);
        RedisTable.addVersion(table);
        LuaTable fieldsOfValkey = new LuaTable();
        RedisTable.addValkeyVersion(fieldsOfValkey);
        ProtectedGlobals.protect(table, name -> readOfValkey(fieldsOfValkey, name));
        LuaTable all = new LuaTable();
        all.set("redis", table);
        LuaTable globalsOfValkey = new LuaTable();
        RedisTable.publish(globalsOfValkey, table);
        ProtectedGlobals.protect(all, name -> readOfValkey(globalsOfValkey, name));
        return all;
    }

    /** Redis lacks the names of Valkey, so it cannot load a library that reads one while it is loaded. */
    private @Nullable Object readOfValkey(LuaTable names, Object name) {
        Object value = names.get(name);
        if (value != null && registration != null) {
            registration.needs(FeatureLevel.V0_7_0);
        }
        return value;
    }

    private void switchTo(LuaTable found) {
        switching.setReadOnly(false);
        switching.set(INDEX, found);
        switching.setReadOnly(true);
    }

    private Object register(Call call) {
        try {
            if (registration == null) {
                throw Errors.err("redis.register_function can only be called on FUNCTION LOAD command");
            }
            registration.add(call);
            return Results.none();
        } catch (CommandException refusal) {
            throw call.raise(RedisTable.error(call.state, refusal.text()));
        }
    }

    /**
     * Runs the code of a library.
     *
     * @throws CommandException with the reason if the code fails or registers nothing
     */
    FunctionRegistration load(LuaString code, LoadTime time) {
        FunctionRegistration registered = new FunctionRegistration();
        Chunk chunk = FunctionLibrary.parse(code, memory, registered.reach());
        long start = clock.nanos();
        registration = registered;
        switchTo(globalsOfLoading);
        host.watch(() -> {
            if (time.isExceededAfter(clock.nanos() - start)) {
                throw new LuaTermination("FUNCTION LOAD timeout");
            }
        }, false);
        try {
            engine.run(chunk.toFunction(environment));
        } catch (LuaError error) {
            throw failed(ScriptInvoker.message(error, engine));
        } catch (LuaTermination timeout) {
            throw failed("ERR " + timeout.getMessage());
        } finally {
            host.end();
            switchTo(globals);
            registration = null;
        }
        if (registered.functions().isEmpty()) {
            throw Errors.err("No functions registered");
        }
        return registered;
    }

    private static CommandException failed(String reason) {
        return Errors.err("Error registering functions: " + reason);
    }

    /** Calls the functions of this interpreter. */
    ScriptInvoker invoker() {
        return invoker;
    }
}
