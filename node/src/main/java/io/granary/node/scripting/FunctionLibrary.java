package io.granary.node.scripting;

import io.granary.lua.LuaError;
import io.granary.lua.LuaFunction;
import io.granary.lua.LuaString;
import io.granary.lua.interpreter.Chunk;
import io.granary.node.config.ConfigLine;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A loaded library of functions. Any thread may use it.
 *
 * @param code the code as the client has sent it, with the first line
 * @param functions the functions that the code has registered, by name
 * @param level the level that a node needs to load the code
 * @param callbacks the Lua functions of each runner that has called one. They lie here, so that their memory is freed with the library
 */
record FunctionLibrary(
        String name, LuaString code, Map<String, Function> functions, ScriptReach reach, FeatureLevel level,
        Map<FunctionRunner, Map<String, LuaFunction>> callbacks) {

    private static final String CHUNK_NAME = "@user_function";
    private static final String SHEBANG = "#!";
    private static final String ENGINE = "lua";
    private static final String NAME = "name=";

    /** A registered function, as FUNCTION LIST tells it. */
    record Function(String name, @Nullable LuaString description, ScriptFlags flags) {}

    /** The parsed code of a library, or a refusal with the reason. */
    static Chunk parse(LuaString code, ScriptMemory memory, ScriptReach reach) {
        try {
            // The line end of the first line stays, so that errors show the right line numbers.
            return memory.parse(code, lineEnd(code), CHUNK_NAME, reach);
        } catch (LuaError e) {
            throw Errors.err("Error compiling function: " + e.getMessage());
        }
    }

    private static int lineEnd(LuaString code) {
        for (int i = 0; i < code.length() && code.at(i) != 0; i++) {
            if (code.at(i) == '\n') {
                return i;
            }
        }
        throw Errors.err("Invalid library metadata");
    }

    /** What the first line says: {@code #!lua name=mylib}. */
    static String name(LuaString code) {
        if (code.length() < 2 || !code.substring(0, 2).toString().equals(SHEBANG)) {
            throw Errors.err("Missing library metadata");
        }
        List<String> words = ConfigLine.words(code.substring(0, lineEnd(code)).toString());
        if (words == null) {
            throw Errors.err("Invalid library metadata");
        }
        String name = null;
        for (String word : words.subList(1, words.size())) {
            if (!word.toLowerCase(Locale.ROOT).startsWith(NAME)) {
                throw Errors.err("Invalid metadata value given: " + word);
            }
            if (name != null) {
                throw Errors.err("Invalid metadata value, name argument was given multiple times");
            }
            name = word.substring(NAME.length());
        }
        if (name == null) {
            throw Errors.err("Library name was not given");
        }
        String engine = words.getFirst().substring(SHEBANG.length());
        requireName(name);
        if (!engine.equalsIgnoreCase(ENGINE)) {
            throw Errors.err("Engine '" + engine + "' not found");
        }
        return name;
    }

    /** Refuses a name of a library or a function that has other characters than letters, digits and underscores. */
    static void requireName(String name) {
        if (!name.matches("[a-zA-Z0-9_]+")) {
            throw Errors.err("Library names can only contain letters, numbers, or underscores(_) and must be at least one character"
                    + " long");
        }
    }
}
