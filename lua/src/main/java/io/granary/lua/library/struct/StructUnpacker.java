package io.granary.lua.library.struct;

import io.granary.lua.Call;
import io.granary.lua.LuaString;
import io.granary.lua.NumberText;
import io.granary.lua.Operations;
import io.granary.lua.Results;
import java.util.ArrayList;
import java.util.List;

/** Reads the values of a format from a string. */
final class StructUnpacker {

    private final Call call;
    private final StructFormat format;
    private final byte[] data;
    private final List<Object> values = new ArrayList<>();

    /** The start of the next value, counted from 0. A script can make it negative. It then counts as a very large number. */
    private long position;

    StructUnpacker(Call call) {
        this.call = call;
        this.format = new StructFormat(call);
        this.data = call.string(2).bytes();
        this.position = call.integer(3, 1) - 1;
        if (position == -1) {
            throw call.badArgument(3, "offset must be 1 or greater");
        }
    }

    /** Returns the values, and then the position after them. */
    Object unpack() {
        while (format.next()) {
            position += format.padding(position);
            requireBytes(format.size());
            if (values.size() + call.count() + 2 > Call.VALUES_MAX) {
                throw call.error("stack overflow (too many results)");
            }
            if (format.isInteger()) {
                values.add(toNumber(readInteger(format.size())));
                position += format.size();
            } else {
                readOther(format.option());
            }
            call.state.work(1);
        }
        values.add((double) (position + 1));
        return Results.of(values.toArray());
    }

    private void requireBytes(long size) {
        if (size < 0 || size > data.length || position < 0 || position > data.length - size) {
            throw call.badArgument(2, "data string too short");
        }
    }

    private void readOther(char option) {
        switch (option) {
            case 'x' -> position++;
            case 'f' -> {
                values.add((double) Float.intBitsToFloat((int) readInteger(Float.BYTES)));
                position += Float.BYTES;
            }
            case 'd' -> {
                values.add(Double.longBitsToDouble(readInteger(Double.BYTES)));
                position += Double.BYTES;
            }
            case 'c' -> values.add(readString(format.size() == 0 ? takeSize() : format.size()));
            case 's' -> {
                values.add(readString(lengthToZero()));
                position++;
            }
            default -> format.applyControl();
        }
    }

    private long readInteger(int size) {
        long bits = 0;
        for (int i = 0; i < size; i++) {
            int index = format.isBigEndian() ? i : size - 1 - i;
            bits = bits << Byte.SIZE | (data[(int) position + index] & 0xff);
        }
        return bits;
    }

    private double toNumber(long bits) {
        if (format.isSigned()) {
            long sign = -1L << (format.size() * Byte.SIZE - 1);
            return (bits & sign) == 0 ? bits : bits | sign;
        }
        return NumberText.ofUnsigned(bits);
    }

    /** Removes the previous value from the results. It is the length of the string that follows. */
    private long takeSize() {
        Double size = values.isEmpty() ? null : Operations.toNumber(values.getLast());
        if (size == null) {
            throw call.error("format 'c0' needs a previous size");
        }
        values.removeLast();
        requireBytes(NumberText.toLong(size));
        return NumberText.toLong(size);
    }

    private LuaString readString(long length) {
        call.state.reserve(length);
        int start = (int) position;
        position += length;
        return LuaString.copyOf(data, start, start + (int) length);
    }

    private int lengthToZero() {
        int end = (int) position;
        while (end < data.length && data[end] != 0) {
            end++;
        }
        if (end == data.length) {
            throw call.error("unfinished string in data");
        }
        return end - (int) position;
    }
}
