package io.granary.modules.search.rows;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.rows.Step.Reduction;
import io.granary.modules.search.schema.Words;
import io.granary.slots.command.CommandException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;

/** Makes the reducers of REDUCE. */
final class Reducers {

    /** Reducers for requests over several nodes. Clients cannot name them, because their names have small letters. */
    static final String FIGURES = "figures";
    static final String MERGED = "merged ";
    static final String STATE = "state of ";
    static final String FIRST_DOCUMENT = "first document";

    private static final int SAMPLE_MAX = 1000;

    /** The number of sorted rows that COLLECT returns without LIMIT. */
    private static final int COLLECTED_DEFAULT = 10;

    private final ToIntFunction<String> columns;
    private final Columns all;
    private final Run run;

    /**
     * @param columns finds the column of an argument such as {@code @price}
     * @param all the columns of the rows
     */
    Reducers(ToIntFunction<String> columns, Columns all, Run run) {
        this.columns = columns;
        this.all = all;
        this.run = run;
    }

    /** What makes the reducer for a new group. */
    Supplier<Reducer> of(Reduction reduction) {
        if (reduction.function().startsWith(STATE)) {
            String function = reduction.function().substring(STATE.length());
            Supplier<Mergeable> made = mergeable(function, new Reduction(function, reduction.arguments(), reduction.name()));
            return () -> made.get().sending();
        }
        boolean merges = reduction.function().startsWith(MERGED);
        String function = merges ? reduction.function().substring(MERGED.length()) : reduction.function();
        return switch (function) {
            case FIRST_DOCUMENT -> FirstDocument::new;
            case FIGURES -> {
                int column = column(reduction, 1, 1);
                yield () -> new Statistics(column, false, Statistics::figures);
            }
            case "COUNT" -> {
                if (!reduction.arguments().isEmpty()) {
                    throw new CommandException("Count accepts 0 values only");
                }
                yield Count::new;
            }
            case "SUM" -> statistics(reduction, merges, Statistics::sum);
            case "MIN" -> statistics(reduction, merges, Statistics::min);
            case "MAX" -> statistics(reduction, merges, Statistics::max);
            case "AVG" -> statistics(reduction, merges, Statistics::average);
            case "STDDEV" -> statistics(reduction, merges, Statistics::deviation);
            case "COUNT_DISTINCT", "COUNT_DISTINCTISH" -> {
                int column = column(reduction, 1, 1);
                yield () -> new DistinctCount(column, run.memory);
            }
            case "TOLIST" -> {
                int column = column(reduction, 1, 1);
                yield () -> new DistinctValues(column, run.memory);
            }
            case "COLLECT" -> {
                Collected.Wanted wanted = collected(reduction);
                yield () -> new Collected(wanted, run.memory);
            }
            default -> {
                Supplier<Mergeable> made = mergeable(function, reduction);
                int column = columns.applyAsInt(reduction.arguments().getFirst());
                yield () -> merges ? made.get().merging(column) : made.get();
            }
        };
    }

    private Supplier<Mergeable> mergeable(String function, Reduction reduction) {
        return switch (function) {
            case "QUANTILE" -> {
                int column = column(reduction, 2, 2);
                double share = number(reduction, 1);
                yield () -> new Quantile(column, share, run.memory);
            }
            case "RANDOM_SAMPLE" -> {
                int column = column(reduction, 2, 2);
                int wanted = (int) number(reduction, SAMPLE_MAX);
                yield () -> new Sample(column, wanted, run.memory, run.random);
            }
            case "FIRST_VALUE" -> firstValue(reduction);
            default -> throw new CommandException("No such reducer: " + function);
        };
    }

    /** The number of a group's first document, which determines the order of the groups. */
    private static final class FirstDocument implements Reducer {

        private int first = Integer.MAX_VALUE;

        @Override
        public void add(Row row) {
            first = Math.min(first, row.document);
        }

        @Override
        public Value result() {
            return Value.of(first);
        }
    }

    /** The reducer COUNT. */
    private static final class Count implements Reducer {

        private long rows;

        @Override
        public void add(Row row) {
            rows++;
        }

        @Override
        public Value result() {
            return Value.of((double) rows);
        }
    }

    /** @param merges whether the rows have the figures of other nodes */
    private Supplier<Reducer> statistics(Reduction reduction, boolean merges, ToDoubleFunction<Statistics> result) {
        int column = column(reduction, 1, 1);
        return () -> new Statistics(column, merges, statistics -> Value.of(result.applyAsDouble(statistics)));
    }

    private Supplier<Mergeable> firstValue(Reduction reduction) {
        int column = column(reduction, 1, 4);
        List<String> arguments = reduction.arguments();
        if (arguments.size() == 1) {
            return () -> new FirstValue(column, FirstValue.NO_ORDER, false);
        }
        boolean descending = arguments.size() == 4 && arguments.get(3).equalsIgnoreCase("DESC");
        if (!arguments.get(1).equalsIgnoreCase("BY") || arguments.size() == 2
                || (arguments.size() == 4 && !descending && !arguments.get(3).equalsIgnoreCase("ASC"))) {
            throw invalid(reduction);
        }
        int by = columns.applyAsInt(arguments.get(2));
        return () -> new FirstValue(column, by, descending);
    }

    /** {@code FIELDS * | n @f .. [DISTINCT] [SORTBY n @f ASC|DESC ..] [LIMIT offset count]}. */
    private Collected.Wanted collected(Reduction reduction) {
        Words words = new Words(reduction.arguments());
        if (!words.take("FIELDS")) {
            throw invalid(reduction);
        }
        Map<String, Integer> fields = null;
        if (!words.take("*")) {
            fields = new LinkedHashMap<>();
            for (String field : words.list("FIELDS")) {
                fields.put(Step.name(field), columns.applyAsInt(field));
            }
        }
        boolean distinct = words.take("DISTINCT");
        List<Sorting.Key> keys = List.of();
        long offset = 0;
        long count = Integer.MAX_VALUE;
        if (words.take("SORTBY")) {
            keys = StepParser.sortKeys(new Words(words.list("SORTBY"))).stream()
                    .map(key -> new Sorting.Key(columns.applyAsInt(key.name()), key.descending())).toList();
            count = COLLECTED_DEFAULT;
        }
        if (words.take("LIMIT")) {
            offset = words.number("LIMIT", 0, Integer.MAX_VALUE);
            count = words.number("LIMIT", 0, Integer.MAX_VALUE);
        }
        if (words.hasNext()) {
            throw invalid(reduction);
        }
        return new Collected.Wanted(fields, all, distinct, keys, offset, count);
    }

    /** The column of the first argument, after a check of the number of arguments. */
    private int column(Reduction reduction, int least, int most) {
        if (reduction.arguments().size() < least || reduction.arguments().size() > most) {
            throw invalid(reduction);
        }
        return columns.applyAsInt(reduction.arguments().getFirst());
    }

    /** The second argument, which must be a number from 0 to a maximum. */
    private static double number(Reduction reduction, double max) {
        double number = Value.of(reduction.arguments().get(1)).number();
        if (!(number >= 0 && number <= max)) {
            throw invalid(reduction);
        }
        return number;
    }

    private static CommandException invalid(Reduction reduction) {
        return new CommandException("Bad arguments for " + reduction.function() + ": " + String.join(" ", reduction.arguments()));
    }
}
