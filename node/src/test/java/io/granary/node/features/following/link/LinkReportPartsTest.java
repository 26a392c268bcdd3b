package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The parts of the answer to CLUSTER FOLLOW STATUS. */
class LinkReportPartsTest {

    @Test
    void textsAreEscapedInJson() {
        assertThat(new Json().put("name", "a\"b\\c\n\u00e9").put("missing", (String) null).put("number", 7)
                .put("list", List.of("{}", "{}")))
                .hasToString("{\"name\":\"a\\\"b\\\\c\\n\\u00e9\",\"number\":7,\"list\":[{},{}]}");
    }

    @Test
    void theLagIsTheTimeUntilTheOwnersHaveAChange() {
        Lag lag = new Lag();
        lag.onUpstreamEnd(100, ms(0));
        lag.measure(100, 100, ms(0));
        lag.measure(200, 100, ms(10));
        assertThat(lag.ms(200, 100, ms(60))).as("the change of 10 ms is open").isEqualTo(50);
        lag.measure(300, 200, ms(90));
        assertThat(lag.ms(300, 200, ms(91))).as("the last one took 80 ms").isEqualTo(80);
        assertThat(lag.ms(300, 300, ms(100))).isZero();
    }

    @Test
    void afterABreakTheLagIsTheAgeOfTheLastMomentWhoseChangesTheOwnersHave() {
        Lag lag = new Lag();
        assertThat(lag.ms(100, 100, ms(0))).as("the source has not said where its log ends").isEqualTo(Lag.UNKNOWN);
        lag.onUpstreamEnd(100, ms(0));
        lag.measure(100, 100, ms(10));
        assertThat(lag.ms(100, 100, ms(60_000))).as("nothing arrives, and the source does not answer").isEqualTo(60_000);
        lag.onUpstreamEnd(5000, ms(60_000));
        lag.measure(5000, 1000, ms(60_100));
        assertThat(lag.ms(5000, 1000, ms(61_000))).as("the changes of a minute have arrived together").isEqualTo(61_000);
        lag.onUpstreamEnd(6000, ms(70_000));
        lag.measure(6000, 5000, ms(70_500));
        assertThat(lag.ms(6000, 5000, ms(71_000))).as("the changes up to the end of the break are there").isEqualTo(11_000);
        lag.measure(6000, 6000, ms(72_000));
        assertThat(lag.ms(6000, 6000, ms(72_100))).isZero();
    }

    private static long ms(long time) {
        return TimeUnit.MILLISECONDS.toNanos(time);
    }
}
