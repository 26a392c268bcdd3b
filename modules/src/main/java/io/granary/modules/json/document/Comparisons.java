package io.granary.modules.json.document;

import java.util.OptionalInt;

/** Compares values of documents. */
public final class Comparisons {

    private Comparisons() {}

    /**
     * Whether two values are equal: they have the same type, and arrays have equal elements in the same order. The order of
     * members does not matter. An integer is not equal to a double.
     */
    public static boolean areEqual(Document one, long at, Document other, long otherAt) {
        JsonType type = one.type(at);
        if (type != other.type(otherAt)) {
            return false;
        }
        return switch (type) {
            case NULL -> true;
            case BOOLEAN -> one.isTrue(at) == other.isTrue(otherAt);
            case INTEGER -> one.integer(at) == other.integer(otherAt) && one.isUnsigned(at) == other.isUnsigned(otherAt);
            case NUMBER -> one.number(at) == other.number(otherAt);
            case STRING -> one.compareText(at, other, otherAt) == 0;
            case ARRAY -> one.count(at) == other.count(otherAt) && areElementsEqual(one, at, other, otherAt);
            case OBJECT -> one.count(at) == other.count(otherAt) && areMembersEqual(one, at, other, otherAt);
        };
    }

    private static boolean areElementsEqual(Document one, long at, Document other, long otherAt) {
        long end = one.end(at);
        long next = other.first(otherAt);
        for (long element = one.first(at); element != end; element = one.end(element)) {
            if (!areEqual(one, element, other, next)) {
                return false;
            }
            next = other.end(next);
        }
        return true;
    }

    private static boolean areMembersEqual(Document one, long at, Document other, long otherAt) {
        long end = one.end(at);
        for (long name = one.first(at); name < end; ) {
            long value = one.end(name);
            long member = other.member(otherAt, one, name);
            if (member < 0 || !areEqual(one, value, other, other.end(member))) {
                return false;
            }
            name = one.end(value);
        }
        return true;
    }

    /**
     * Compares two numbers of any kind, two strings, two booleans or two nulls. Returns nothing for other pairs, which have no
     * order.
     */
    public static OptionalInt compare(Document one, long at, Document other, long otherAt) {
        JsonType type = one.type(at);
        JsonType otherType = other.type(otherAt);
        if (type.isNumeric() && otherType.isNumeric()) {
            return OptionalInt.of(compareNumbers(one, at, other, otherAt));
        }
        if (type != otherType) {
            return OptionalInt.empty();
        }
        return switch (type) {
            case NULL -> OptionalInt.of(0);
            case BOOLEAN -> OptionalInt.of(Boolean.compare(one.isTrue(at), other.isTrue(otherAt)));
            case STRING -> OptionalInt.of(one.compareText(at, other, otherAt));
            default -> OptionalInt.empty();
        };
    }

    private static int compareNumbers(Document one, long at, Document other, long otherAt) {
        boolean integers = one.type(at) == JsonType.INTEGER && other.type(otherAt) == JsonType.INTEGER;
        if (integers) {
            // An integer above 2^63 - 1 has the bits of a negative one.
            return one.isUnsigned(at) == other.isUnsigned(otherAt) ? Long.compare(one.integer(at), other.integer(otherAt))
                    : one.isUnsigned(at) ? 1 : -1;
        }
        double left = one.number(at);
        double right = other.number(otherAt);
        return left < right ? -1 : left > right ? 1 : 0;
    }
}
