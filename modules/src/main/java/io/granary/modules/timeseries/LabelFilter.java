package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.error;

import io.granary.modules.timeseries.storage.Label;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.KeyTerms;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringTokenizer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The expressions after {@code FILTER}. A series matches if all of them hold. */
record LabelFilter(List<Expression> expressions) {

    /** Matches every series with a label. */
    static final LabelFilter ANY = new LabelFilter(List.of());

    private static final CommandException INVALID = error("failed parsing labels");

    /**
     * Whether a series has, or lacks, a label with one of some values.
     *
     * @param values null for any value
     */
    record Expression(String name, @Nullable Set<String> values, boolean present) {

        private static Expression parse(String text) {
            String operator = Stream.of("!=(", "!=", "=(", "=").filter(text::contains).findFirst().orElseThrow(() -> INVALID);
            boolean equal = !operator.startsWith("!");
            // each character of the operator is a delimiter, and a third token is ignored
            StringTokenizer tokens = new StringTokenizer(text, operator);
            if (!tokens.hasMoreTokens()) {
                throw INVALID;
            }
            String name = tokens.nextToken();
            String value = tokens.hasMoreTokens() ? tokens.nextToken() : "";
            if (operator.endsWith("(")) {
                return new Expression(name, list(value), equal);
            }
            return value.isEmpty() ? new Expression(name, null, !equal) : new Expression(name, Set.of(value), equal);
        }

        private static Set<String> list(String text) {
            if (!text.endsWith(")")) {
                throw INVALID;
            }
            Set<String> values = text.length() == 1 ? Set.of() : Set.copyOf(List.of(text.substring(0, text.length() - 1).split(",", -1)));
            if (values.contains("")) {
                throw INVALID;
            }
            return values;
        }

        boolean holds(List<Label> labels) {
            for (Label label : labels) {
                if (label.name().equals(name) && (values == null || values.contains(label.value()))) {
                    return present;
                }
            }
            return !present;
        }

        /** The terms of which each matching series has one; null if the index cannot find them. */
        int @Nullable [] terms() {
            return !present || values == null ? null : values.stream().mapToInt(value -> term(new Label(name, value))).distinct().toArray();
        }
    }

    /** Parses the arguments from one up to another one. */
    static LabelFilter parse(Request request, int from, int to) {
        List<Expression> expressions = IntStream.range(from, to).mapToObj(i -> Expression.parse(request.toText(i))).toList();
        if (expressions.stream().allMatch(expression -> expression.terms() == null)) {
            throw error("please provide at least one matcher");
        }
        return new LabelFilter(expressions);
    }

    /** The term of a label in the index. A collision only adds a candidate, because its labels are checked. */
    static int term(Label label) {
        int hash = (label.name() + '=' + label.value()).hashCode();
        return hash == KeyTerms.ANY ? 1 : hash;
    }

    /** The terms of the most selective expression. */
    int[] terms(KeyTerms index) {
        return expressions.stream().map(Expression::terms).filter(Objects::nonNull)
                .min(Comparator.comparingLong(terms -> IntStream.of(terms).mapToLong(index::count).sum())).orElse(new int[] {KeyTerms.ANY});
    }

    boolean matches(List<Label> labels) {
        return !labels.isEmpty() && expressions.stream().allMatch(expression -> expression.holds(labels));
    }
}
