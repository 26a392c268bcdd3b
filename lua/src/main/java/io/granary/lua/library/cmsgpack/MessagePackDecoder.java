package io.granary.lua.library.cmsgpack;

import io.granary.lua.Call;
import io.granary.lua.LuaError;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;

/** Reads the values of a MessagePack stream, one after the other. */
final class MessagePackDecoder {

    /** The number of nested Java calls for each nested table. */
    private static final int CALLS_PER_TABLE = 2;

    private final Call call;
    private final byte[] packed;
    private int at;
    private int depth;

    /** The number of values that the original would have on the stack of Lua. It limits the depth and the number of results. */
    private int values;

    MessagePackDecoder(Call call, byte[] packed, int start, int values) {
        this.call = call;
        this.packed = packed;
        this.at = start;
        this.values = values;
    }

    boolean isAtEnd() {
        return at == packed.length;
    }

    double position() {
        return at;
    }

    /** Reads the next value. In the original, it stays on the stack of Lua. */
    Object next() {
        Object value = value();
        values++;
        return value;
    }

    private void requireRoom(String reason) {
        if (values >= Call.VALUES_MAX) {
            throw call.error("stack overflow (" + reason + ")");
        }
    }

    private Object value() {
        call.state.work(1);
        int type = (int) unsigned(1);
        requireRoom("too many return values at once; use unpack_one or unpack_limit instead.");
        if (type < 0x80 || type >= 0xe0) {
            return (double) (byte) type;
        }
        if (type < 0xc0) {
            return type >= 0xa0 ? string(type & 0x1f) : type >= 0x90 ? array(type & 0xf) : map(type & 0xf);
        }
        return switch (type) {
            case 0xc0 -> null;
            case 0xc2 -> false;
            case 0xc3 -> true;
            case 0xca -> (double) Float.intBitsToFloat((int) unsigned(4));
            case 0xcb -> Double.longBitsToDouble(unsigned(8));
            case 0xcc, 0xcd, 0xce, 0xcf -> (double) unsigned(1 << (type - 0xcc));
            case 0xd0, 0xd1, 0xd2, 0xd3 -> (double) signed(1 << (type - 0xd0));
            case 0xd9, 0xda, 0xdb -> string(unsigned(1 << (type - 0xd9)));
            case 0xdc, 0xdd -> array(unsigned(2 << (type - 0xdc)));
            case 0xde, 0xdf -> map(unsigned(2 << (type - 0xde)));
            default -> throw call.error("Bad data format in input.");
        };
    }

    private LuaError missingBytes() {
        return call.error("Missing bytes in input.");
    }

    /** Reads a number of this length. As in Redis, unsigned 64-bit numbers are treated as signed ones. */
    private long unsigned(int bytes) {
        if (bytes > packed.length - at) {
            throw missingBytes();
        }
        long value = 0;
        for (int end = at + bytes; at < end; at++) {
            value = value << 8 | (packed[at] & 0xff);
        }
        return value;
    }

    private long signed(int bytes) {
        int unused = Long.SIZE - Byte.SIZE * bytes;
        return unsigned(bytes) << unused >> unused;
    }

    private LuaString string(long length) {
        if (length > packed.length - at) {
            throw missingBytes();
        }
        call.state.reserve(length);
        int start = at;
        at += (int) length;
        return LuaString.copyOf(packed, start, at);
    }

    private LuaTable newTable() {
        depth++;
        call.requireStack(depth * CALLS_PER_TABLE);
        values++;
        return call.newTable(0, 0);
    }

    private void endTable() {
        values--;
        depth--;
    }

    private LuaTable array(long count) {
        LuaTable table = newTable();
        requireRoom("in function mp_decode_to_lua_array");
        values++;
        for (int i = 1; i <= count; i++) {
            table.setIndex(i, value());
        }
        values--;
        endTable();
        return table;
    }

    private LuaTable map(long count) {
        LuaTable table = newTable();
        for (long i = 0; i < count; i++) {
            Object key = value();
            values++;
            table.set(key, value());
            values--;
        }
        endTable();
        return table;
    }
}
