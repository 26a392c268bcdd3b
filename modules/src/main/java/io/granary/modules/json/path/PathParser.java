package io.granary.modules.json.path;

import static io.granary.slots.packed.Ascii.isDigit;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.path.Condition.Operand;
import io.granary.modules.json.path.Condition.Operator;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Parses the text of a path. The syntax is that of Redis's JSON module (json_path/src/grammar.pest). */
public final class PathParser {

    private static final int STEPS_MAX = 128;

    /** The longest path in bytes. Paths are parsed on the Java heap, which is small. */
    private static final int BYTES_MAX = 64 * 1024;

    /** A request with more arguments may have so many paths that they fill the heap. */
    private static final int FEW_ARGUMENTS = 16;
    private static final long BYTES_PER_CHARACTER = 32;

    /** The most parentheses and filters within each other. */
    private static final int NESTING_MAX = 128;

    private static final String NAME_CHARACTERS = "-_`+#%$^/:";
    private static final int END = -1;
    private static final BigInteger INDEX_MAX = BigInteger.valueOf(Long.MAX_VALUE);

    private final byte[] text;

    /** Whether the path has the meaning that it has in the first three releases of Granary. */
    private final boolean old;

    private int at;
    private int nesting;

    private PathParser(byte[] text, boolean old) {
        this.text = text;
        this.old = old;
    }

    /**
     * Parses an argument. In the replication stream and in append-only files, an empty path is the root, and a filter does not test single
     * values: the request may come from an older release, which has applied it like this. This release sends the result instead of
     * a request for which this makes a difference.
     */
    public static JsonPath parse(SlotCall call, int argument) {
        Request request = call.request();
        if (request.length(argument) > BYTES_MAX) {
            throw new CommandException("ERR a path may have " + BYTES_MAX + " bytes");
        }
        if (argument > FEW_ARGUMENTS && !call.settings().streamed()) {
            HeapRoom.require(request.length(argument) * BYTES_PER_CHARACTER);
        }
        return parse(request.toBytes(argument), call.settings().streamed());
    }

    /** As {@link #parse(SlotCall, int)}, for an optional argument. */
    public static JsonPath parseOrRoot(SlotCall call, int argument) {
        return call.argc() > argument ? parse(call, argument) : JsonPath.LEGACY_ROOT;
    }

    /**
     * Parses a path.
     *
     * @param old whether a filter does not test single values
     */
    public static JsonPath parse(byte[] path, boolean old) {
        PathParser parser = new PathParser(path, old);
        if (isJsonPath(path)) {
            parser.at = 1;
            return parser.whole(false);
        }
        if (path.length == 1 && path[0] == '.') {
            return JsonPath.LEGACY_ROOT;
        }
        return parser.whole(true);
    }

    private static boolean isJsonPath(byte[] path) {
        return path.length > 0 && path[0] == '$' && (path.length == 1 || path[1] == '.' || path[1] == '[');
    }

    private JsonPath whole(boolean legacy) {
        List<Step> steps = steps(legacy);
        skipSpaces();
        if (at < text.length) {
            throw unexpected("'.', '..', '[' or the end");
        }
        if (legacy && steps.isEmpty() && !old) {
            // A program has passed an empty string by mistake. It must not get, replace or delete the whole document.
            throw unexpected("<string>, '*'");
        }
        return new JsonPath(legacy, steps);
    }

    private CommandException unexpected(String expected) {
        return new CommandException("Error occurred at position " + at + ", expected one of the following: " + expected);
    }

    // -- characters

    private int peek() {
        return at < text.length ? text[at] & 0xFF : END;
    }

    private void skipSpaces() {
        while (peek() == ' ') {
            at++;
        }
    }

    private boolean take(char character) {
        skipSpaces();
        if (peek() != character) {
            return false;
        }
        at++;
        return true;
    }

    private boolean take(String word) {
        skipSpaces();
        if (text.length - at < word.length()) {
            return false;
        }
        for (int i = 0; i < word.length(); i++) {
            if (text[at + i] != word.charAt(i)) {
                return false;
            }
        }
        at += word.length();
        return true;
    }

    private void require(char character) {
        if (!take(character)) {
            throw unexpected("'" + character + "'");
        }
    }

    // -- steps

    /** @param nameMayBegin whether a name may come first without a point */
    private List<Step> steps(boolean nameMayBegin) {
        List<Step> steps = new ArrayList<>(4);
        if (nameMayBegin && (isNameCharacter(peek()) || peek() == '*')) {
            steps.add(nameOrAll());
        }
        while (true) {
            int before = at;
            skipSpaces();
            if (take("..")) {
                steps.add(new Step.Descendants());
                steps.add(take('[') ? bracket() : nameOrAll());
            } else if (take('.')) {
                steps.add(take('[') ? bracket() : nameOrAll());
            } else if (take('[')) {
                steps.add(bracket());
            } else {
                at = before;
                return steps;
            }
            if (steps.size() > STEPS_MAX) {
                throw new CommandException("ERR a path may have " + STEPS_MAX + " steps");
            }
        }
    }

    private static boolean isNameCharacter(int character) {
        return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z')
                || isDigit(character) || (character != END && NAME_CHARACTERS.indexOf(character) >= 0);
    }

    private Step nameOrAll() {
        if (take('*')) {
            return new Step.All();
        }
        int first = at;
        while (isNameCharacter(peek())) {
            at++;
        }
        if (at == first) {
            throw unexpected("<string>, '*'");
        }
        return new Step.Names(List.of(Arrays.copyOfRange(text, first, at)));
    }

