package io.granary.gossip.insync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.granary.gossip.InSyncRecord;
import io.granary.gossip.LogPosition;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.insync.LeadershipState.Round;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LeadershipStateTest {

    private static final long TERM = 5;

    private final LeadershipState state = new LeadershipState();
    /** The state only keeps a round, so it needs no confirmation. */
    private final Round round = new Round(null, 1);

    private static InSyncRecord record(long term, long version) {
        return new InSyncRecord("shard", term, version, Set.of(), Set.of(), LogPosition.NONE);
    }

    private void beginStoring(long version, long configEpoch) {
        state.propose(record(TERM, version));
        state.announce(configEpoch);
        state.beginStoring(round);
    }

    @Test
    void aReservedTermIsNotTheTermYet() {
        state.reserve(TERM, round);
        assertThat(state.term()).isEqualTo(ReplicationStatus.NO_EPOCH);
        assertThat(state.reservedTerm()).isEqualTo(TERM);
        state.abandonRound();
        assertThat(state.round()).isNull();
        assertThatIllegalStateException().isThrownBy(state::reservedTerm);
    }

    @Test
    void aRoundDoesNotConfirmALaterRecord() {
        state.enterTerm(TERM);
        beginStoring(1, 7);
        state.finishStoring();
        beginStoring(2, 7);
        state.propose(record(TERM, 3));
        assertThat(state.round()).isNull();
        assertThat(state.stored()).isEqualTo(record(TERM, 1));
        assertThat(state.pending()).isEqualTo(record(TERM, 3));
        assertThatIllegalStateException().isThrownBy(state::finishStoring);
    }

    @Test
    void eachRecordKeepsTheConfigEpochOfItsFirstAnnouncement() {
        state.enterTerm(TERM);
        beginStoring(1, 7);
        assertThat(state.announce(8)).isEqualTo(7);
        state.abandonRound();
        assertThat(state.announce(9)).isEqualTo(7);
        state.propose(record(TERM, 2));
        assertThat(state.announce(9)).isEqualTo(9);
    }

    @Test
    void aTermHasOneRecordForEachVersion() {
        assertThatIllegalStateException().isThrownBy(() -> state.propose(record(TERM, 1)));
        state.enterTerm(TERM);
        beginStoring(1, 7);
        state.finishStoring();
        assertThatIllegalStateException().isThrownBy(() -> state.propose(record(TERM, 1)));
        assertThatIllegalStateException().isThrownBy(() -> state.propose(record(TERM + 1, 1)));
        state.enterTerm(TERM + 1);
        assertThat(state.latest()).isNull();
    }
}
