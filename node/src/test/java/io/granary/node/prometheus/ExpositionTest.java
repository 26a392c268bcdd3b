package io.granary.node.prometheus;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Problems;
import io.granary.node.prometheus.Exposition.Kind;
import io.granary.node.prometheus.Exposition.Part;
import io.granary.slots.SlotSet;
import java.util.List;
import org.junit.jupiter.api.Test;

/** No input makes a page that Prometheus rejects. */
class ExpositionTest {

    private final Exposition page = new Exposition();

    private List<String> samples() {
        return page.toString().lines().filter(line -> !line.startsWith("#")).toList();
    }

    @Test
    void invalidCharactersOfNamesBecomeUnderscores() {
        page.gauge("messages_auth-req", "").add(1, "größe", "a");
        page.gauge("9 lives\n", "").add(2, "__name__", "a", "", "b");

        assertThat(samples()).containsExactly("messages_auth_req{gr__e=\"a\"} 1", "x9_lives_{x__name__=\"a\",x=\"b\"} 2");
    }

    @Test
    void textsStayInTheirLine() {
        page.gauge("a", "one\nb 2\\").add(1, "user", "\"} 1\nc\\");

        assertThat(page.toString()).isEqualTo("""
                # HELP a one\\nb 2\\\\
                # TYPE a gauge
                a{user="\\"} 1\\nc\\\\"} 1
                """);
    }

    @Test
    void eachSeriesHasOneSample() {
        page.gauge("a-b", "").add(1).add(2, "empty", "");
        page.gauge("a_b", "").add(3).add(4, "x", "1", "y", "2").add(5, "y", "2", "x", "1");
        page.gauge("c", "").add(6, "x", "\uD800").add(7, "x", "\uD801").add(8, "x-y", "1", "x_y", "2");

        assertThat(samples()).containsExactly("a_b 1", "a_b{x=\"1\",y=\"2\"} 4", "c{x=\"?\"} 6", "c{x_y=\"1\"} 8");
    }

    @Test
    void eachNameBelongsToOneFamily() {
        page.gauge("a", "").add(1);
        page.counter("a", "").add(2, "other", "kind");
        page.family("b", Kind.SUMMARY, "").add(Part.COUNT, "3");
        page.gauge("b_count", "").add(4, "later", "family");
        page.gauge("c_sum", "").add(5);
        page.family("c", Kind.HISTOGRAM, "").add(Part.SUM, "6");

        assertThat(samples()).containsExactly("a 1", "b_count 3", "c_sum 5");
        assertThat(page.toString().lines().filter(line -> line.startsWith("# TYPE")))
                .containsExactly("# TYPE a gauge", "# TYPE b summary", "# TYPE c_sum gauge");
    }

    @Test
    void onlyFiniteNumbersAreValues() {
        for (String value : new String[] {null, "", "ok", "12.5%", " 1", "1d", "0x1p3", "1E999", "1\nb 2"}) {
            page.gauge("a", "").add(value);
        }
        assertThat(page.toString()).isEmpty();

        page.gauge("a", "").add(Double.NaN).add(-1.5e-7);
        assertThat(samples()).containsExactly("a -1.5E-7");
    }

    @Test
    void problemsWithOneCodeAndEffectShareASeries() {
        Problem failed = Problem.of(ProblemCode.SHARD_FAILED, Effect.NO_SERVICE, "");
        ProblemMetrics.write(page, List.of(
                new Problems.Open(failed.in(SlotSet.range(0, 9)), 7_000), new Problems.Open(failed.in(SlotSet.range(5, 19)), 5_000)));

        assertThat(samples()).containsExactly(
                "granary_problems{effect=\"no-service\"} 2", "granary_problems{effect=\"no-writes\"} 0",
                "granary_problems{effect=\"at-risk\"} 0", "granary_problems{effect=\"none\"} 0",
                "granary_problem_since_timestamp_seconds{code=\"shard-failed\",effect=\"no-service\"} 5",
                "granary_problem_slots{code=\"shard-failed\",effect=\"no-service\"} 20");
    }
}
