package io.granary.modules.timeseries;

import static io.granary.modules.timeseries.SeriesArguments.error;

import io.granary.modules.timeseries.storage.Label;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.KeyTerms;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.StringTokenizer;
import org.jspecify.annotations.Nullable;

/** The expressions after {@code FILTER}. A series matches if all of them hold. */
final class LabelFilter {

    /** Matches every series with a label. */
    static final LabelFilter ANY = new LabelFilter(List.of());

    private static final CommandException INVALID = error("failed parsing labels");

    /** In the order in which an expression is searched for them. */
    private static final List<String> OPERATORS = List.of("!=(", "!=", "=(", "=");

    private final List<Expression> expressions;

    /** The terms of each expression whose series the index can find. */
    private final List<int[]> alternatives = new ArrayList<>();

    private LabelFilter(List<Expression> expressions) {
        this.expressions = expressions;
        for (Expression expression : expressions) {
            int[] terms = expression.terms();
            if (terms != null) {
                alternatives.add(terms);
            }
        }
    }

    /**
     * Whether a series has, or lacks, a label with one of some values.
     *
     * @param values null for any value
     */
    record Expression(String name, @Nullable Set<String> values, boolean present) {

        private static Expression parse(String text) {
            String operator = operator(text);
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

        private static String operator(String text) {
            for (String operator : OPERATORS) {
                if (text.contains(operator)) {
                    return operator;
                }
            }
            throw INVALID;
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
            if (!present || values == null) {
                return null;
            }
            return values.size() == 1 ? new int[] {term(new Label(name, values.iterator().next()))}
                    : values.stream().mapToInt(value -> term(new Label(name, value))).distinct().toArray();
        }
    }

    /** Parses the arguments from one up to another one. */
    static LabelFilter parse(Request request, int from, int to) {
        List<Expression> expressions = new ArrayList<>();
        for (int i = from; i < to; i++) {
            expressions.add(Expression.parse(request.toText(i)));
        }
        LabelFilter filter = new LabelFilter(expressions);
        if (filter.alternatives.isEmpty()) {
            throw error("please provide at least one matcher");
        }
        return filter;
    }

    /** The term of a label in the index. A collision only adds a candidate, because its labels are checked. */
    static int term(Label label) {
        int hash = (label.name() + '=' + label.value()).hashCode();
        return hash == KeyTerms.ANY ? 1 : hash;
    }

    /** The terms of the most selective expression. */
    int[] terms(KeyTerms index) {
        return alternatives.isEmpty() ? new int[] {KeyTerms.ANY}
                : Collections.min(alternatives, Comparator.comparingLong(terms -> count(index, terms)));
    }

    /** The number of series whose labels a search checks. */
    long candidates(KeyTerms index) {
        return count(index, terms(index));
    }

    private static long count(KeyTerms index, int[] terms) {
        long count = 0;
        for (int term : terms) {
            count += index.count(term);
        }
        return count;
    }

    boolean matches(List<Label> labels) {
        for (Expression expression : expressions) {
            if (!expression.holds(labels)) {
                return false;
            }
        }
        return !labels.isEmpty();
    }
}
