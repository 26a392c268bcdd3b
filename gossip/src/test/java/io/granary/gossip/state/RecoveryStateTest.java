package io.granary.gossip.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.granary.gossip.DataChange;
import io.granary.gossip.NodeId;
import io.granary.gossip.Output;
import io.granary.gossip.ReplicationStatus;
import io.granary.gossip.state.RecoveryState.NodesFileState;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The table of docs/internals/protocols/recovery.md. */
final class RecoveryStateTest {

    private final Node myself = new Node(new NodeId("5".repeat(40)), "", 0);
    private final Outbox out = new Outbox();
    private final RecoveryState data = new RecoveryState(myself, out);

    @Test
    void aNodeThatRecallsNeitherServesNorVotesNorIsCopied() {
        data.enter(NodesFileState.RECOVERING);
        data.start(true);
        assertThat(told()).containsExactly(DataChange.DOUBTED);
        assertThat(List.of(data.mayServe(), data.mayVote())).containsOnly(false);

        data.enter(NodesFileState.TRUSTED);
        assertThat(told()).containsExactly(DataChange.STARTED);
        assertThat(List.of(data.mayServe(), data.mayVote())).containsOnly(true);
    }

    @Test
    void aPrimaryThatIsBehindOnlyVotesAndTellsTheOffsetOfItsStart() {
        data.enter(NodesFileState.TRUSTED);
        offsetAt(100);
        data.start(true);
        data.fallBehind();
        assertThat(told()).containsExactly(DataChange.DOUBTED);
        assertThat(offsetAt(120)).isEqualTo(100);
        assertThat(data.mayVote()).isTrue();
        assertThat(List.of(data.mayServe(), data.mayChangeClaim())).containsOnly(false);

        data.accept(false);
        assertThat(told()).containsExactly(DataChange.ACCEPTED, DataChange.STARTED);
        assertThat(offsetAt(120)).isEqualTo(120);
    }

    @Test
    void aPresumedPrimaryServesButTellsNoOffsetUntilItIsBehind() {
        offsetAt(100);
        data.presume();
        assertThat(data.mayServe()).isTrue();
        assertThat(offsetAt(120)).isZero();

        data.fallBehind();
        assertThat(myself.offset).isEqualTo(100);
    }

    @Test
    void aPrimaryThatHasServedDoesNotTellTheOffsetOfItsStart() {
        offsetAt(100);
        data.presume();
        data.accept(false);
        assertThat(myself.offset).isZero();
        assertThat(offsetAt(120)).isEqualTo(120);
    }

    @Test
    void aNewcomerTellsNoOffsetAndSettlesWithTheSaveAfterItsArrival() {
        data.becomeNewcomer();
        assertThat(offsetAt(100)).isZero();
        assertThat(told()).containsExactly(DataChange.NEWCOMER);

        data.arrive();
        assertThat(offsetAt(100)).isEqualTo(100);
        assertThat(told()).containsExactly(DataChange.ARRIVED);

        out.saved(out.nextGeneration());
        assertThat(told()).containsExactly(DataChange.SETTLED);
    }

    @Test
    void otherTransitionsAreRefused() {
        data.enter(NodesFileState.TRUSTED);
        data.fallBehind();
        assertThatIllegalStateException().isThrownBy(data::presume).withMessageEndingWith("from BEHIND to PRESUMED");
        data.steppedDown();
        List.<Runnable>of(() -> data.enter(NodesFileState.RECOVERING), () -> data.accept(false), data::presume,
                        data::steppedDown, data::arrive)
                .forEach(transition -> assertThatIllegalStateException().isThrownBy(transition::run));
    }

    /** The told offset after replication has reached this one. */
    private long offsetAt(long offset) {
        data.replicated(new ReplicationStatus(offset, 0, true, true), Long.MAX_VALUE);
        return myself.offset;
    }

    private List<DataChange> told() {
        data.publishShard();
        data.publishEndOfStart();
        return out.drain(() -> "").stream().map(output -> ((Output.DataChanged) output).change()).toList();
    }
}
