package io.granary.lua.interpreter;

import io.granary.lua.LuaError;
import io.granary.lua.LuaFunction;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.syntax.Parser;

/** A parsed chunk. It contains no run-time data, so all engines of a process can share it. */
public final class Chunk {

    private static final Cell[] NO_UPVALUES = {};

    /** The syntax tree and the nodes of very dense code take so many bytes for each byte of its text. */
    private static final int BYTES_PER_CHARACTER = 32;

    private final FunctionCode code;

    private Chunk(FunctionCode code) {
        this.code = code;
    }

    /**
     * Parses a text.
     *
     * @param name the name of the chunk for messages: see {@link io.granary.lua.ChunkName}
     * @throws LuaError with Lua's message if the text is not valid Lua
     */
    public static Chunk parse(LuaString text, String name) {
        return parse(text, name, 0);
    }

    /** The memory that {@link #parse} may need for a text, in bytes. */
    public static long bytesToParse(LuaString text) {
        return (long) text.length() * BYTES_PER_CHARACTER;
    }

    /** @param levels the number of levels of syntax that are already used up */
    static Chunk parse(LuaString text, String name, int levels) {
        try {
            return new Chunk(FunctionBuilder.build(Parser.parse(text, name, levels)));
        } catch (StackOverflowError error) {
            throw new LuaError("chunk has too many syntax levels");
        }
    }

    /** Returns the chunk as a function with these globals. It accepts any arguments. */
    public LuaFunction toFunction(LuaTable globals) {
        return new Closure(code, NO_UPVALUES, globals);
    }
}
