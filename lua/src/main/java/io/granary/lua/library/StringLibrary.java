package io.granary.lua.library;

import io.granary.lua.Call;
import io.granary.lua.LuaBuffer;
import io.granary.lua.LuaState;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.Results;

/** The functions of {@code string}, except those for patterns and formats. Letters are those of ASCII. */
public final class StringLibrary {

    /** The header of Lua 5.1 on a machine of 64 bits. */
    private static final String BYTECODE = "\33LuaQ\0\1\4\b\4\b\0";

    private StringLibrary() {}

    /** A new table with the functions. */
    public static LuaTable table() {
        LibraryTable string = new LibraryTable(15);
        string.add("byte", StringLibrary::bytes);
        string.add("char", StringLibrary::ofBytes);
        string.add("dump", StringLibrary::dump);
        string.add("find", PatternFunctions::find);
        string.add("format", FormatFunction::format);
        string.add("gfind", PatternFunctions::matches);
        string.add("gmatch", PatternFunctions::matches);
        string.add("gsub", Substitution::substitute);
        string.add("len", call -> (double) call.string(1).length());
        string.add("lower", call -> mapLetters(call, 'A', 'Z'));
        string.add("match", PatternFunctions::match);
        string.add("rep", StringLibrary::repeat);
        string.add("reverse", StringLibrary::reverse);
        string.add("sub", StringLibrary::substring);
        string.add("upper", call -> mapLetters(call, 'a', 'z'));
        return string.table();
    }

    /** Makes the functions available as methods of all strings. Scripts cannot change this. */
    public static void setMethods(LuaState state, LuaTable functions) {
        LuaTable metatable = new LuaTable(null, 0, 1);
        metatable.set("__index", functions);
        metatable.setReadOnly(true);
        state.setStringMetatable(metatable);
    }

    /** Converts a position into an index from 0. Positions count from 1, or from the end if they are negative. */
    static long position(long position, int length) {
        long fromStart = position < 0 ? position + length + 1 : position;
        return Math.max(fromStart, 0);
    }

    private static Object bytes(Call call) {
        LuaString text = call.string(1);
        long first = position(call.integer(2, 1), text.length());
        long last = Math.min(position(call.integer(3, first), text.length()), text.length());
        int from = (int) Math.min(Math.max(first, 1), Integer.MAX_VALUE);
        if (from > last) {
            return Results.none();
        }
        int count = (int) last - from + 1;
        if (count + call.count() > Call.VALUES_MAX) {
            throw call.error("stack overflow (string slice too long)");
        }
        Object[] values = new Object[count];
        for (int i = 0; i < count; i++) {
            values[i] = (double) text.at(from - 1 + i);
        }
        return Results.of(values);
    }

    private static Object ofBytes(Call call) {
        byte[] bytes = new byte[call.count()];
        for (int i = 0; i < bytes.length; i++) {
            int code = call.index(i + 1);
            if (code < 0 || code > 255) {
                throw call.badArgument(i + 1, "invalid value");
            }
            bytes[i] = (byte) code;
        }
        return LuaString.of(bytes);
    }

    /** Returns a result that begins like bytecode of Lua. So {@code loadstring} refuses it, as Redis refuses all bytecode. */
    private static Object dump(Call call) {
        LuaString dumped = call.function(1).dump();
        if (dumped == null) {
            throw call.error("unable to dump given function");
        }
        return new LuaBuffer(call.state, (long) BYTECODE.length() + dumped.length())
                .append(LuaString.of(BYTECODE)).append(dumped).toLuaString();
    }

    private static Object mapLetters(Call call, char first, char last) {
        byte[] bytes = call.string(1).bytes();
        call.state.reserve(bytes.length);
        byte[] result = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            result[i] = (byte) (bytes[i] >= first && bytes[i] <= last ? bytes[i] ^ 0x20 : bytes[i]);
        }
        return LuaString.of(result);
    }

    private static Object repeat(Call call) {
        LuaString text = call.string(1);
        int count = call.index(2);
        if (count <= 0 || text.length() == 0) {
            return LuaString.of("");
        }
        LuaBuffer result = new LuaBuffer(call.state, (long) count * text.length());
        for (int i = 0; i < count; i++) {
            result.append(text);
        }
        return result.toLuaString();
    }

    private static Object reverse(Call call) {
        byte[] bytes = call.string(1).bytes();
        call.state.reserve(bytes.length);
        byte[] result = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) {
            result[i] = bytes[bytes.length - 1 - i];
        }
        return LuaString.of(result);
    }

    private static Object substring(Call call) {
        LuaString text = call.string(1);
        long first = Math.max(position(call.integer(2), text.length()), 1);
        long last = Math.min(position(call.integer(3, -1), text.length()), text.length());
        if (first > last) {
            return LuaString.of("");
        }
        call.state.reserve(last - first);
        return text.substring((int) first - 1, (int) last);
    }
}
