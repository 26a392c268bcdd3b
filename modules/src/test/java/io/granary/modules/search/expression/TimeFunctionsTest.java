package io.granary.modules.search.expression;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TimeFunctionsTest {

    /** Sunday, 1 March 2026, 15:04:05 in UTC. */
    private static final long TIME = 1772377445;

    private static Value evaluate(String text) {
        return Expression.of(text, _ -> 0).evaluate(_ -> Value.of(TIME));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', value = {
        "timefmt(@t) ~ 2026-03-01T15:04:05Z",
        "timefmt(@t, '%A %d. %B %Y, %I:%M %p') ~ Sunday 01. March 2026, 03:04 PM",
        "timefmt(@t, '%a %b %e %j %U %V %W %u %w %y %s') ~ Sun Mar  1 060 09 09 08 7 0 26 1772377445",
        "timefmt(@t, '%c|%D|%R|%r|%Q|%%') ~ Sun Mar  1 15:04:05 2026|03/01/26|15:04|03:04:05 PM|%Q|%",
        "timefmt(-1) ~ 1969-12-31T23:59:59Z",
        "timefmt(minute(@t)) ~ 2026-03-01T15:04:00Z",
        "timefmt(hour(@t)) ~ 2026-03-01T15:00:00Z",
        "timefmt(day(@t)) ~ 2026-03-01T00:00:00Z",
        "timefmt(month(@t + 86400)) ~ 2026-03-01T00:00:00Z",
        "dayofweek(@t) ~ 0",
        "dayofmonth(@t) ~ 1",
        "dayofyear(@t) ~ 59",
        "monthofyear(@t) ~ 2",
        "year(@t) ~ 2026",
        "parsetime(timefmt(@t), '%FT%TZ') ~ 1772377445",
        "parsetime('1 Mar 2026 3:04:05 pm', '%d %b %Y %I:%M:%S %p') ~ 1772377445",
        "parsetime('2026-060', '%Y-%j') ~ 1772323200",
        "parsetime('03/01/26', '%D') ~ 1772323200",
        "parsetime('2026-03', '%Y-%m') ~ 1772236800",
        "parsetime('1772377445', '%s') ~ 1772377445"
    })
    void timesAreWrittenAndReadAsInC(String text, String expected) {
        assertThat(evaluate(text).text()).isEqualTo(expected);
    }

    @Test
    void whatIsNoTimeHasTheResultNull() {
        assertThat(evaluate("year(-1)")).isEqualTo(Value.Null.NULL);
        assertThat(evaluate("year('x')")).isEqualTo(Value.Null.NULL);
        assertThat(evaluate("timefmt(inf)")).isEqualTo(Value.Null.NULL);
        assertThat(evaluate("timefmt(@t, '')")).isEqualTo(Value.Null.NULL);
        assertThat(evaluate("parsetime('2026-13', '%Y-%m')")).isEqualTo(Value.Null.NULL);
        assertThat(evaluate("parsetime('x', '%Y')")).isEqualTo(Value.Null.NULL);
    }

    @Test
    void aTextOfAThousandBytesIsTooLong() {
        assertThat(evaluate("strlen(timefmt(@t, '" + "%Y".repeat(255) + "'))")).isEqualTo(Value.of(1020));
        assertThat(evaluate("timefmt(@t, '" + "%c".repeat(300) + "')")).isEqualTo(Value.Null.NULL);
    }
}
