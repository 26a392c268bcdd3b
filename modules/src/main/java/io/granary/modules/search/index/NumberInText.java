package io.granary.modules.search.index;

/** Numbers in the fields of hashes: decimal, hexadecimal, or infinite. */
final class NumberInText {

    /** The most characters of a text that an error repeats. FT.INFO keeps the errors in the heap. */
    private static final int ECHO_MAX = 128;

    private NumberInText() {}

    /** As C's strtod, for the whole text. Spaces and {@code nan} are invalid. */
    static double parse(String text) throws InvalidFieldException {
        String number = text.startsWith("-") || text.startsWith("+") ? text.substring(1) : text;
        double sign = text.startsWith("-") ? -1 : 1;
        if (number.equalsIgnoreCase("inf") || number.equalsIgnoreCase("infinity")) {
            return sign * Double.POSITIVE_INFINITY;
        }
        try {
            if (number.startsWith("0x") || number.startsWith("0X")) {
                String exponent = number.indexOf('p') < 0 && number.indexOf('P') < 0 ? "p0" : "";
                return sign * Double.parseDouble(number + exponent);
            }
            if (!number.isEmpty() && isDecimal(number)) {
                return sign * Double.parseDouble(number);
            }
        } catch (NumberFormatException _) {
            // refused below
        }
        throw new InvalidFieldException("Invalid numeric value: '" + text.substring(0, Math.min(ECHO_MAX, text.length())) + "'");
    }

    /** Whether a number has none of the letters and spaces that only Java accepts. */
    private static boolean isDecimal(String number) {
        for (int i = 0; i < number.length(); i++) {
            char each = number.charAt(i);
            if ((each < '0' || each > '9') && "+-.eE".indexOf(each) < 0) {
                return false;
            }
        }
        return true;
    }
}
