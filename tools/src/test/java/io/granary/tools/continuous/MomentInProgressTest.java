package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotSet;
import io.granary.tools.continuous.Journal.Succession;
import io.granary.tools.continuous.Moment.Share;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A second begins while slots change their owner. In the second before, the node A had all slots, and its log was "a". */
class MomentInProgressTest {

    private static final SlotSet FIRST = SlotSet.of(0);
    private static final SlotSet REST = SlotSet.ALL.minus(FIRST);

    private final MomentInProgress moment = new MomentInProgress(2);

    private void add(NodeAnswer... answers) {
        assertThat(moment.isComplete()).isFalse();
        moment.add(Owners.of(List.of(answers)), 1);
    }

    private void assertShares(Share... shares) {
        assertThat(moment.isComplete()).isTrue();
        assertThat(moment.result().shares()).containsExactlyInAnyOrder(shares);
    }

    /**
     * Between the two answers, slot 0 moves to T, R replaces A, and the slot moves to R. So the log "a" ends without its keys. A failover
     * alone gives the same answers, because a target that has the greatest config epoch takes no new one.
     */
    @Test
    void theNewLogCountsBecauseASlotMayHaveBeenAwayDuringTheFailover() {
        add(Answers.of("R A 1; A - 1 0-16383; T - 2", "a", 50));
        add(Answers.of("R - 3 0-16383; T - 2", "r", 500, new Succession("r", "a", 100)));

        assertShares(new Share("r", 500, SlotSet.ALL));
    }

    @Test
    void aReplacedPrimaryDoesNotCountWhileItsSuccessorIsSilent() {
        add(Answers.of("A - 1 0-16383", "a", 100), Answers.of("R B 2; B - 2 0-16383", "b", 200));
        add(Answers.of("A - 1 0-16383", "a", 100), Answers.of("B - 2 0-16383", "b", 300, new Succession("b", "a", 100)));

        assertShares(new Share("b", 300, SlotSet.ALL));
    }

    @Test
    void theTargetOfSingleKeysIsAskedAfterTheirSource() {
        add(Answers.of("A - 1 0-16383 [0->-T]", "a", 100));
        add(Answers.of("A - 1 0-16383 [0->-T]", "a", 200), Answers.of("T - 0", "t", 10));
        add(Answers.of("A - 1 0-16383 [0->-T]", "a", 300), Answers.of("T - 0 [0-<-A]", "t", 20));

        assertShares(new Share("a", 100, REST), new Share("a", 200, FIRST), new Share("t", 20, FIRST, true));
    }

    @Test
    void theTargetOfAnAbortedMoveHidesNoOtherTarget() {
        for (int offset = 1; offset <= 2; offset++) {
            add(Answers.of("A - 1 0-16383 [0->-T]", "a", offset), Answers.of("T - 0 [0-<-A]", "t", offset),
                    Answers.of("X - 0 [0-<-A]", "x", offset));
        }

        assertShares(new Share("a", 1, REST), new Share("a", 1, FIRST), new Share("t", 2, FIRST, true), new Share("x", 2, FIRST, true));
    }

    @Test
    void theTargetHasAllKeysIfTheirMoveEndsBetweenTwoAnswers() {
        add(Answers.of("A - 1 0-16383 [0->-T]", "a", 100), Answers.of("T - 0 [0-<-A]", "t", 10));
        add(Answers.of("A - 1 0-16383 [0->-T]", "a", 200), Answers.of("T - 2 0", "t", 20));

        assertShares(new Share("a", 100, REST), new Share("t", 20, FIRST));
    }
}
