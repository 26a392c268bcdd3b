package io.granary.lua.library;

import io.granary.lua.Call;
import io.granary.lua.LuaError;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.Results;
import java.util.Arrays;

/**
 * {@code pcall} and {@code xpcall}. They catch the errors that scripts can raise, but not the exceptions with which the host
 * ends a script. As in Redis, {@code pcall} converts an error table with the field {@code err} into the text of this field.
 */
final class ProtectedCalls {

    private static final String ERR = "err";

    private ProtectedCalls() {}

    static Object call(Call call) {
        if (call.count() == 0) {
            return Results.of(false, LuaString.of("attempt to call a boolean value"));
        }
        try {
            return succeeded(call.invoke(call.get(1), Arrays.copyOfRange(call.arguments(), 1, call.count())));
        } catch (LuaError error) {
            return failed(call, error.value());
        } catch (StackOverflowError error) {
            return Results.of(false, LuaString.of("stack overflow"));
        }
    }

    private static Object failed(Call call, Object error) {
        if (!(error instanceof LuaTable)) {
            return Results.of(false, error);
        }
        Object text = call.index(error, LuaString.of(ERR));
        return text instanceof LuaString || text instanceof Double ? Results.of(false, text) : Results.of(false, error, text);
    }

    static Object callWithHandler(Call call) {
        call.any(2);
        try {
            return succeeded(call.invoke(call.get(1)));
        } catch (LuaError error) {
            return Results.of(false, handle(call, error.value()));
        } catch (StackOverflowError error) {
            return Results.of(false, handle(call, LuaString.of("stack overflow")));
        }
    }

    private static Object handle(Call call, Object error) {
        try {
            return Results.first(call.invoke(call.get(2), error));
        } catch (LuaError second) {
            return LuaString.of("error in error handling");
        }
    }

    private static Object succeeded(Object results) {
        return results instanceof Object[] several ? Results.of(Results.withFirst(true, several)) : Results.of(true, results);
    }
}
