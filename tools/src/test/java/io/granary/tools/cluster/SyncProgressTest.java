package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.tools.client.Address;
import java.util.List;
import org.junit.jupiter.api.Test;

class SyncProgressTest {

    private static final String RECEIVED = "master_link_status:down\nmaster_sync_read_bytes:";
    private static final String UNCOUNTED = "write_quorum_counted:0\nslave_repl_offset:";

    private final SyncProgress progress = new SyncProgress(() -> new Survey(List.of()), _ -> { }, 0);

    private boolean shows(String primary, String replica) {
        return progress.isShownBy(
                new Reports().primary(1, "a", 1, "0-16383").replica(2, "b", 1).info(primary, 1).info(replica, 2).survey());
    }

    @Test
    void eachPhaseOfAFullSyncCountsWhileItAdvances() {
        for (List<String> phase : List.of(
                List.of("current_save_keys_processed:5", RECEIVED + 0), List.of("", RECEIVED + 100), List.of("", RECEIVED + 200),
                List.of("", RECEIVED + 200 + "\nloading_loaded_bytes:50"))) {
            assertThat(shows(phase.getFirst(), phase.getLast())).as("%s", phase).isTrue();
            assertThat(shows(phase.getFirst(), phase.getLast())).as("%s again", phase).isFalse();
        }
    }

    @Test
    void aSyncThatKeepsStartingOverStopsCounting() {
        for (int restarts = 0; restarts <= SyncProgress.RESTARTS_MAX + 1; restarts++) {
            assertThat(shows("", RECEIVED + 10)).isEqualTo(restarts == 0);
            assertThat(shows("", RECEIVED + 20)).isEqualTo(restarts <= SyncProgress.RESTARTS_MAX);
        }
    }

    @Test
    void writesAndSavesAreNoProgressButAShrinkingLagIs() {
        assertThat(shows("master_repl_offset:100\ncurrent_save_keys_processed:1", UNCOUNTED + 10)).isFalse();
        assertThat(shows("master_repl_offset:200\ncurrent_save_keys_processed:2", UNCOUNTED + 90)).isFalse();
        assertThat(shows("master_repl_offset:300", UNCOUNTED + 250)).isTrue();
        assertThat(shows("master_repl_offset:400", "write_quorum_counted:1\nslave_repl_offset:400")).isFalse();
    }

    @Test
    void aLoadingRedisCountsAlthoughItHidesItsCluster() {
        assertThat(showsLoaded(10)).isTrue();
        assertThat(showsLoaded(10)).isFalse();
        assertThat(showsLoaded(20)).isTrue();
    }

    private boolean showsLoaded(long bytes) {
        InfoText nothing = InfoText.parse("");
        return progress.isShownBy(new Survey(List.of(new NodeReport(new Address("a", 7001), new Contact.Loading("loading", bytes),
                null, List.of(), nothing, nothing, -1, null))));
    }
}
