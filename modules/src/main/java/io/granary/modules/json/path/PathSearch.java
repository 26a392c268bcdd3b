package io.granary.modules.json.path;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.granary.modules.json.document.Comparisons;
import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.JsonType;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.RegexLimits;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** Finds the values that a path selects in a document. */
public final class PathSearch {

    /** Each node lets a search look at so many values, also a node of an old release. */
    static final int VISITS_OF_ANY_NODE = 100_000;

    /** The most values that a search looks at. Each may be a match, which lies in the heap. This also limits the time of a search. */
    private static final int VISITS_MAX = Math.clamp(Runtime.getRuntime().maxMemory() / 512, VISITS_OF_ANY_NODE, 1 << 30);

    /** A longer text is copied only if the heap has room for it. */
    private static final int SHORT_TEXT_BYTES = 1 << 16;

    /**
     * The most steps that are applied within each other. One path needs at most 256, but each of its filters may begin at the root again.
     * Each step needs room on the stack.
     */
    private static final int LEVELS_MAX = 1024;

    private static final int INITIAL_DEPTH = 8;

    private static final CommandException TOO_MANY_VISITS = new CommandException(
            "ERR the path visits more than " + VISITS_MAX + " values, use a path that selects a part of the document. "
                    + "Or start the node with a larger GRANARY_HEAP");

    private final Document document;
    private final List<Step> steps;
    private final Matches matches;

    /** How many values to find. */
    private final int enough;

    private final Shared shared;

    /** The containers around the current value, and their numbers in the matches, or {@link Matches#NONE}. */
    private long[] around = new long[INITIAL_DEPTH];

    private int[] numbers = new int[INITIAL_DEPTH];
    private int depth;

    /** What a search shares with the searches of its filters. */
    private static final class Shared {

        /** The number of values that they have looked at. */
        private int visits;

        private int levels;

        /** Whether a primary has already run this search. */
        private boolean accepted;

        /** Whether a filter has selected a single value. */
        private boolean single;

        /** Whether a filter has copied a text for which a replica may have no room. */
        private boolean longText;

        /** The regular expression that was used last, and its text. */
        private String expression = "";

        private @Nullable Pattern pattern;

        /** Whether a regular expression matches a part of a text. An invalid expression matches nothing. */
        private boolean isFound(String regex, String text) {
            Pattern known = pattern;
            if (known == null || !regex.equals(expression)) {
                if (!accepted) {
                    RegexLimits.check(regex, false);
                }
                try {
                    known = Pattern.compile(regex);
                } catch (PatternSyntaxException _) {
                    return false;
                }
                expression = regex;
                pattern = known;
            }
            return known.matcher(text).find();
        }
    }

    private PathSearch(Document document, List<Step> steps, int enough, Shared shared) {
        this.document = document;
        this.steps = steps;
        this.matches = new Matches();
        this.enough = enough;
        this.shared = shared;
    }

    /** Finds all values. */
    public static Matches all(Document document, JsonPath path) {
        return all(document, path, false);
    }

    /**
     * Finds all values for a write.
     *
     * @param accepted whether a primary has already made the write. Up to 0.4.0, it had no limits for levels and regular expressions
     */
    public static Matches all(Document document, JsonPath path, boolean accepted) {
        Shared shared = new Shared();
        shared.accepted = accepted;
        Matches found = new PathSearch(document, path.steps(), Integer.MAX_VALUE, shared).from(0);
        found.differFromOldReleases(shared.single || shared.longText || shared.visits > VISITS_OF_ANY_NODE);
        return found;
    }

    /** The position of the first value, or -1 if there is none. */
    public static long first(Document document, JsonPath path) {
        if (path.isDefinite()) {
            return definite(document, path.steps(), 0);
        }
        Matches found = new PathSearch(document, path.steps(), 1, new Shared()).from(0);
        return found.isEmpty() ? -1 : found.value(0);
    }

    /** The positions of all values, for a command that only reads them. */
    public static long[] positions(Document document, JsonPath path) {
        if (path.isDefinite()) {
            long found = definite(document, path.steps(), 0);
            return found < 0 ? new long[0] : new long[] {found};
        }
        return all(document, path).values();
    }

