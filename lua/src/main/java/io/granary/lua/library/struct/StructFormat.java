package io.granary.lua.library.struct;

import io.granary.lua.Call;

/**
 * A format such as {@code ">I2i4s"}, which is the first argument of a call, read option by option. Options for the byte order
 * and the alignment apply to all options after them.
 */
final class StructFormat {

    /** The options for integers. Lower case letters are signed. */
    private static final String INTEGERS = "bBhHlLTiI";

    private static final int INTEGER_BYTES_MAX = 32;
    private static final int DEFAULT_ALIGNMENT = 8;

    private final Call call;
    private final byte[] format;
    private int at;
    private boolean bigEndian;
    private int alignment = 1;
    private char option;
    private int size;

    StructFormat(Call call) {
        this.call = call;
        this.format = call.string(1).bytes();
    }

    /** Reads the next option. Returns false at the end of the format. */
    boolean next() {
        if (peek() == 0) {
            return false;
        }
        option = (char) (format[at++] & 0xff);
        size = readSize();
        return true;
    }

    private int peek() {
        return at < format.length ? format[at] : 0;
    }

    char option() {
        return option;
    }

    /** The size of the present option in bytes; 0 if it depends on the value. */
    int size() {
        return size;
    }

    boolean isBigEndian() {
        return bigEndian;
    }

    boolean isInteger() {
        return INTEGERS.indexOf(option) >= 0;
    }

    boolean isSigned() {
        return Character.isLowerCase(option);
    }

    private int readSize() {
        return switch (option) {
            case 'b', 'B', 'x' -> 1;
            case 'h', 'H' -> 2;
            case 'f' -> 4;
            case 'l', 'L', 'T', 'd' -> 8;
            case 'c' -> readNumber(1);
            case 'i', 'I' -> readIntegerSize();
            default -> 0;
        };
    }

    private int readIntegerSize() {
        int bytes = readNumber(4);
        if (bytes > INTEGER_BYTES_MAX) {
            throw call.error("integral size " + bytes + " is larger than limit of " + INTEGER_BYTES_MAX);
        }
        return bytes;
    }

    private int readNumber(int otherwise) {
        if (!isDigit()) {
            return otherwise;
        }
        long number = 0;
        while (isDigit()) {
            number = number * 10 + (peek() - '0');
            if (number > Integer.MAX_VALUE) {
                throw call.error("integral size overflow");
            }
            at++;
        }
        return (int) number;
    }

    private boolean isDigit() {
        return peek() >= '0' && peek() <= '9';
    }

    /** The number of bytes to skip before the option, so that its value is aligned. */
    int padding(long position) {
        if (size == 0 || option == 'c') {
            return 0;
        }
        int unit = Math.min(size, alignment);
        return (unit - ((int) position & (unit - 1))) & (unit - 1);
    }

    /** Applies an option that changes a setting and stands for no value. */
    void applyControl() {
        switch (option) {
            case ' ' -> { }
            case '>' -> bigEndian = true;
            case '<' -> bigEndian = false;
            case '!' -> {
                int number = readNumber(DEFAULT_ALIGNMENT);
                if (Integer.bitCount(number) != 1) {
                    throw call.error("alignment " + number + " is not a power of 2");
                }
                alignment = number;
            }
            default -> throw call.badArgument(1, "invalid format option '" + option + "'");
        }
    }
}
