package io.granary.modules.json;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.document.JsonType;
import io.granary.slots.command.CommandException;
import io.granary.slots.math.RoundedMath;
import java.math.BigInteger;

/**
 * A calculation with two numbers. The result of two integers is an integer, or an error if it does not fit into 64 bits. If one of them is
 * above 2^63 - 1, a result that does not fit is a double.
 */
enum NumberOperation {
    ADD,
    MULTIPLY,
    POWER;

    private static final long EXPONENT_MAX = 0xFFFFFFFFL;

    /** Throws an {@link ArithmeticException} if the result has more than 64 bits. */
    private long ofIntegers(long left, long right) {
        return switch (this) {
            case ADD -> Math.addExact(left, right);
            case MULTIPLY -> Math.multiplyExact(left, right);
            case POWER -> power(left, right);
        };
    }

    private BigInteger ofLarge(BigInteger left, BigInteger right) {
        return switch (this) {
            case ADD -> left.add(right);
            case MULTIPLY -> left.multiply(right);
            case POWER -> power(left, right);
        };
    }

    private double ofDoubles(double left, double right) {
        return switch (this) {
            case ADD -> left + right;
            case MULTIPLY -> left * right;
            case POWER -> RoundedMath.pow(left, right);
        };
    }

    private static long power(long left, long right) {
        if (right < 0 || right > EXPONENT_MAX) {
            throw new ArithmeticException("no exponent");
        }
        boolean isSmall = left >= -1 && left <= 1;
        // Of the powers of -1, 0 and 1, only it matters whether the exponent is odd. All others are too large from 2^64 on.
        return Math.powExact(left, (int) (right <= Long.SIZE ? right : isSmall ? 2 - (right % 2) : Long.SIZE));
    }

    private static BigInteger power(BigInteger left, BigInteger right) {
        if (right.signum() < 0 || right.bitLength() > Integer.SIZE) {
            throw new ArithmeticException("no exponent");
        }
        // One of them is large: the other is the only one that may be 0 or 1.
        return left.pow(right.min(BigInteger.TWO).intValue());
    }

    /**
     * Adds the result for two numbers of documents to another document.
     *
     * @param exact whether integers above 2^63 - 1 keep all their digits
     */
    void apply(Document left, long at, Document right, boolean exact, DocumentBuilder into) {
        try {
            if (left.type(at) == JsonType.INTEGER && right.type(0) == JsonType.INTEGER) {
                if (!left.isUnsigned(at) && !right.isUnsigned(0)) {
                    into.integer(ofIntegers(left.integer(at), right.integer(0)));
                    return;
                }
                BigInteger result = exact ? ofLarge(integer(left, at), integer(right, 0)) : null;
                if (result != null && result.bitLength() < Long.SIZE) {
                    into.integer(result.longValue());
                    return;
                }
                if (result != null && result.signum() > 0 && result.bitLength() == Long.SIZE) {
                    into.unsigned(result.longValue());
                    return;
                }
            }
        } catch (ArithmeticException _) {
            throw new CommandException("ERR numeric overflow");
        }
        double result = ofDoubles(left.number(at), right.number(0));
        if (!Double.isFinite(result)) {
            throw new CommandException("ERR result is not a number");
        }
        into.number(result);
    }

    private static BigInteger integer(Document document, long at) {
        return document.isUnsigned(at) ? new BigInteger(Long.toUnsignedString(document.integer(at)))
                : BigInteger.valueOf(document.integer(at));
    }
}
