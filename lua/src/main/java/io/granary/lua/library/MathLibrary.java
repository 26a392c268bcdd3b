package io.granary.lua.library;

import io.granary.lua.Arithmetic;
import io.granary.lua.Call;
import io.granary.lua.LuaTable;
import io.granary.lua.Results;
import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleUnaryOperator;

/** The functions of {@code math}. */
public final class MathLibrary {

    private MathLibrary() {}

    /** A new table with the functions. */
    public static LuaTable table() {
        LibraryTable math = new LibraryTable(28);
        // C clears the sign of NaN here, and the other functions keep it.
        math.add("abs", call -> Math.abs(call.number(1)));
        add(math, "acos", Math::acos);
        add(math, "asin", Math::asin);
        add(math, "atan2", Math::atan2);
        add(math, "atan", Math::atan);
        add(math, "ceil", Math::ceil);
        add(math, "cosh", Math::cosh);
        add(math, "cos", Math::cos);
        add(math, "deg", value -> value / (Math.PI / 180));
        add(math, "exp", Math::exp);
        add(math, "floor", Math::floor);
        add(math, "fmod", (a, b) -> a % b);
        math.add("frexp", MathLibrary::splitExponent);
        math.add("ldexp", call -> scale(call.number(1), call.index(2)));
        add(math, "log10", Math::log10);
        add(math, "log", Math::log);
        math.add("max", call -> select(call, (best, next) -> next > best ? next : best));
        math.add("min", call -> select(call, (best, next) -> next < best ? next : best));
        math.add("modf", MathLibrary::splitFraction);
        add(math, "pow", Arithmetic::pow);
        add(math, "rad", value -> value * (Math.PI / 180));
        math.add("random", MathLibrary::random);
        math.add("randomseed", MathLibrary::setSeed);
        add(math, "sinh", Math::sinh);
        add(math, "sin", Math::sin);
        add(math, "sqrt", Math::sqrt);
        add(math, "tanh", Math::tanh);
        add(math, "tan", Math::tan);
        math.table().set("pi", Math.PI);
        math.table().set("huge", Double.POSITIVE_INFINITY);
        math.table().set("mod", math.table().get("fmod"));
        return math.table();
    }

    private static void add(LibraryTable math, String name, DoubleUnaryOperator function) {
        math.add(name, call -> {
            double value = call.number(1);
            double result = function.applyAsDouble(value);
            return Double.isNaN(result) ? Arithmetic.nan(value, value) : result;
        });
    }

    private static void add(LibraryTable math, String name, DoubleBinaryOperator function) {
        math.add(name, call -> {
            double first = call.number(1);
            double second = call.number(2);
            double result = function.applyAsDouble(first, second);
            return Double.isNaN(result) ? Arithmetic.nan(first, second) : result;
        });
    }

    private static Object select(Call call, DoubleBinaryOperator better) {
        double best = call.number(1);
        for (int i = 2; i <= call.count(); i++) {
            best = better.applyAsDouble(best, call.number(i));
        }
        return best;
    }

    /** Splits a number into a fraction of at least 0.5 and a power of two. */
    private static Object splitExponent(Call call) {
        double value = call.number(1);
        if (value == 0 || Double.isNaN(value) || Double.isInfinite(value)) {
            return Results.of(value, 0.0);
        }
        // A very small number may have fewer significant bits, so it is scaled first.
        boolean isTiny = Math.abs(value) < Double.MIN_NORMAL;
        int exponent = Math.getExponent(isTiny ? value * 0x1p64 : value) + (isTiny ? -63 : 1);
        return Results.of(scale(value, -exponent), (double) exponent);
    }

    /** Multiplies by a power of two. The function of the JDK has a limited exponent, and may round twice if the operation is split. */
    private static double scale(double value, int exponent) {
        return Math.scalb(value, Math.clamp(exponent, -4200, 4200));
    }

    private static Object splitFraction(Call call) {
        double value = call.number(1);
        double whole = value < 0 ? Math.ceil(value) : Math.floor(value);
        double fraction = Double.isInfinite(value) ? 0 : value - whole;
        return Results.of(whole, Math.copySign(fraction, value));
    }

    private static Object random(Call call) {
        double fraction = (double) (call.state.random().next() % Integer.MAX_VALUE) / Integer.MAX_VALUE;
        return switch (call.count()) {
            case 0 -> fraction;
            case 1 -> {
                int high = call.index(1);
                if (high < 1) {
                    throw call.badArgument(1, "interval is empty");
                }
                yield Math.floor(fraction * high) + 1;
            }
            case 2 -> {
                int low = call.index(1);
                int high = call.index(2);
                if (low > high) {
                    throw call.badArgument(2, "interval is empty");
                }
                // As in C, the size of a large interval overflows.
                yield Math.floor(fraction * (high - low + 1)) + low;
            }
            default -> throw call.error("wrong number of arguments");
        };
    }

    private static Object setSeed(Call call) {
        call.state.random().seed(call.index(1));
        return Results.none();
    }
}
