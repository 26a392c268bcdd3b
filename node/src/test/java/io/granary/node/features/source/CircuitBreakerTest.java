package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CircuitBreakerTest {

    private final CircuitBreaker breaker = new CircuitBreaker();

    @Test
    void afterFiveFailuresOneRequestASecondTriesAgain() {
        for (int i = 0; i < 4; i++) {
            assertThat(breaker.failed("slow", false, 1000)).isFalse();
        }
        assertThat(breaker.refusal(1000)).isNull();
        assertThat(breaker.failed("slow", false, 1000)).isTrue();
        assertThat(breaker.refusal(1999)).isEqualTo("slow");
        assertThat(breaker.refusal(2000)).isNull();
        assertThat(breaker.refusal(2001)).isEqualTo("slow");
        assertThat(breaker.failed("slower", false, 2001)).isFalse();
        assertThat(breaker.succeeded()).isTrue();
        assertThat(breaker.refusal(2002)).isNull();
    }

    @Test
    void withoutAConnectionTheFirstFailureIsEnough() {
        assertThat(breaker.failed("no connection", true, 1000)).isTrue();
        assertThat(breaker.refusal(1001)).isEqualTo("no connection");
    }
}
