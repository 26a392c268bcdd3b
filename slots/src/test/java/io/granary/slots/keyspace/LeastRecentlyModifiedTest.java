package io.granary.slots.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.command.TimeSeriesSettings;
import io.granary.slots.transcript.InProcess;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With LRM policies, only writes set the access clock. */
final class LeastRecentlyModifiedTest {

    @ParameterizedTest
    @CsvSource({"ALLKEYS_LRM, 100", "VOLATILE_LRM, 100", "ALLKEYS_LRU, 0"})
    void readsDoNotKeepAKey(EvictionPolicy policy, int idleSeconds) {
        try (InProcess server = new InProcess(false, 1_700_000_000_000L)) {
            CallSettings d = CallSettings.DEFAULT;
            server.settings(new CallSettings(policy, 1 << 30, d.lfuDecayMinutes(), d.lfuLogFactor(), d.stringBytesMax(),
                    ExpiredKeys.REMOVED, false, false, d.limits(), false, d.search(),
                TimeSeriesSettings.DEFAULT, d.filters()));
            server.ask("SET k 1");
            server.advance(100_000);
            server.ask("GET k");
            server.ask("TOUCH k");
            assertThat(server.ask("OBJECT IDLETIME k").text()).isEqualTo(Integer.toString(idleSeconds));
            server.ask("INCR k");
            assertThat(server.ask("OBJECT IDLETIME k").text()).isEqualTo("0");
        }
    }
}
