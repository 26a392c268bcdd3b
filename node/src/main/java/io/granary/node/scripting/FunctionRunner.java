package io.granary.node.scripting;

import io.granary.lua.LuaFunction;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.scripting.FunctionLibraries.LoadedFunction;
import io.granary.node.scripting.FunctionLibrary.Function;
import io.granary.resp.Request;
import java.util.Map;
import java.util.Objects;

/**
 * Runs functions on one event loop. Each event loop runs the code of a library itself before its first call. So functions share
 * state, such as local variables of the library, only with calls on the same event loop.
 */
final class FunctionRunner {

    private final FunctionEngine engine;
    private final ScriptContext context;

    FunctionRunner(ScriptContext context, Functions functions) {
        this.context = context;
        this.engine = functions.newEngine();
    }

    /** Calls a function with the keys and arguments of a request, and replies what it returns. */
    void run(NodeCall call, LoadedFunction called, int firstKey, int keys, boolean readOnly) {
        FunctionLibrary library = called.library();
        Function function = called.function();
        Map<String, LuaFunction> known = library.callbacks().get(this);
        if (known == null) {
            // the library was accepted, so a busy machine must not make its first call fail
            known = engine.load(library.code(), LoadTime.UNLIMITED).callbacks();
            library.callbacks().put(this, known);
        }
        LuaFunction callback = Objects.requireNonNull(known.get(function.name()));
        Request request = call.request();
        engine.invoker().invoke(context, call, function.flags(), readOnly, library.reach(), keys, callback, function.name(),
                engine.invoker().table(request, firstKey, firstKey + keys),
                engine.invoker().table(request, firstKey + keys, request.count()));
    }
}
