package io.granary.gossip.failover;

import io.granary.gossip.Spin;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Lets the checker spin search the models of named voters and of their changes. */
@Tag("soak")
final class NamedVotersModelTest {

    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource(textBlock = """
            named-voters,     DATA=3 EPOCHS=3
            named-voters,     SET_BACK
            voter-change,
            voter-change,     LEASE
            voter-choice,
            voter-transition,
            voter-hand-over,
            """)
    void noDecisionIsLost(String model, String macros) throws IOException, InterruptedException {
        new Spin(model + ".pml", folder).requireNoViolation(macros == null ? new String[0] : macros.split(" "));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            named-voters,     PLEDGE_BEFORE_SAVE
            named-voters,     FREE_OWN_VOTE
            named-voters,     UNNOTED_OWN_VOTE
            named-voters,     SET_BACK LATE_OWN_VOTE
            named-voters,     SET_BACK SHORT_RECALL
            voter-change,     NO_LEARNING
            voter-change,     EARLY_LEARNING
            voter-change,     NOT_JOINT
            voter-change,     MIXED_VERSIONS
            voter-change,     ONE_IS_READY
            voter-change,     LEASE NO_WAIT
            voter-choice,     UNSTORED_BALLOT
            voter-choice,     OWN_LIST_WINS
            voter-choice,     REUSED_BALLOT
            voter-choice,     LATE_ANSWER
            voter-transition, MOST_OWNERS_TEACH
            voter-transition, MOST_OWNERS_READY
            voter-transition, LATE_TARGET_VOTES
            voter-transition, JOINT_AS_NAMED
            voter-hand-over,  GRANT_NOT_LEARNED
            voter-hand-over,  EPOCH_NOT_LEARNED
            voter-hand-over,  CLAIM_NOT_LEARNED
            voter-hand-over,  SOURCE_FORGETS
            """)
    void eachRuleIsNeeded(String model, String macros) throws IOException, InterruptedException {
        new Spin(model + ".pml", folder).requireViolationInDepthWith(macros.split(" "));
    }
}
