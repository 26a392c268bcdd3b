package io.granary.lua.library;

import io.granary.lua.Call;
import io.granary.lua.DecimalDigits;
import io.granary.lua.LuaString;
import io.granary.lua.NumberText;
import java.util.Locale;

/**
 * A format such as {@code %-5.2f}.
 *
 * @param flags those of the characters {@code -+ #0} that it contains
 * @param precision the number after the point, or -1 if there is none
 * @param conversion the letter at the end, or 0 if the format is not complete
 * @param end the position after the letter
 */
record FormatSpecifier(String flags, int width, int precision, int conversion, int end) {

    private static final String FLAGS = "-+ #0";
    private static final int DEFAULT_PRECISION = 6;

    static FormatSpecifier parse(Call call, LuaString format, int start) {
        int at = start;
        while (FLAGS.indexOf(characterAt(format, at)) >= 0) {
            at++;
        }
        if (at - start > FLAGS.length()) {
            throw call.error("invalid format (repeated flags)");
        }
        String flags = format.substring(start, at).toString();
        int widthEnd = skipDigits(format, at);
        int width = number(format, at, widthEnd);
        int precision = -1;
        at = widthEnd;
        if (characterAt(format, at) == '.') {
            int precisionEnd = skipDigits(format, at + 1);
            precision = number(format, at + 1, precisionEnd);
            at = precisionEnd;
        }
        int conversion = characterAt(format, at);
        if (isDigit(conversion)) {
            throw call.error("invalid format (width or precision too long)");
        }
        return new FormatSpecifier(flags, width, precision, conversion, at + 1);
    }

    private static int characterAt(LuaString format, int at) {
        return at < format.length() ? format.at(at) : 0;
    }

    private static boolean isDigit(int character) {
        return character >= '0' && character <= '9';
    }

    /** Skips up to two digits. */
    private static int skipDigits(LuaString format, int start) {
        int at = start;
        while (at < start + 2 && isDigit(characterAt(format, at))) {
            at++;
        }
        return at;
    }

    private static int number(LuaString format, int start, int end) {
        int value = 0;
        for (int i = start; i < end; i++) {
            value = value * 10 + format.at(i) - '0';
        }
        return value;
    }

    private boolean has(char flag) {
        return flags.indexOf(flag) >= 0;
    }

    // ---- conversions

    String text(String value) {
        return pad("", precision >= 0 && precision < value.length() ? value.substring(0, precision) : value, false);
    }

    /** Formats a character. Lua only uses the result up to a zero byte. */
    String character(int code) {
        String padded = pad("", String.valueOf((char) (code & 0xff)), false);
        int zero = padded.indexOf(0);
        return zero < 0 ? padded : padded.substring(0, zero);
    }

    String integer(long value) {
        String digits = Long.toString(value);
        return withDigits(sign(value < 0), value < 0 ? digits.substring(1) : digits);
    }

    String unsigned(long value) {
        String digits = switch (conversion) {
            case 'o' -> Long.toOctalString(value);
            case 'u' -> Long.toUnsignedString(value);
            case 'x' -> Long.toHexString(value);
            default -> Long.toHexString(value).toUpperCase(Locale.ROOT);
        };
        if (has('#') && conversion == 'o' && value != 0 && precision <= digits.length()) {
            digits = "0" + digits;
        }
        boolean isHexadecimal = conversion == 'x' || conversion == 'X';
        return withDigits(has('#') && isHexadecimal && value != 0 ? "0" + (char) conversion : "", digits);
    }

    private String withDigits(String prefix, String digits) {
        if (precision < 0) {
            return pad(prefix, digits, has('0'));
        }
        if (precision == 0 && digits.equals("0")) {
            return pad(prefix, has('#') && conversion == 'o' ? "0" : "", false);
        }
        return pad(prefix, "0".repeat(Math.max(0, precision - digits.length())) + digits, false);
    }

    private String sign(boolean negative) {
        return negative ? "-" : has('+') ? "+" : has(' ') ? " " : "";
    }

    private String pad(String prefix, String value, boolean withZeros) {
        int missing = Math.max(0, width - prefix.length() - value.length());
        if (has('-')) {
            return prefix + value + " ".repeat(missing);
        }
        return withZeros ? prefix + "0".repeat(missing) + value : " ".repeat(missing) + prefix + value;
    }

    /** Formats a number with a fraction or an exponent. */
    String decimal(double value) {
        boolean isCapital = conversion < 'a';
        String sign = sign(Double.doubleToRawLongBits(value) < 0);
        if (Double.isNaN(value) || Double.isInfinite(value)) {
            String name = NumberText.special(Math.abs(value)).replace("-", "");
            return pad(sign, isCapital ? name.toUpperCase(Locale.ROOT) : name, false);
        }
        double size = Math.abs(value);
        int digits = precision < 0 ? DEFAULT_PRECISION : precision;
        String text = switch (conversion) {
            case 'f' -> fixed(DecimalDigits.fixed(size, digits), digits);
            case 'e', 'E' -> scientific(DecimalDigits.significant(size, digits + 1), digits);
            default -> shorter(size, Math.max(digits, 1));
        };
        return pad(sign, isCapital ? text.toUpperCase(Locale.ROOT) : text, has('0'));
    }

    private String fixed(DecimalDigits digits, int decimals) {
        int whole = digits.count() == 0 ? 0 : Math.max(digits.exponent(), 0);
        int offset = digits.count() == 0 ? 0 : digits.exponent() - whole;
        StringBuilder text = new StringBuilder();
        for (int i = 0; i <= whole + decimals; i++) {
            if (i == whole + 1) {
                text.append('.');
            }
            text.append((char) digits.at(i + offset));
        }
        return decimals == 0 && has('#') ? text.append('.').toString() : text.toString();
    }

    private String scientific(DecimalDigits digits, int decimals) {
        StringBuilder text = new StringBuilder().append((char) digits.at(0));
        if (decimals > 0 || has('#')) {
            text.append('.');
        }
        for (int i = 1; i <= decimals; i++) {
            text.append((char) digits.at(i));
        }
        int exponent = digits.count() == 0 ? 0 : digits.exponent();
        return text.append(exponent < 0 ? "e-" : "e+").append(Math.abs(exponent) < 10 ? "0" : "").append(Math.abs(exponent))
                .toString();
    }

    /** The format {@code %g}: the shorter one of the two other formats. Trailing zeros are removed unless the flag {@code #} is set. */
    private String shorter(double value, int significant) {
        DecimalDigits digits = DecimalDigits.significant(value, significant);
        int exponent = digits.count() == 0 ? 0 : digits.exponent();
        int shown = has('#') ? significant : Math.max(digits.count(), 1);
        if (exponent < -4 || exponent >= significant) {
            return scientific(digits, shown - 1);
        }
        return fixed(digits, Math.max(shown - 1 - exponent, 0));
    }
}
