package io.granary.lua.interpreter;

import io.granary.lua.LuaError;
import io.granary.lua.LuaFunction;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.syntax.FunctionBody;
import io.granary.lua.syntax.Parser;
import java.util.function.Consumer;

/** A parsed chunk. It contains no run-time data, so all engines of a process can share it. */
public final class Chunk {

    private static final Cell[] NO_UPVALUES = {};

    /** What the syntax tree and the nodes take for a token, at most; and the copies of a name or a string for each of its characters. */
    private static final int BYTES_PER_TOKEN = 72;
    private static final int BYTES_PER_CHARACTER = 5;

    private final FunctionCode code;

    private Chunk(FunctionCode code) {
        this.code = code;
    }

    /**
     * Parses a text, and shows the syntax tree to a reader.
     *
     * @param name the name of the chunk for messages: see {@link io.granary.lua.ChunkName}
     * @throws LuaError with Lua's message if the text is not valid Lua
     */
    public static Chunk parse(LuaString text, String name, Consumer<FunctionBody> reader) {
        return parse(text, name, 0, reader);
    }

    /** The memory that {@link #parse} may need for a text, in bytes. Each word and each other sign may be a token. */
    public static long bytesToParse(LuaString text) {
        long tokens = 0;
        boolean inWord = false;
        for (byte character : text.bytes()) {
            boolean ofWord = Character.isLetterOrDigit(character) || character == '_';
            if (ofWord ? !inWord : character > ' ') {
                tokens++;
            }
            inWord = ofWord;
        }
        return tokens * BYTES_PER_TOKEN + (long) text.length() * BYTES_PER_CHARACTER;
    }

    /** @param levels the number of levels of syntax that are already used up */
    static Chunk parse(LuaString text, String name, int levels, Consumer<FunctionBody> reader) {
        try {
            FunctionBody syntax = Parser.parse(text, name, levels);
            reader.accept(syntax);
            return new Chunk(FunctionBuilder.build(syntax));
        } catch (StackOverflowError error) {
            throw new LuaError("chunk has too many syntax levels");
        }
    }

    /** Returns the chunk as a function with these globals. It accepts any arguments. */
    public LuaFunction toFunction(LuaTable globals) {
        return new Closure(code, NO_UPVALUES, globals);
    }
}
