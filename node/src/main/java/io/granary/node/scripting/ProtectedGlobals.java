package io.granary.node.scripting;

import io.granary.lua.JavaFunction;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Makes globals and libraries read-only, so that a script cannot change them for other scripts. */
final class ProtectedGlobals {

    private ProtectedGlobals() {}

    /** Protects a table of globals. Access to a missing global is an error, because it is usually a mistake. */
    static void protect(LuaTable globals) {
        protect(globals, _ -> null);
    }

    /** As the other method, with a function that supplies further globals by their names. */
    static void protect(LuaTable globals, Function<Object, @Nullable Object> further) {
        LuaTable metatable = new LuaTable();
        metatable.set("__index", new JavaFunction(call -> {
            Object name = call.get(2);
            if (name instanceof LuaString || name instanceof Double) {
                Object value = further.apply(name);
                if (value != null) {
                    return value;
                }
                throw call.error("Script attempted to access nonexistent global variable '" + call.string(2) + "'");
            }
            return null;
        }));
        metatable.setReadOnly(true);
        globals.setMetatable(metatable);
        for (int at = globals.after(-1); at >= 0; at = globals.after(at)) {
            if (globals.valueAt(at) instanceof LuaTable library) {
                library.setReadOnly(true);
            }
        }
        globals.setReadOnly(true);
    }
}
