package io.granary.modules.search.expression;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExpressionTest {

    /** The row has no value for {@code @missing}. */
    private static final List<String> NAMES = List.of("price", "title", "isbn", "list", "missing", "author.name");

    private static final List<Value> ROW = new ArrayList<>(List.of(
            Value.of(12.5), Value.of("Emma"), Value.of("0141"), new Value.Items(List.of(Value.of("a"), Value.of("b")))));

    static {
        Collections.addAll(ROW, null, Value.of("Jane"));
    }

    private static Value evaluate(String text) {
        return Expression.of(text, name -> {
            if (!NAMES.contains(name)) {
                throw new CommandException("no field " + name);
            }
            return NAMES.indexOf(name);
        }).evaluate(ROW::get);
    }

    private static void assertFails(String text, String message) {
        assertThatThrownBy(() -> evaluate(text)).isInstanceOf(CommandException.class).hasMessage(message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', quoteCharacter = '`', value = {
        // precedence
        "1 + 2 * 3 ~ 7",
        "(1 + 2) * 3 ~ 9",
        "2 * 3 ^ 2 ~ 18",
        "10 - 4 - 3 ~ 3",
        "1 + 1 == 2 && 3 > 2 ~ 1",
        "1 || 0 && 0 ~ 1",
        "!0 + 1 ~ 2",
        "5-3 ~ 2",
        "-@price + +1 ~ -11.5",
        // numbers
        "7 % 4 ~ 3",
        "7 / 0 ~ nan",
        "1 ^ inf ~ 1",
        "2e3 + .5 ~ 2000.5",
        "10 / 3 ~ 3.33333333333",
        "1 / 30000 ~ 3.33333333333e-05",
        "10 ^ 20 ~ 1e+20",
        "2 ^ 62 ~ 4611686018427387904",
        "0 * -1 ~ 0",
        "sqrt(@price * 2) ~ 5",
        "log2(8) + abs(-1) + ceil(0.2) + floor(1.9) ~ 6",
        "log('x') ~ nan",
        "@isbn + 1 ~ 142",
        "'' + 1 ~ 1",
        "to_number('0x10') ~ 16",
        // comparisons
        "@isbn == 141 ~ 1",
        "@title == 5 ~ 0",
        "@title != 'Emma' ~ 0",
        "'10' < '9' ~ 1",
        "'10' < 9 ~ 0",
        "upper(5) < 1 ~ 0",
        // texts
        "upper(@title) ~ EMMA",
        "lower('ÄB') ~ Äb",
        "strlen(@title) ~ 4",
        "substr('granary', 1, 3) ~ ran",
        "substr('granary', -3, 2) ~ ar",
        "substr('granary', 2, -1) ~ anar",
        "substr('granary', -9, 2) ~ ``",
        "contains('banana', 'an') ~ 2",
        "contains('banana', '') ~ 7",
        "startswith(@title, \"Em\") ~ 1",
        "format('%s costs %s, 100%%', @title, @price) ~ Emma costs 12.5, 100%",
        "to_str(2) == '2' ~ 1",
        "'it\\'s' ~ it's",
        "@author.name ~ Jane",
        "@author\\.name ~ Jane",
        // conditions
        "exists(@missing) ~ 0",
        "exists(@price) ~ 1",
        "exists(@missing) && @missing > 1 ~ 0",
        "exists(@price) || @missing ~ 1",
        "case(@price > 10, 'dear', @missing) ~ dear",
        // distances
        "floor(geodistance('13.4,52.5', '2.35 48.86') / 1000) ~ 876",
        "geodistance(13.4, 52.5, '13.4,52.5') ~ 0"
    })
    void anExpressionHasTheValueThatRedisReturns(String text, String expected) {
        assertThat(evaluate(text).text()).isEqualTo(expected);
    }

    @Test
    void aTextIsSplitAtAnySeparatorAndStripped() {
        assertThat(evaluate("split(' a, b;;c ', ',;')"))
                .isEqualTo(new Value.Items(List.of(Value.of("a"), Value.of("b"), Value.of("c"))));
        assertThat(evaluate("split('-a-,b', ',', '-')")).isEqualTo(new Value.Items(List.of(Value.of("a"), Value.of("b"))));
    }

    @Test
    void aFunctionOfTextsReturnsNullForANumber() {
        assertThat(evaluate("upper(1)")).isEqualTo(Value.Null.NULL);
        assertThat(evaluate("exists(@price) && upper(1)")).isEqualTo(Value.of(0));
    }

    @Test
    void whatCannotBeComputedIsAnError() {
        assertFails("@title + 1", "Could not convert value to a number");
        assertFails("@title < 1", "Could not convert value to a number");
        assertFails("@missing + 1", "Could not find the value for a parameter name, consider using EXISTS if applicable for missing");
        assertFails("strlen(1)", "Invalid argument 1 of function 'strlen': it must be a text");
        assertFails("@unknown", "no field unknown");
    }

    @Test
    void anErrorNamesThePlace() {
        assertFails("", "Syntax error at offset 0 near ''");
        assertFails("1 +", "Syntax error at offset 3 near ''");
        assertFails("1 2", "Syntax error at offset 2 near '2'");
        assertFails("(1", "Syntax error at offset 2 near ''");
        assertFails("'a", "Syntax error at offset 0 near ''a'");
        assertFails("price > 1", "Syntax error at offset 0 near 'price > 1'");
        assertFails("@ > 1", "Syntax error at offset 0 near '@ > 1'");
        assertFails("concat('a', 'b')", "Unknown function name 'concat'");
        assertFails("strlen()", "Invalid arguments for function 'strlen'");
    }

    @Test
    @Tag("system")
    void anExpressionMayBeLongButNotDeep() {
        assertThat(evaluate("1" + "+1".repeat(30_000))).isEqualTo(Value.of(30_001));
        assertThat(evaluate("(".repeat(49) + "1" + ")".repeat(49))).isEqualTo(Value.of(1));
        assertFails("(".repeat(50) + "1" + ")".repeat(50), "The expression has more than 50 levels");
        assertFails("1" + "+1".repeat(40_000), "The expression is longer than 65536 bytes");
    }

    @Test
    void formatDoesNotFillTheHeap() {
        String format = "%s".repeat(99);
        Value text = Value.of("x".repeat(100_000));
        Expression expression = Expression.of("format('" + format + "'" + ",@a".repeat(99) + ")", _ -> 0);
        assertThatThrownBy(() -> expression.evaluate(_ -> text)).hasMessage("The result of format is longer than 1048576 bytes");
    }
}
