package io.granary.lua.library.cmsgpack;

import io.granary.lua.Call;
import io.granary.lua.LuaBuffer;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.NumberText;

/**
 * Writes values as MessagePack, each in its shortest format. A table is an array if its keys are 1 to n, else a map. Values
 * without a format, such as functions, and tables that are nested too deeply are written as nil.
 */
final class MessagePackEncoder {

    private static final int NESTING_MAX = 16;

    private static final int NIL = 0xc0;
    private static final int FALSE = 0xc2;
    private static final int TRUE = 0xc3;
    private static final int FLOAT = 0xca;
    private static final int DOUBLE = 0xcb;
    private static final int UNSIGNED = 0xcc;
    private static final int SIGNED = 0xd0;

    private final Call call;
    private final LuaBuffer packed;

    MessagePackEncoder(Call call) {
        this.call = call;
        this.packed = new LuaBuffer(call.state);
    }

    LuaString toLuaString() {
        return packed.toLuaString();
    }

    /** @param level the number of tables that contain the value */
    void append(Object value, int level) {
        switch (value) {
            case LuaString text -> {
                appendLength(text.length(), 0xa0, 31, 0xd9);
                packed.append(text);
            }
            case Double number -> appendNumber(number);
            case Boolean truth -> packed.append(truth ? TRUE : FALSE);
            case LuaTable table when level < NESTING_MAX -> appendTable(table, level);
            case null, default -> packed.append(NIL);
        }
        call.state.work(1);
    }

    /**
     * Writes a type with a length.
     *
     * @param small the type for lengths up to {@code smallMax}, which are part of the type byte
     * @param large the type for a length of one byte; the next two types are for lengths of 2 and 4 bytes
     */
    private void appendLength(int length, int small, int smallMax, int large) {
        if (length <= smallMax) {
            packed.append(small | length);
        } else if (length <= 0xff && smallMax > 15) {
            packed.append(large).append(length);
        } else if (length <= 0xffff) {
            packed.append(large + 1);
            appendBytes(length, 2);
        } else {
            packed.append(large + 2);
            appendBytes(length, 4);
        }
    }

    private void appendBytes(long value, int count) {
        for (int shift = 8 * (count - 1); shift >= 0; shift -= 8) {
            packed.append((int) (value >>> shift));
        }
    }

    private void appendNumber(double number) {
        long integer = NumberText.toLong(number);
        if (integer == number) {
            appendInteger(integer);
        } else if ((float) number == number) {
            packed.append(FLOAT);
            appendBytes(Float.floatToRawIntBits((float) number), 4);
        } else {
            packed.append(DOUBLE);
            appendBytes(Double.doubleToRawLongBits(number), 8);
        }
    }

    private void appendInteger(long integer) {
        if (integer >= -32 && integer <= 127) {
            packed.append((int) integer);
            return;
        }
        // The types for 1, 2, 4 and 8 bytes have consecutive numbers.
        int size = 0;
        while (size < 3 && !fits(integer, 8 << size)) {
            size++;
        }
        packed.append((integer < 0 ? SIGNED : UNSIGNED) + size);
        appendBytes(integer, 1 << size);
    }

    private static boolean fits(long integer, int bits) {
        return integer < 0 ? integer >= -1L << (bits - 1) : integer >>> bits == 0;
    }

    private void appendTable(LuaTable table, int level) {
        int count = 0;
        double largest = 0;
        boolean array = true;
        for (int at = table.after(-1); at >= 0; at = table.after(at)) {
            count++;
            if (table.keyAt(at) instanceof Double key && key > 0 && key.intValue() == key) {
                largest = Math.max(largest, key);
            } else {
                array = false;
            }
        }
        call.state.work(count >>> 3);
        if (array && largest == count) {
            appendLength(count, 0x90, 15, 0xdb);
            for (int i = 1; i <= count; i++) {
                append(table.getIndex(i), level + 1);
            }
        } else {
            appendLength(count, 0x80, 15, 0xdd);
            for (int at = table.after(-1); at >= 0; at = table.after(at)) {
                append(table.keyAt(at), level + 1);
                append(table.valueAt(at), level + 1);
            }
        }
    }
}
