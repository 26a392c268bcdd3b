package io.granary.lua;

/**
 * The results of a call. A call with exactly one result returns this value. Any other call returns an array. An array is never
 * a Lua value, so the two cases cannot be confused.
 */
public final class Results {

    private static final Object[] NONE = {};

    private Results() {}

    /** No results. This is different from the result nil. */
    public static Object[] none() {
        return NONE;
    }

    public static Object of(Object... values) {
        return values.length == 1 ? values[0] : values;
    }

    /** The first result, or nil. */
    public static Object first(Object results) {
        return results instanceof Object[] several ? several.length == 0 ? null : several[0] : results;
    }

    public static Object[] toArray(Object results) {
        return results instanceof Object[] several ? several : new Object[] {results};
    }

    /** The values with another one in front of them. */
    public static Object[] withFirst(Object first, Object[] rest) {
        Object[] all = new Object[rest.length + 1];
        all[0] = first;
        System.arraycopy(rest, 0, all, 1, rest.length);
        return all;
    }
}