    /** Parses what follows an opening bracket. */
    private Step bracket() {
        Step step;
        skipSpaces();
        int next = peek();
        if (take('*')) {
            step = new Step.All();
        } else if (take('?')) {
            step = new Step.Filter(condition(), !old);
        } else if (next == '"' || next == '\'') {
            List<byte[]> names = new ArrayList<>(1);
            do {
                names.add(string());
            } while (take(','));
            step = new Step.Names(names);
        } else if (next == ':' || next == '-' || isDigit(next)) {
            step = indexes();
        } else {
            throw unexpected("'*', '<number>[,<number>,...]', '<string>[,<string>,...]', ['start:end:steps'],"
                    + " '[?(filter_expression)]'");
        }
        require(']');
        return step;
    }

    private Step indexes() {
        long first = peek() == ':' ? 0 : index();
        if (!take(':')) {
            long[] indexes = {first};
            while (take(',')) {
                indexes = Arrays.copyOf(indexes, indexes.length + 1);
                indexes[indexes.length - 1] = index();
            }
            return new Step.Indexes(indexes);
        }
        skipSpaces();
        long to = peek() == ':' || peek() == ']' ? Long.MAX_VALUE : index();
        long step = 1;
        if (take(':')) {
            skipSpaces();
            if (peek() != ']') {
                step = index();
                if (step <= 0) {
                    throw unexpected("a positive number");
                }
            }
        }
        return new Step.Slice(first, to, step);
    }

    private long index() {
        skipSpaces();
        int first = at;
        if (peek() == '-') {
            at++;
        }
        int digits = at;
        while (isDigit(peek())) {
            at++;
        }
        if (at == digits || (at - digits > 1 && text[digits] == '0')) {
            throw unexpected("'<number>'");
        }
        BigInteger number = new BigInteger(new String(text, first, at - first, StandardCharsets.US_ASCII));
        return number.min(INDEX_MAX).max(INDEX_MAX.negate()).longValue();
    }

    /** A string in single or double quotes. A backslash stands before a quote of this kind or another backslash. */
    private byte[] string() {
        skipSpaces();
        int quote = peek();
        if (quote != '"' && quote != '\'') {
            throw unexpected("<string>");
        }
        at++;
        byte[] string = new byte[text.length - at];
        int length = 0;
        while (peek() != quote) {
            if (peek() == '\\') {
                at++;
                if (peek() != quote && peek() != '\\') {
                    throw unexpected("a quotation mark, a backslash");
                }
            }
            if (peek() == END) {
                throw unexpected("a quotation mark");
            }
            string[length++] = text[at++];
        }
        at++;
        return Arrays.copyOf(string, length);
    }

    // -- filters

    private Condition condition() {
        if (++nesting > NESTING_MAX) {
            throw new CommandException("ERR a path may have " + NESTING_MAX + " filters and parentheses within each other");
        }
        List<Condition> alternatives = new ArrayList<>(1);
        do {
            List<Condition> all = new ArrayList<>(1);
            do {
                all.add(single());
            } while (take("&&"));
            alternatives.add(all.size() == 1 ? all.getFirst() : new Condition.And(all));
        } while (take("||"));
        nesting--;
        return alternatives.size() == 1 ? alternatives.getFirst() : new Condition.Or(alternatives);
    }

    private Condition single() {
        if (take('!')) {
            return negated();
        }
        if (take('(')) {
            Condition inner = condition();
            require(')');
            return inner;
        }
        Operand left = operand();
        for (Operator operator : Operator.values()) {
            if (take(operator.text)) {
                return new Condition.Comparison(left, operator, operand());
            }
        }
        return new Condition.Exists(left);
    }

    private Condition negated() {
        if (++nesting > NESTING_MAX) {
            throw unexpected("fewer negations");
        }
        Condition inner = single();
        nesting--;
        return new Condition.Not(inner);
    }

    private Operand operand() {
        skipSpaces();
        int next = peek();
        if (next == '@' || next == '$') {
            at++;
            return new Condition.Selected(next == '$', new JsonPath(false, steps(true)));
        }
        try (NativeBytes buffer = new NativeBytes()) {
            literal(new DocumentBuilder(buffer));
            byte[] value = buffer.toArray();
            return new Condition.Literal(new Document().at(Layouts.nativeCopy(value), 0, value.length));
        }
    }

    private void literal(DocumentBuilder into) {
        skipSpaces();
        int next = peek();
        if (next == '"' || next == '\'') {
            byte[] string = string();
            into.string(Layouts.nativeCopy(string), 0, string.length);
        } else if (next == '-' || isDigit(next)) {
            number(into);
        } else if (take("true")) {
            into.bool(true);
        } else if (take("false")) {
            into.bool(false);
        } else if (take("null")) {
            into.nothing();
        } else if (take('[')) {
            array(into);
        } else {
            throw unexpected("'@', '$', '(', <string>, '<number>', true, false, null");
        }
    }

    private void array(DocumentBuilder into) {
        if (!into.mayBegin()) {
            throw unexpected("fewer arrays within each other");
        }
        into.beginArray();
        if (!take(']')) {
            do {
                literal(into);
            } while (take(','));
            require(']');
        }
        into.end();
    }

    private void number(DocumentBuilder into) {
        int first = at;
        long integer = index();
        if (peek() != '.') {
            BigInteger whole = new BigInteger(new String(text, first, at - first, StandardCharsets.US_ASCII));
            if (whole.signum() > 0 && whole.bitLength() == Long.SIZE) {
                into.unsigned(whole.longValue());
            } else {
                into.integer(integer);
            }
            return;
        }
        at++;
        int digits = at;
        while (isDigit(peek())) {
            at++;
        }
        if (at == digits) {
            throw unexpected("'<number>'");
        }
        into.number(Double.parseDouble(new String(text, first, at - first, StandardCharsets.US_ASCII)));
    }
}
