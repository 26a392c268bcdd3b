package io.granary.node.scripting;

import io.granary.lua.LuaError;
import io.granary.lua.LuaString;
import io.granary.lua.interpreter.Chunk;
import io.granary.slots.command.Errors;

/**
 * A script that was parsed; every event loop can run it.
 *
 * @param name its SHA1, by which EVALSHA and errors name it
 */
record Script(String name, LuaString text, ScriptFlags flags, Chunk chunk, ScriptReach reach) {

    private static final String CHUNK_NAME = "@user_script";

    /** Parses a script, or refuses it with the reason. */
    static Script of(String name, LuaString text, ScriptMemory memory) {
        int lineEnd = 0;
        if (text.length() > 1 && text.at(0) == '#' && text.at(1) == '!') {
            while (lineEnd < text.length() && text.at(lineEnd) != '\n') {
                lineEnd++;
            }
            if (lineEnd == text.length()) {
                throw Errors.err("Invalid script shebang");
            }
        }
        ScriptFlags flags = ScriptFlags.of(text.substring(0, lineEnd).toString());
        ScriptReach reach = new ScriptReach();
        try {
            // The line end of the first line stays, so that errors show the right line numbers.
            return new Script(name, text, flags, memory.parse(text, lineEnd, CHUNK_NAME, reach), reach);
        } catch (LuaError e) {
            throw Errors.err("Error compiling script (new function): " + e.getMessage());
        }
    }
}
