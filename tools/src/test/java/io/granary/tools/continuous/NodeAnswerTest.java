package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.tools.continuous.Journal.Succession;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeAnswerTest {

    private static final String SLOTS = "0-99";
    private static final String OTHERS = "100-199";

    private static NodeAnswer primary(String log, String slots, Succession... successions) {
        return Answers.of(log + " - 1 " + slots, log, 500, successions);
    }

    /** Otherwise a new recording would begin with a snapshot of all data. */
    @Test
    void aPrimaryWhoseSuccessorAnswersAtTheSameTimeIsNoneAnyMore() {
        NodeAnswer former = primary("a", SLOTS);
        NodeAnswer successor = primary("b", SLOTS, new Succession("b", "a", 400));
        NodeAnswer other = primary("c", OTHERS);
        List<NodeAnswer> answers = List.of(former, successor, other);
        assertThat(answers).filteredOn(answer -> answer.isPresentPrimary(answers)).containsExactly(successor, other);
    }

    @Test
    void aFormerReplicaWithOtherSlotsReplacesNoPrimary() {
        NodeAnswer primary = primary("a", SLOTS);
        NodeAnswer formerReplica = primary("b", OTHERS, new Succession("b", "a", 400));
        List<NodeAnswer> answers = List.of(primary, formerReplica);
        assertThat(answers).allMatch(answer -> answer.isPresentPrimary(answers));
    }
}
