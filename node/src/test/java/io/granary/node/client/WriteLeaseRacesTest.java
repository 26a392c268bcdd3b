package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.simulation.Race;
import io.granary.node.simulation.Simulated;
import io.granary.node.system.Clock;

/** Event loops decide on withheld replies while other threads change the lease. */
class WriteLeaseRacesTest {

    private static final int ROUNDS = 20;

    @Simulated
    void aReplyThatTheSuccessorConfirmsIsNeverRefused() {
        for (int round = 0; round < ROUNDS; round++) {
            WriteLease lease = new WriteLease(Clock.SYSTEM);
            int term = lease.term();
            lease.handedOver();

            Race.run(() -> lease.settled(true), () -> assertThat(lease.verdict(term, false)).isNotEqualTo(WriteLease.Verdict.REFUSE));
        }
    }

    @Simulated
    void eachEndOfATermCounts() {
        for (int round = 0; round < ROUNDS; round++) {
            WriteLease lease = new WriteLease(Clock.SYSTEM);
            int[] replacements = {0};

            Race.run(lease::lost, () -> {
                lease.dataReplaced();
                replacements[0]++;
            });

            assertThat(lease.term()).isEqualTo(replacements[0] + 1);
        }
    }
}
