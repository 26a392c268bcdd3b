package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class VersionsTest {

    private static final long NOW = 1_800_000_000_000_000L;

    @Test
    void theyGrowWithEveryChangeAndAfterARestart() {
        AtomicLong clock = new AtomicLong(NOW);
        Versions versions = new Versions(new AtomicLong(), () -> 3, clock::get);
        long first = versions.next();
        assertThat(versions.next()).isEqualTo(first + 1);
        clock.addAndGet(-1_000_000);
        assertThat(versions.next()).isEqualTo(first + 2);
        assertThat(new Versions(new AtomicLong(), () -> 3, () -> NOW + 1_000_000).next()).isGreaterThan(first + 2);
    }

    @Test
    void aNewOwnerHasHigherOnesWhateverItsClockSays() {
        long old = new Versions(new AtomicLong(), () -> 3, () -> NOW).next();
        assertThat(new Versions(new AtomicLong(), () -> 4, () -> NOW - 3_600_000_000L).next()).isGreaterThan(old).isPositive();
    }

    @Test
    void theyStayPositiveAfterVeryManyFailovers() {
        assertThat(new Versions(new AtomicLong(), () -> Long.MAX_VALUE, () -> NOW).next()).isPositive();
    }
}
