package io.granary.slots.command;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The arguments behind the time in HEXPIRE, SEXPIRE and similar commands, which may come in any order.
 *
 * @param condition NX, XX, GT, LT, or null
 * @param onlyExpiring whether XX is given. As in Valkey, it may come together with GT or LT
 * @param first the argument that is the first element
 * @param count the number of elements
 */
public record ExpiryConditions(@Nullable String condition, boolean onlyExpiring, int first, int count) {

    private static final int TIME = 2;
    private static final List<String> WORDS = List.of("NX", "GT", "LT");

    /** @param element what the elements are called: {@code "field"} for arguments such as {@code FIELDS 2 a b} */
    public static ExpiryConditions of(SlotCall call, String element) {
        String keyword = element.toUpperCase(Locale.ROOT) + "S";
        String condition = null;
        boolean onlyExpiring = false;
        boolean several = false;
        int first = 0;
        int count = 0;
        for (int arg = TIME + 1; arg < call.argc(); arg++) {
            if (call.is(arg, keyword)) {
                if (first > 0) {
                    throw Errors.err(keyword + " keyword specified multiple times");
                }
                count = count(call, arg, element);
                first = arg + 2;
                arg = first + count - 1;
            } else if (call.is(arg, "XX")) {
                onlyExpiring = true;
            } else {
                String word = word(call, arg);
                several |= condition != null && !condition.equals(word);
                condition = word;
            }
        }
        if (first == 0) {
            throw Errors.err("missing " + keyword + " argument");
        }
        if (several || (onlyExpiring && "NX".equals(condition))) {
            throw Errors.err("Multiple condition flags specified");
        }
        return new ExpiryConditions(condition == null && onlyExpiring ? "XX" : condition, onlyExpiring, first, count);
    }

    private static int count(SlotCall call, int keywordArg, String element) {
        if (keywordArg + 2 >= call.argc()) {
            throw Errors.err(element.toUpperCase(Locale.ROOT) + "S requires at least num" + element + "s and one " + element
                    + " argument");
        }
        CommandException refusal = Errors.err("Parameter `num" + element.substring(0, 1).toUpperCase(Locale.ROOT)
                + element.substring(1) + "s` should be greater than 0");
        return elements(call, keywordArg + 1, 1, refusal);
    }

    /**
     * Reads how many elements there are. All of them must follow.
     *
     * @param together the number of arguments for each element
     * @param refusal the error for a number that is not positive, or does not fit into 32 bits
     */
    public static int elements(SlotCall call, int arg, int together, CommandException refusal) {
        if (arg == call.argc()) {
            throw Errors.wrongArity(call.request().toText(0).toLowerCase(Locale.ROOT));
        }
        long count = Arguments.between(1, Integer.MAX_VALUE, call.request(), arg, refusal);
        if (count > (call.argc() - arg - 1) / together) {
            throw Errors.err("wrong number of arguments");
        }
        return (int) count;
    }

    private static String word(SlotCall call, int arg) {
        for (String word : WORDS) {
            if (call.is(arg, word)) {
                return word;
            }
        }
        throw Errors.err("unknown argument: " + Errors.text(call.request(), arg));
    }

    /** Whether an element may get a new expiry. No expiry counts as an infinite time. */
    public boolean areMet(long oldMs, long newMs) {
        boolean expires = oldMs != SlotCall.NO_EXPIRY;
        return switch (condition) {
            case null -> true;
            case "NX" -> !expires;
            case "XX" -> expires;
            case "GT" -> expires && newMs > oldMs;
            default -> expires ? newMs < oldMs : !onlyExpiring;
        };
    }
}