    /** Follows a definite path from a value on, without an object for the result. */
    private static long definite(Document document, List<Step> steps, long from) {
        long at = from;
        for (int i = 0; i < steps.size() && at >= 0; i++) {
            JsonType type = document.type(at);
            if (steps.get(i) instanceof Step.Names names) {
                at = type == JsonType.OBJECT ? document.member(at, names.names().getFirst()) : -1;
                at = at < 0 ? -1 : document.end(at);
            } else if (steps.get(i) instanceof Step.Indexes indexes && type == JsonType.ARRAY) {
                long count = document.count(at);
                long index = indexes.indexes()[0] < 0 ? Math.max(0, indexes.indexes()[0] + count) : indexes.indexes()[0];
                at = index < count ? document.element(at, index) : -1;
            } else {
                return -1;
            }
        }
        return at;
    }

    private Matches from(long at) {
        visit(0, at, at);
        return matches;
    }

    /** Applies the steps from one on to a value, which begins at {@code start} or, if it is a member, after its name there. */
    private void visit(int step, long start, long at) {
        if (++shared.visits > VISITS_MAX) {
            throw TOO_MANY_VISITS;
        }
        if (++shared.levels > LEVELS_MAX && !shared.accepted) {
            throw new CommandException("ERR a path and its filters may descend " + LEVELS_MAX + " levels together");
        }
        apply(step, start, at);
        shared.levels--;
    }

    private void apply(int step, long start, long at) {
        if (step == steps.size()) {
            matches.add(start, at, depth == 0 ? Matches.NONE : number(depth - 1));
            return;
        }
        Step next = steps.get(step);
        if (next instanceof Step.Descendants) {
            visit(step + 1, start, at);
            descend(step, at);
            return;
        }
        JsonType type = document.type(at);
        if (!type.isContainer()) {
            if (next instanceof Step.Filter filter && filter.single() && !follows(step) && holds(filter.condition(), at)) {
                shared.single = true;
                visit(step + 1, start, at);
            }
            return;
        }
        enter(at);
        switch (next) {
            case Step.Names names when type == JsonType.OBJECT -> names(step, names, at);
            case Step.Indexes indexes when type == JsonType.ARRAY -> indexes(step, indexes, at);
            case Step.Slice slice when type == JsonType.ARRAY -> slice(step, slice, at);
            case Step.All _ -> each(step + 1, at, null);
            case Step.Filter filter -> each(step + 1, at, filter.condition());
            default -> { }
        }
        depth--;
    }

    /** Whether a step comes after {@code ..}. Then the filter of the container around a single value has tested this value already. */
    private boolean follows(int step) {
        return step > 0 && steps.get(step - 1) instanceof Step.Descendants;
    }

    private void enter(long container) {
        if (depth == around.length) {
            around = Arrays.copyOf(around, 2 * depth);
            numbers = Arrays.copyOf(numbers, 2 * depth);
        }
        around[depth] = container;
        numbers[depth++] = Matches.NONE;
    }

    /** The number of a container in the matches. */
    private int number(int level) {
        if (numbers[level] == Matches.NONE) {
            int parent = level == 0 ? Matches.NONE : number(level - 1);
            numbers[level] = matches.addContainer(around[level], document.first(around[level]), parent);
        }
        return numbers[level];
    }

    private boolean isDone() {
        return matches.size() >= enough;
    }

    private void names(int step, Step.Names names, long object) {
        for (byte[] name : names.names()) {
            long member = isDone() ? -1 : document.member(object, name);
            if (member >= 0) {
                visit(step + 1, member, document.end(member));
            }
        }
    }

    private void indexes(int step, Step.Indexes indexes, long array) {
        long count = document.count(array);
        for (long index : indexes.indexes()) {
            long at = index < 0 ? Math.max(0, index + count) : index;
            if (at < count && !isDone()) {
                long element = document.element(array, at);
                visit(step + 1, element, element);
            }
        }
    }

    private void slice(int step, Step.Slice slice, long array) {
        long count = document.count(array);
        long from = absolute(slice.from(), count);
        long to = absolute(slice.to(), count);
        if (from >= to) {
            return;
        }
        long at = document.element(array, from);
        for (long i = from; i < to && !isDone(); i++) {
            if ((i - from) % slice.step() == 0) {
                visit(step + 1, at, at);
            }
            at = document.end(at);
        }
    }

    private static long absolute(long index, long count) {
        return index < 0 ? Math.max(0, index + count) : Math.min(index, count);
    }

