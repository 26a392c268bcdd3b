package io.granary.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import org.junit.jupiter.api.Test;

/** The sums of a session of HOTKEYS. */
class HotKeysTest {

    private static HotKeys session(long durationMs) {
        return new HotKeys(new HotKeys.Options(true, true, 10, durationMs, 1, null), 0);
    }

    @Test
    void callsOfLessThanAMicrosecondCount() {
        HotKeys session = session(0);
        for (int i = 0; i < 1000; i++) {
            session.called(0, 500, 10);
        }
        assertThat(session.time()).isEqualTo(new HotKeys.Totals(500, 500, 500));
        assertThat(session.bytes()).isEqualTo(new HotKeys.Totals(10_000, 10_000, 10_000));
    }

    @Test
    void aWindowIsReportedWhileTheNextOneIsOpen() {
        HotKeyWindows windows = new HotKeyWindows(1, 50, 2000);
        for (int i = 0; i < 30; i++) {
            windows.add(i % 3 == 0 ? 0 : 7, new byte[] {'k'}, 10_000 + i);
        }
        assertThat(windows.rates(11_999)).isEmpty();
        assertThat(windows.rates(12_000)).extracting(HotKeyWindows.Rate::database, HotKeyWindows.Rate::perSecond)
                .containsExactly(tuple(7, 20L));
        assertThat(windows.rates(14_000)).isEmpty();
    }

    @Test
    void aSessionThatEndsByItselfLastsNoLongerThanItShould() {
        HotKeys session = session(1000);
        assertThat(session.isActive(999)).isTrue();
        assertThat(session.durationMs(5000)).isEqualTo(1000);
    }
}
