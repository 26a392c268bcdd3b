package io.granary.node.features.following;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class StepRefusalTest {

    @Test
    void theTextsAreThoseOfTheLastRelease() {
        Map.of("GAP 7 -1", new StepRefusal.Gap(7, StepRefusal.Gap.NOT_CLEARED),
                "TERM 7 42", new StepRefusal.Superseded(7, 42),
                "LOST 7 OOM no memory", new StepRefusal.Corrupt(7, "OOM no memory"),
                "REFUSED 7 ERR no such key", new StepRefusal.Rejected(7, "ERR no such key"),
                "ENDED no plan", new StepRefusal.Ended("no plan"),
                "MOVED 7 a:1", new StepRefusal.Retryable("MOVED 7 a:1")).forEach((text, refusal) -> {
                    assertThat(refusal.text()).isEqualTo(text);
                    assertThat(StepRefusal.of(text)).isEqualTo(refusal);
                });
    }

    @Test
    void anyOtherErrorIsAFailure() {
        for (String error : new String[] {"", "ERR 7 is wrong", "OOM no memory left", "GAP", "GAP 7 x", "GAP 16384 1"}) {
            assertThat(StepRefusal.of(error)).isEqualTo(new StepRefusal.Failed(error));
        }
    }
}
