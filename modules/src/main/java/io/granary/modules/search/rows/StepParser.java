package io.granary.modules.search.rows;

import io.granary.modules.search.rows.Step.Loaded;
import io.granary.modules.search.rows.Step.Reduction;
import io.granary.modules.search.rows.Step.SortKey;
import io.granary.modules.search.schema.Words;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Parses the steps of FT.AGGREGATE. */
public final class StepParser {

    private static final String GENERATED = "__generated_alias";

    private StepParser() {}

    /** Takes the next step; returns null, and takes nothing, if another option follows. */
    public static @Nullable Step take(Words words) {
        if (words.take("LOAD")) {
            if (!words.hasNext() || !words.peek().matches("\\*|[-+]?\\d+")) {
                throw new CommandException("Bad arguments for LOAD: Expected "
                    + (words.hasNext() ? "number of fields or `*`" : "an argument, but none provided"));
            }
            return words.take("*") ? new Step.LoadAll() : new Step.Load(loaded(new Words(words.list("LOAD"))));
        }
        if (words.take("APPLY")) {
            String expression = words.take("APPLY", "an expression");
            return new Step.Apply(expression, words.take("AS") ? Step.name(words.take("AS", "a name")) : expression);
        }
        if (words.take("FILTER")) {
            return new Step.Filter(words.take("FILTER", "an expression"));
        }
        if (words.take("GROUPBY")) {
            return new Step.GroupBy(words.list("GROUPBY").stream().map(Step::name).toList(), reductions(words));
        }
        if (words.take("SORTBY")) {
            List<SortKey> keys = sortKeys(new Words(words.list("SORTBY")));
            return new Step.SortBy(keys, words.take("MAX") ? words.number("MAX", 0, Integer.MAX_VALUE) : Step.SortBy.NO_MAX);
        }
        return words.take("LIMIT") ? limit(words) : null;
    }

    private static List<Loaded> loaded(Words words) {
        List<Loaded> fields = new ArrayList<>();
        while (words.hasNext()) {
            String source = Step.name(words.take("LOAD", "a field"));
            fields.add(new Loaded(source, words.take("AS") ? words.take("AS", "a name") : source));
        }
        return fields;
    }

    private static List<Reduction> reductions(Words words) {
        List<Reduction> reductions = new ArrayList<>();
        while (words.take("REDUCE")) {
            String function = words.take("REDUCE", "a function").toUpperCase(Locale.ROOT);
            List<String> arguments = words.list(function);
            reductions.add(new Reduction(function, arguments, words.take("AS")
                    ? words.take("AS", "a name") : generated(function, arguments)));
        }
        return reductions;
    }

    /** The name of a result without AS. */
    private static String generated(String function, List<String> arguments) {
        return GENERATED + (function + String.join(",", arguments.stream().map(Step::name).toList())).toLowerCase(Locale.ROOT);
    }

    static List<SortKey> sortKeys(Words words) {
        List<SortKey> keys = new ArrayList<>();
        while (words.hasNext()) {
            keys.add(sortKey(words));
        }
        return keys;
    }

    /** Takes {@code field [ASC | DESC]}. */
    public static SortKey sortKey(Words words) {
        String name = Step.name(words.take("SORTBY", "a field"));
        boolean descending = words.take("DESC");
        if (!descending) {
            words.take("ASC");
        }
        return new SortKey(name, descending);
    }

    /** Takes the numbers after LIMIT. They are lowered so that their sum is an {@code int}: no index has more documents. */
    public static Step.Limit limit(Words words) {
        if (words.left() < 2) {
            throw new CommandException("LIMIT requires two arguments");
        }
        return new Step.Limit(number(words.take("LIMIT", "a number")), number(words.take("LIMIT", "a number")));
    }

    private static int number(String word) {
        try {
            long number = Long.parseLong(word);
            if (number >= 0) {
                return (int) Math.min(number, Integer.MAX_VALUE / 2);
            }
        } catch (NumberFormatException _) {
            // refused below
        }
        throw new CommandException("LIMIT needs two numeric arguments");
    }
}
