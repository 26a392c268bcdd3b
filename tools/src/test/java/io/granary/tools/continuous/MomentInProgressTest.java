package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import io.granary.tools.continuous.Journal.Succession;
import io.granary.tools.continuous.Moment.Share;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A second begins during a failover, so that no node owns the slots. In the second before, the log "a" had them. */
class MomentInProgressTest {

    private static final Moment BEFORE = new Moment(1, 0, List.of(new Share("a", 50, SlotSet.ALL)));

    private static NodeAnswer answer(boolean primary, Succession... successions) {
        return new NodeAnswer("node", Address.local(7001), primary, primary ? SlotSet.ALL : SlotSet.EMPTY, SlotSet.EMPTY, 1, List.of(),
                "new", 500, List.of(successions));
    }

    private static List<Share> sharesAfterPromotion(Succession... successions) {
        MomentInProgress moment = new MomentInProgress(2);
        moment.add(List.of(answer(false)), 1, BEFORE);
        moment.add(List.of(answer(true, successions)), 100, BEFORE);
        assertThat(moment.isComplete()).isTrue();
        return moment.result().shares();
    }

    @Test
    void theSecondEndsWhereTheNewPrimaryHasTakenOver() {
        assertThat(sharesAfterPromotion(new Succession("new", "a", 100))).containsExactly(new Share("a", 100, SlotSet.ALL));
    }

    @Test
    void afterTwoFailoversItHasTheWritesOfThePrimaryInBetween() {
        assertThat(sharesAfterPromotion(new Succession("new", "b", 300), new Succession("new", "a", 100)))
                .containsExactly(new Share("b", 300, SlotSet.ALL));
    }
}
