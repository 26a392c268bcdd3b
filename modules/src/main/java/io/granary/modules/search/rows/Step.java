package io.granary.modules.search.rows;

import java.util.List;

/** A step of FT.AGGREGATE, as the client has written it. Names have no {@code @}. */
public sealed interface Step {

    /** The name of a field that a client writes as {@code @name}. */
    static String name(String word) {
        return word.startsWith("@") ? word.substring(1) : word;
    }

    /** {@code LOAD}: adds fields of the document. */
    record Load(List<Loaded> fields) implements Step {}

    /**
     * A field that LOAD names.
     *
     * @param source its name in the schema or in the document, or a JSON path
     * @param name its name in the row
     */
    record Loaded(String source, String name) {}

    /** {@code LOAD *}. */
    record LoadAll() implements Step {}

    /** Stands for a LOAD whose fields {@link LoadLate} reads: it keeps their places in the row. No client can write it. */
    record Reserve(List<String> names, boolean all) implements Step {}

    /** Adds the {@link LateFields}, and leaves out rows whose keys have gone. No client can write it. */
    record LoadLate(List<Loaded> fields, boolean all) implements Step {}

    /** {@code APPLY}: adds the value of an expression. */
    record Apply(String expression, String name) implements Step {}

    /** {@code FILTER}: keeps the rows for which an expression is true. */
    record Filter(String expression) implements Step {}

    /** {@code GROUPBY} and its {@code REDUCE}s: makes one row of all rows with the same values. */
    record GroupBy(List<String> names, List<Reduction> reductions) implements Step {}

    /**
     * {@code REDUCE}.
     *
     * @param function the reducer's name in capital letters
     * @param name the name of the result in the row
     */
    record Reduction(String function, List<String> arguments, String name) {}

    /** {@code SORTBY}. */
    record SortBy(List<SortKey> keys, long max) implements Step {

        /** The maximum if the client names none. */
        static final long NO_MAX = -1;

        /** Whether MAX lets more rows pass than these. Without MAX, only an order without keys lets all of them pass. */
        public boolean mayExceed(long rows) {
            return max == 0 || max > rows || (max == NO_MAX && keys.isEmpty());
        }
    }

    /** A field by which rows are sorted. */
    record SortKey(String name, boolean descending) {}

    /** {@code LIMIT}: skips rows, and keeps some of the next ones. */
    record Limit(long offset, long count) implements Step {}

    /** For WITHCOUNT: the number in the reply is that of all rows which arrive here. */
    record Count() implements Step {}
}
