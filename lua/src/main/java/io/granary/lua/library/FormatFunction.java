package io.granary.lua.library;

import io.granary.lua.Call;
import io.granary.lua.LuaBuffer;
import io.granary.lua.LuaString;
import io.granary.lua.NumberText;

/** {@code string.format}, whose formats are those of printf. */
final class FormatFunction {

    /** From this length on, texts are neither cut at a zero byte nor padded. */
    private static final int LONG_TEXT = 100;

    private FormatFunction() {}

    static Object format(Call call) {
        LuaString format = call.string(1);
        LuaBuffer result = new LuaBuffer(call.state);
        int argument = 1;
        int at = 0;
        while (at < format.length()) {
            int character = format.at(at++);
            if (character != '%') {
                result.append(character);
            } else if (at < format.length() && format.at(at) == '%') {
                result.append('%');
                at++;
            } else {
                argument++;
                if (argument > call.count()) {
                    throw call.badArgument(argument, "no value");
                }
                FormatSpecifier specifier = FormatSpecifier.parse(call, format, at);
                at = specifier.end();
                append(call, specifier, argument, result);
            }
        }
        return result.toLuaString();
    }

    private static void append(Call call, FormatSpecifier specifier, int argument, LuaBuffer result) {
        switch (specifier.conversion()) {
            case 'c' -> result.append(LuaString.of(specifier.character(toCharacter(call.number(argument)))));
            case 'd', 'i' -> result.append(LuaString.of(specifier.integer(call.integer(argument))));
            case 'o', 'u', 'x', 'X' -> result.append(LuaString.of(specifier.unsigned(NumberText.toUnsigned(call.number(argument)))));
            case 'e', 'E', 'f', 'g', 'G' -> result.append(LuaString.of(specifier.decimal(call.number(argument))));
            case 'q' -> quote(call.string(argument), result);
            case 's' -> {
                LuaString text = call.string(argument);
                if (specifier.precision() < 0 && text.length() >= LONG_TEXT) {
                    result.append(text);
                } else {
                    result.append(LuaString.of(specifier.text(text.upToZero())));
                }
            }
            default -> throw call.error("invalid option '%"
                    + (specifier.conversion() == 0 ? "" : String.valueOf((char) specifier.conversion())) + "' to 'format'");
        }
    }

    /** Converts a number to a character. If it does not fit 32 bits, the result is the zero character, as on x86. */
    private static int toCharacter(double value) {
        return value > Integer.MIN_VALUE - 1.0 && value < Integer.MAX_VALUE + 1.0 ? (int) value : 0;
    }

    private static void quote(LuaString text, LuaBuffer result) {
        result.append('"');
        for (byte character : text.bytes()) {
            switch (character) {
                case '"', '\\', '\n' -> result.append('\\').append(character);
                case '\r' -> result.append(LuaString.of("\\r"));
                case 0 -> result.append(LuaString.of("\\000"));
                default -> result.append(character);
            }
        }
        result.append('"');
    }
}