    /** Visits the elements or members of a container that fulfil a condition. */
    private void each(int step, long container, @Nullable Condition condition) {
        boolean object = document.type(container) == JsonType.OBJECT;
        long end = document.end(container);
        for (long start = document.first(container); start != end && !isDone(); ) {
            long at = object ? document.end(start) : start;
            if (condition == null || holds(condition, at)) {
                visit(step, start, at);
            }
            start = document.end(at);
        }
    }

    /** Applies the steps after {@code ..} to everything within a value. */
    private void descend(int step, long value) {
        JsonType type = document.type(value);
        if (!type.isContainer()) {
            return;
        }
        enter(value);
        each(step, value, null);
        depth--;
    }

    // -- filters

    private boolean holds(Condition condition, long at) {
        return switch (condition) {
            case Condition.And and -> and.conditions().stream().allMatch(each -> holds(each, at));
            case Condition.Or or -> or.conditions().stream().anyMatch(each -> holds(each, at));
            case Condition.Not not -> !holds(not.condition(), at);
            case Condition.Exists exists -> exists(exists.operand(), at);
            case Condition.Comparison comparison -> compare(comparison, at);
        };
    }

    private boolean exists(Condition.Operand operand, long at) {
        return switch (operand) {
            case Condition.Literal literal ->
                    literal.document().type(0) != JsonType.BOOLEAN || literal.document().isTrue(0);
            case Condition.Selected selected -> !select(selected, at, 1).isEmpty();
        };
    }

    private Matches select(Condition.Selected selected, long at, int most) {
        return new PathSearch(document, selected.path().steps(), most, shared).from(selected.fromRoot() ? 0 : at);
    }

    /** A comparison holds if it holds for one of the values that a path selects. */
    private boolean compare(Condition.Comparison comparison, long at) {
        if (comparison.operator() == Condition.Operator.NOT_EQUAL) {
            return !compare(new Condition.Comparison(comparison.left(), Condition.Operator.EQUAL, comparison.right()), at);
        }
        return anyOf(comparison.left(), at, (left, leftAt) -> anyOf(comparison.right(), at,
                (right, rightAt) -> holds(comparison, left, leftAt, right, rightAt)));
    }

    private boolean holds(Condition.Comparison comparison, Document left, long leftAt, Document right, long rightAt) {
        if (comparison.operator() == Condition.Operator.MATCHES) {
            return left.type(leftAt) == JsonType.STRING && right.type(rightAt) == JsonType.STRING
                    && shared.isFound(text(right, rightAt), text(left, leftAt));
        }
        boolean bothSelected =
                comparison.left() instanceof Condition.Selected && comparison.right() instanceof Condition.Selected;
        if (comparison.operator() == Condition.Operator.EQUAL && (bothSelected || left.type(leftAt).isContainer())) {
            return Comparisons.areEqual(left, leftAt, right, rightAt);
        }
        OptionalInt order = Comparisons.compare(left, leftAt, right, rightAt);
        return order.isPresent() && switch (comparison.operator()) {
            case EQUAL -> order.getAsInt() == 0;
            case LESS -> order.getAsInt() < 0;
            case LESS_OR_EQUAL -> order.getAsInt() <= 0;
            case GREATER -> order.getAsInt() > 0;
            case GREATER_OR_EQUAL -> order.getAsInt() >= 0;
            case NOT_EQUAL, MATCHES -> throw new IllegalStateException(comparison.operator() + " is handled before");
        };
    }

    private String text(Document of, long at) {
        if (of.textLength(at) > SHORT_TEXT_BYTES) {
            // the bytes, and characters of up to two bytes
            HeapRoom.require(3L * of.textLength(at));
            shared.longText = true;
        }
        return new String(of.textBytes(at), StandardCharsets.UTF_8);
    }

    private interface ValueTest {
        boolean holds(Document of, long at);
    }

    private boolean anyOf(Condition.Operand operand, long at, ValueTest test) {
        switch (operand) {
            case Condition.Literal literal -> {
                return test.holds(literal.document(), 0);
            }
            case Condition.Selected selected -> {
                if (selected.path().isDefinite()) {
                    long found = definite(document, selected.path().steps(), selected.fromRoot() ? 0 : at);
                    return found >= 0 && test.holds(document, found);
                }
                Matches found = select(selected, at, Integer.MAX_VALUE);
                for (int i = 0; i < found.size(); i++) {
                    if (test.holds(document, found.value(i))) {
                        return true;
                    }
                }
                return false;
            }
        }
    }
}
