package io.granary.lua.library.struct;

import io.granary.lua.Call;
import io.granary.lua.LuaBuffer;
import io.granary.lua.LuaString;
import io.granary.lua.NumberText;

/** Converts the arguments of a call to bytes, as the format says. */
final class StructPacker {

    private final Call call;
    private final StructFormat format;
    private final LuaBuffer packed;
    private int argument = 2;

    StructPacker(Call call) {
        this.call = call;
        this.format = new StructFormat(call);
        this.packed = new LuaBuffer(call.state);
    }

    LuaString pack() {
        while (format.next()) {
            appendZeros(format.padding(packed.length()));
            if (format.isInteger()) {
                appendInteger(NumberText.toUnsigned(nextNumber()), format.size());
            } else {
                appendOther(format.option());
            }
            call.state.work(1);
        }
        return packed.toLuaString();
    }

    private void appendOther(char option) {
        switch (option) {
            case 'x' -> packed.append(0);
            case 'f' -> appendInteger(Float.floatToRawIntBits((float) nextNumber()), Float.BYTES);
            case 'd' -> appendInteger(Double.doubleToRawLongBits(nextNumber()), Double.BYTES);
            case 'c' -> appendString(format.size());
            case 's' -> {
                appendString(0);
                packed.append(0);
            }
            default -> format.applyControl();
        }
    }

    private double nextNumber() {
        requireArgument("number");
        return call.number(argument++);
    }

    /** Requires another argument. The original appends a nil to the arguments, and names it in the error for a missing argument. */
    private void requireArgument(String expected) {
        if (argument > call.count()) {
            throw call.badArgument(argument, expected + " expected, got nil");
        }
    }

    private void appendZeros(int count) {
        for (int i = 0; i < count; i++) {
            packed.append(0);
        }
    }

    private void appendInteger(long bits, int size) {
        for (int i = 0; i < size; i++) {
            int index = format.isBigEndian() ? size - 1 - i : i;
            packed.append(index < Long.BYTES ? (int) (bits >>> (Byte.SIZE * index)) : 0);
        }
    }

    /** @param size the number of bytes to write, or 0 for the whole string */
    private void appendString(int size) {
        requireArgument("string");
        LuaString text = call.string(argument++);
        if (size > text.length()) {
            throw call.badArgument(argument, "string too short");
        }
        packed.append(text.bytes(), 0, size == 0 ? text.length() : size);
    }
}
