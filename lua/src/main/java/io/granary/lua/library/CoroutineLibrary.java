package io.granary.lua.library;

import io.granary.lua.Call;
import io.granary.lua.Continuation;
import io.granary.lua.Coroutine;
import io.granary.lua.JavaFunction;
import io.granary.lua.LuaError;
import io.granary.lua.LuaFunction;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.NumberText;
import io.granary.lua.Results;
import java.util.Arrays;

/** The functions of {@code coroutine}. */
public final class CoroutineLibrary {

    private CoroutineLibrary() {}

    /** A new table with the functions. */
    public static LuaTable table() {
        LibraryTable coroutine = new LibraryTable(6);
        coroutine.add("create", CoroutineLibrary::create);
        coroutine.add("resume", CoroutineLibrary::resume);
        coroutine.add("running", call -> call.state.coroutine());
        coroutine.add("status", call -> LuaString.of(coroutine(call).status().toString()));
        coroutine.add("wrap", CoroutineLibrary::wrap);
        coroutine.add("yield", call -> Results.of(Coroutine.suspend(call)));
        return coroutine.table();
    }

    private static Coroutine create(Call call) {
        if (!(call.get(1) instanceof LuaFunction function) || function.environment() == null) {
            throw call.badArgument(1, "Lua function expected");
        }
        if (!Continuation.isAvailable()) {
            throw call.error("coroutines are not available on this JVM");
        }
        return new Coroutine(call.state, function);
    }

    private static Coroutine coroutine(Call call) {
        if (call.get(1) instanceof Coroutine coroutine) {
            return coroutine;
        }
        throw call.badArgument(1, "coroutine expected");
    }

    private static Object resume(Call call) {
        Coroutine coroutine = coroutine(call);
        try {
            Object[] results = resume(call, coroutine, Arrays.copyOfRange(call.arguments(), 1, call.count()));
            return Results.of(Results.withFirst(true, results));
        } catch (LuaError error) {
            return Results.of(false, error.value());
        }
    }

    private static Object[] resume(Call call, Coroutine coroutine, Object[] arguments) {
        if (coroutine.status() != Coroutine.Status.SUSPENDED) {
            throw new LuaError("cannot resume " + coroutine.status() + " coroutine");
        }
        return coroutine.resume(call, arguments);
    }

    private static Object wrap(Call call) {
        Coroutine coroutine = create(call);
        return new JavaFunction(next -> {
            try {
                return Results.of(resume(next, coroutine, next.arguments()));
            } catch (LuaError error) {
                Object value = error.value() instanceof Double number ? NumberText.of(number) : error.value();
                throw value instanceof LuaString text ? next.error(text.toString()) : error;
            }
        });
    }
}
