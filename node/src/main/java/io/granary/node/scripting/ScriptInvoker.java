package io.granary.node.scripting;

import io.granary.lua.LuaError;
import io.granary.lua.LuaFunction;
import io.granary.lua.LuaState;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.LuaTermination;
import io.granary.lua.Results;
import io.granary.lua.interpreter.LuaEngine;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.ReplyTooLongException;
import org.jspecify.annotations.Nullable;

/**
 * Runs scripts and functions for the clients of one event loop. It passes the arguments of a request to Lua, and writes the
 * result as a reply.
 *
 * @param functions whether it runs functions of FCALL, not scripts of EVAL
 */
record ScriptInvoker(LuaEngine engine, ScriptHost host, RedisTable redis, boolean functions, NodeLog log) {

    /** Arguments of a request as a table for Lua. Throws a {@link CommandException} if there is no memory for them. */
    LuaTable table(Request request, int from, int to) {
        LuaState state = engine.state();
        try {
            LuaTable table = new LuaTable(state, to - from, 0);
            for (int i = from; i < to; i++) {
                state.reserve(request.length(i));
                table.setIndex(i - from + 1, LuaString.of(request.toBytes(i, request.length(i))));
            }
            return table;
        } catch (LuaError refusal) {
            throw new CommandException(message(refusal, engine));
        } finally {
            host.end();
        }
    }

    /**
     * Calls a Lua function and replies what it returns.
     *
     * @param readOnly whether the command allows no writes
     * @param keys the number of declared keys
     * @param name how errors name the script
     */
    void invoke(
            ScriptContext context, NodeCall call, ScriptFlags flags, boolean readOnly, ScriptReach reach, int keys, LuaFunction function,
            String name, Object... arguments) {
        ScriptCalls calls = context.calls();
        ScriptWatch watch = context.watch();
        calls.begin(call, flags, readOnly, reach, keys, watch);
        redis.begin(calls, watch);
        watch.begin(call, name, functions, log);
        host.watch(watch, true);
        try {
            Object result = Results.first(engine.run(function, arguments));
            noteCounted(calls, result);
            new LuaToReply(call.reply(), redis.resp3()).write(result);
        } catch (LuaError error) {
            noteCounted(calls, error.value());
            CommandException failure = failure(message(error, engine), name, error.source(), error.line());
            call.memory().failedForMemory(failure.text());
            throw failure;
        } catch (CommandException | ReplyTooLongException ofReply) {
            call.memory().failedForMemory(String.valueOf(ofReply.getMessage()));
            throw ofReply;
        } catch (LuaTermination end) {
            throw failure("ERR " + end.getMessage(), name, end.source(), end.line());
        } finally {
            host.end();
            redis.end();
            watch.end();
            calls.end();
        }
    }

    /** Makes sure that an error is counted only once if a script returns the error of a command as its own reply. */
    private static void noteCounted(ScriptCalls calls, @Nullable Object result) {
        if (RedisTable.isCountedError(result)) {
            calls.execution().errorIsCounted();
        }
    }

    private static CommandException failure(String message, String name, @Nullable String source, int line) {
        String place = source == null ? "" : ", on " + source + ":" + line;
        return new CommandException(oneLine(message + " script: " + name + place + "."));
    }

    /** The text of an error with its code. */
    static String message(LuaError error, LuaEngine engine) {
        if (!(error.value() instanceof LuaTable table)) {
            return "ERR " + engine.state().text(error.value());
        }
        return table.get("err") instanceof LuaString message ? message.toString() : "ERR unknown error";
    }

    private static String oneLine(String text) {
        return text.replace('\r', ' ').replace('\n', ' ');
    }
}
