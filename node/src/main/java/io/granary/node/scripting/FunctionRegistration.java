package io.granary.node.scripting;

import io.granary.lua.Call;
import io.granary.lua.LuaFunction;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.NumberText;
import io.granary.node.scripting.FunctionLibrary.Function;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Collects the functions that a library registers while it is loaded: {@code redis.register_function}. */
final class FunctionRegistration {

    private static final String CALL = "redis.register_function";

    private final Map<String, Function> functions = new LinkedHashMap<>();
    private final Map<String, LuaFunction> callbacks = new LinkedHashMap<>();
    private final ScriptReach reach = new ScriptReach();
    private FeatureLevel level = FeatureLevel.REDIS;

    /** The level that a node needs to load the library. */
    FeatureLevel level() {
        return level;
    }

    void needs(FeatureLevel needed) {
        level = needed;
    }

    ScriptReach reach() {
        return reach;
    }

    Map<String, Function> functions() {
        return functions;
    }

    /** The Lua functions to call, by the name of the registered function. */
    Map<String, LuaFunction> callbacks() {
        return callbacks;
    }

    /** Registers the function that the arguments of a call describe, or refuses it with the reason. */
    void add(Call call) {
        switch (call.count()) {
            case 1 -> addNamed(call.get(1));
            case 2 -> {
                String name = requireText(call.get(1), "first argument to " + CALL + " must be a string").toString();
                add(name, null, ScriptFlags.of(List.of()),
                        requireFunction(call.get(2), "second argument to " + CALL + " must be a function"));
            }
            default -> throw Errors.err("wrong number of arguments to " + CALL);
        }
    }

    private void addNamed(@Nullable Object argument) {
        if (!(argument instanceof LuaTable table)) {
            throw Errors.err("calling " + CALL
                    + " with a single argument is only applicable to Lua table (representing named arguments).");
        }
        String name = null;
        LuaString description = null;
        LuaFunction callback = null;
        ScriptFlags flags = ScriptFlags.of(List.of());
        for (int at = table.after(-1); at >= 0; at = table.after(at)) {
            Object value = table.valueAt(at);
            String key = requireText(table.keyAt(at), "named argument key given to " + CALL + " is not a string").toString();
            switch (key.toLowerCase(Locale.ROOT)) {
                case "function_name" -> name = requireText(value, isNo("function_name", "string")).toString();
                case "description" -> description = requireText(value, isNo("description", "string"));
                case "callback" -> callback = requireFunction(value, isNo("callback", "function"));
                case "flags" -> flags = flags(value);
                default -> throw Errors.err("unknown argument given to " + CALL);
            }
        }
        if (name == null) {
            throw Errors.err(CALL + " must get a function name argument");
        }
        if (callback == null) {
            throw Errors.err(CALL + " must get a callback argument");
        }
        add(name, description, flags, callback);
    }

    private static String isNo(String argument, String expected) {
        return argument + " argument given to " + CALL + " must be a " + expected;
    }

    private static LuaString requireText(@Nullable Object value, String otherwise) {
        if (value instanceof LuaString text) {
            return text;
        }
        if (value instanceof Double number) {
            return NumberText.of(number);
        }
        throw Errors.err(otherwise);
    }

    private static LuaFunction requireFunction(@Nullable Object value, String otherwise) {
        if (value instanceof LuaFunction function) {
            return function;
        }
        throw Errors.err(otherwise);
    }

    private static ScriptFlags flags(@Nullable Object value) {
        if (!(value instanceof LuaTable table)) {
            throw Errors.err("flags argument to " + CALL + " must be a table representing function flags");
        }
        CommandException unknown = Errors.err("unknown flag given");
        List<String> names = new ArrayList<>();
        for (int i = 1; table.getIndex(i) != null; i++) {
            String name = table.getIndex(i) instanceof LuaString text ? text.toString().toLowerCase(Locale.ROOT) : "";
            if (!ScriptFlags.NAMES.contains(name)) {
                throw unknown;
            }
            names.add(name);
        }
        return ScriptFlags.of(names);
    }

    private void add(String name, @Nullable LuaString description, ScriptFlags flags, LuaFunction callback) {
        FunctionLibrary.requireName(name);
        if (functions.keySet().stream().anyMatch(name::equalsIgnoreCase)) {
            throw Errors.err("Function already exists in the library");
        }
        functions.put(name, new Function(name, description, flags));
        callbacks.put(name, callback);
    }
}
