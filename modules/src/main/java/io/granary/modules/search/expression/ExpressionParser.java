package io.granary.modules.search.expression;

import static io.granary.slots.packed.Ascii.isSpace;

import io.granary.slots.command.CommandException;
import io.granary.slots.packed.DoubleParser;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses an expression by recursive descent:
 *
 * <pre>
 * chain   = chain { operator chain }          with one method call for each precedence
 * operand = number | text | field | name "(" [ chain { "," chain } ] ")" | "(" chain ")" | "!" operand | "-" operand
 * </pre>
 */
final class ExpressionParser {

    /** Longer expressions are refused. */
    private static final int TEXT_CHARS_MAX = 1 << 16;

    /** The deepest nesting of parentheses, function calls and signs. */
    private static final int DEPTH_MAX = 50;

    /** The most characters of an expression that an error repeats. */
    private static final int ECHO_CHARS_MAX = 32;

    private static final Pattern NUMBER = Pattern.compile("(?:[0-9]++\\.?+[0-9]*+|\\.[0-9]++)(?:[eE][+-]?[0-9]++)?|inf\\b");
    private static final Pattern NAME = Pattern.compile("[A-Za-z_][A-Za-z_0-9]*+");

    private static final Map<String, Function> FUNCTIONS = Stream.of(
                    NumberFunctions.TABLE, TextFunctions.TABLE, TimeFunctions.TABLE, GeoFunctions.TABLE, ConditionFunctions.TABLE)
            .flatMap(List::stream).collect(Collectors.toUnmodifiableMap(Function::name, function -> function));

    private final String text;
    private final Fields.Names names;
    private int at;
    private int depth;

    ExpressionParser(String text, Fields.Names names) {
        this.text = text;
        this.names = names;
    }

    Term parse() {
        if (text.length() > TEXT_CHARS_MAX) {
            throw new CommandException("The expression is longer than " + TEXT_CHARS_MAX + " bytes");
        }
        Term term = chain(0);
        if (next() != 0) {
            throw syntaxError(at);
        }
        return term;
    }

    private CommandException syntaxError(int offset) {
        String rest = text.substring(Math.min(offset, text.length()), Math.min(offset + ECHO_CHARS_MAX, text.length()));
        return new CommandException("Syntax error at offset " + offset + " near '" + rest + "'");
    }

    /** The next character that is no space, or 0 at the end. */
    private char next() {
        while (at < text.length() && isSpace(text.charAt(at))) {
            at++;
        }
        return at < text.length() ? text.charAt(at) : 0;
    }

    private boolean skip(char expected) {
        if (next() != expected) {
            return false;
        }
        at++;
        return true;
    }

    private void require(char expected) {
        if (!skip(expected)) {
            throw syntaxError(at);
        }
    }

    /** Operands between operators of at least this precedence. */
    private Term chain(int precedence) {
        if (precedence > Operator.PRECEDENCE_MAX) {
            return operand();
        }
        Term first = chain(precedence + 1);
        List<Term> operands = new ArrayList<>(List.of(first));
        List<Operator> operators = new ArrayList<>();
        while (next() != 0) {
            Operator operator = Operator.at(text, at, precedence);
            if (operator == null) {
                break;
            }
            at += operator.sign.length();
            operators.add(operator);
            operands.add(chain(precedence + 1));
        }
        return operators.isEmpty() ? first : new Term.Chain(List.copyOf(operands), List.copyOf(operators));
    }

    private Term operand() {
        if (++depth > DEPTH_MAX) {
            throw new CommandException("The expression has more than " + DEPTH_MAX + " levels");
        }
        Term operand = switch (next()) {
            case '(' -> {
                at++;
                Term inner = chain(0);
                require(')');
                yield inner;
            }
            case '!' -> {
                at++;
                yield new Term.Not(operand());
            }
            case '-' -> {
                at++;
                yield new Term.Negative(operand());
            }
            case '+' -> {
                at++;
                yield operand();
            }
            case '\'', '"' -> new Term.Constant(Value.of(quoted()));
            case '@' -> {
                at++;
                String name = fieldName();
                yield new Term.Field(name, names.find(name));
            }
            default -> {
                String number = token(NUMBER);
                yield number == null ? call() : new Term.Constant(Value.of(DoubleParser.parse(number)));
            }
        };
        depth--;
        return operand;
    }

    /** Reads the next part of the text if it has this form; else returns null. */
    private @Nullable String token(Pattern form) {
        Matcher matcher = form.matcher(text).region(at, text.length());
        if (!matcher.lookingAt()) {
            return null;
        }
        at = matcher.end();
        return matcher.group();
    }

    /** A text in quotes. A backslash before a mark only removes the meaning of the mark. */
    private String quoted() {
        int start = at;
        char quote = text.charAt(at++);
        StringBuilder value = new StringBuilder();
        while (at < text.length() && text.charAt(at) != quote) {
            if (isEscape()) {
                at++;
            }
            value.append(text.charAt(at++));
        }
        if (at == text.length()) {
            throw syntaxError(start);
        }
        at++;
        return value.toString();
    }

    private boolean isEscape() {
        return text.charAt(at) == '\\' && at + 1 < text.length() && !Character.isLetterOrDigit(text.charAt(at + 1));
    }

    /** A field's name. Redis needs a backslash before the dots and dollars in it; here they are ordinary characters. */
    private String fieldName() {
        int start = at;
        StringBuilder name = new StringBuilder();
        while (at < text.length() && (isNameCharacter(text.charAt(at)) || isEscape())) {
            if (isEscape()) {
                at++;
            }
            name.append(text.charAt(at++));
        }
        if (name.isEmpty()) {
            throw syntaxError(start - 1);
        }
        return name.toString();
    }

    private static boolean isNameCharacter(char character) {
        return character >= 0x80 || "_.$".indexOf(character) >= 0 || Character.isLetterOrDigit(character);
    }

    private Term call() {
        int start = at;
        String word = token(NAME);
        if ("NULL".equals(word)) {
            return new Term.Constant(Value.Null.NULL);
        }
        if (word == null || !skip('(')) {
            throw syntaxError(start);
        }
        Function function = FUNCTIONS.get(word.toLowerCase(Locale.ROOT));
        if (function == null) {
            throw new CommandException("Unknown function name '" + word + "'");
        }
        List<Term> arguments = arguments();
        if (arguments.size() < function.least() || arguments.size() > function.most()) {
            throw new CommandException(switch (function.name()) {
                case "split" -> "Invalid number of arguments for split";
                case "case" -> "Function `case()` requires exactly 3 arguments";
                default -> "Invalid arguments for function '" + function.name() + "'";
            });
        }
        if (function.name().equals(TextFunctions.MATCHED_TERMS)) {
            arguments.addFirst(new Term.Field(Fields.MATCHED_TERMS, names.find(Fields.MATCHED_TERMS)));
        }
        return function.caller().call(arguments);
    }

    private List<Term> arguments() {
        List<Term> arguments = new ArrayList<>();
        if (skip(')')) {
            return arguments;
        }
        do {
            if (arguments.size() == Function.ARGUMENTS_MAX) {
                throw syntaxError(at);
            }
            arguments.add(chain(0));
        } while (skip(','));
        require(')');
        return arguments;
    }
}
