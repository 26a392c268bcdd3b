package io.granary.slots.command;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RegexSizeTest {

    @ParameterizedTest
    @ValueSource(strings = {
        "(a{1000}){1000}", "(a{1000,}){0,1000}", "(?:a{1000}|b){1000}", "(a{1000}\\)){1000}", "(a{1000}[(]){1000}", "(a{1000}[^](]){1000}",
        "(a{1000}[[:alpha:](]){1000}", "(a{1000}\\Q(\\E){1000}", "a{1000}(?i){1000}", "a{1000}\\Q\\E{1000}",
    })
    void repetitionsWithinEachOtherAreMultiplied(String expression) {
        assertThrows(CommandException.class, () -> RegexSize.check(expression));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a?", "^", "\\b", "(", "a|", "[ab]"})
    void longChainsOfOperatorsAreRefused(String link) {
        assertThrows(CommandException.class, () -> RegexSize.check(link.repeat(10_001)));
    }

    @Test
    void eachTableOfUnicodeCounts() {
        assertThrows(CommandException.class, () -> RegexSize.check("[" + "\\pL".repeat(1000) + "]"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"^\\p{Greek}{1,1000}$", "\\x{1000}{1000}", "a{1000}b{1000}", "\\(a{1000}\\){1000}", "(\\w{1,63}\\.){1,8}\\w+"})
    void usefulExpressionsFit(String expression) {
        assertDoesNotThrow(() -> RegexSize.check(expression));
    }

    @ParameterizedTest
    @ValueSource(strings = {")", "\\", "[", "[\\", "\\Q", "\\p{", "a{", "(abc){9999}", "a{99999999999}"})
    void errorsOfSyntaxAreLeftToTheLibrary(String expression) {
        assertDoesNotThrow(() -> RegexSize.check(expression));
    }
}
