package io.granary.lua;

/** The operations on numbers, with the results of C. */
public final class Arithmetic {

    /** The result of {@code 0/0} on x86. It has a sign, so it is printed as {@code -nan}. */
    private static final double NAN = Double.longBitsToDouble(0xfff8000000000000L);

    private Arithmetic() {}

    public static double apply(Metamethod operation, double a, double b) {
        return switch (operation) {
            case ADD -> a + b;
            case SUB -> a - b;
            case MUL -> a * b;
            case DIV -> a / b;
            case MOD -> mod(a, b);
            case POW -> pow(a, b);
            default -> throw new IllegalArgumentException("no arithmetic: " + operation);
        };
    }

    /** The remainder with the sign of the divisor. */
    private static double mod(double a, double b) {
        return a - Math.floor(a / b) * b;
    }

    /** The power. For some operands, C returns 1 while Java returns NaN. */
    public static double pow(double a, double b) {
        return a == 1 || (a == -1 && Double.isInfinite(b)) ? 1 : Math.pow(a, b);
    }

    /** The NaN that an operation returns on x86: an operand that is NaN, otherwise a negative NaN. */
    public static double nan(double a, double b) {
        return Double.isNaN(a) ? a : Double.isNaN(b) ? b : NAN;
    }
}
