package io.granary.slots.command;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.re2j.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RegexLimitsTest {

    @ParameterizedTest
    @ValueSource(strings = {
        "(a{1000}){1000}", "(a{1000,}){0,1000}", "(?:a{1000}|b){1000}", "(a{1000}\\)){1000}", "(a{1000}[(]){1000}", "(a{1000}[^](]){1000}",
        "(a{1000}[[:alpha:](]){1000}", "(a{1000}\\Q(\\E){1000}", "a{1000}(?i){1000}", "a{1000}\\Q\\E{1000}",
    })
    void repetitionsWithinEachOtherAreMultiplied(String expression) {
        assertThrows(CommandException.class, () -> RegexLimits.check(expression, false));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a?", "^", "\\b", "(", "a|", "[ab]"})
    void longChainsOfOperatorsAreRefused(String link) {
        assertThrows(CommandException.class, () -> RegexLimits.check(link.repeat(10_001), false));
    }

    @Test
    void eachTableOfUnicodeCounts() {
        assertThrows(CommandException.class, () -> RegexLimits.check("[" + "\\pL".repeat(1000) + "]", false));
    }

    @ParameterizedTest
    @ValueSource(strings = {"^\\p{Greek}{1,1000}$", "\\x{1000}{1000}", "a{1000}b{1000}", "\\(a{1000}\\){1000}", "(\\w{1,63}\\.){1,8}\\w+"})
    void usefulExpressionsFit(String expression) {
        assertDoesNotThrow(() -> RegexLimits.check(expression, false));
    }

    @ParameterizedTest
    @ValueSource(strings = {")", "\\", "[", "[\\", "\\Q", "\\p{", "a{", "(abc){9999}", "a{99999999999}"})
    void errorsOfSyntaxAreLeftToTheLibrary(String expression) {
        assertDoesNotThrow(() -> RegexLimits.check(expression, false));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\u1c80", "\\x{1c88}", "\\Q\u1c84", "[\\t-\\x{ffff}]", "[^\\x80-\\x{10ffff}]", "[\\200-\\x{10ffff}]", "[]-€]"})
    void lettersWhoseCasesTheLibrarySearchesForEverNeedTheirExactCase(String expression) {
        assertDoesNotThrow(() -> RegexLimits.check(expression, false));
        assertThrows(CommandException.class, () -> RegexLimits.check(expression, true));
        assertThrows(CommandException.class, () -> RegexLimits.check("(?si)" + expression, false));
    }

    @ParameterizedTest
    @ValueSource(strings = {"[а-я]", "[\\x00-\\x{10ffff}]", "[\\w-€]", "[a-]€", "\\p{Cyrillic}", "[\\x{1c89}-\\x{ffff}]"})
    void otherLettersMayHaveAnyCase(String expression) {
        assertDoesNotThrow(() -> RegexLimits.check(expression, true));
        assertDoesNotThrow(() -> Pattern.compile(expression, Pattern.CASE_INSENSITIVE));
    }
}
