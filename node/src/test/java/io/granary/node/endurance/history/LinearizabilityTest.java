package io.granary.node.endurance.history;

import static io.granary.node.endurance.history.Action.NO_VALUE;
import static io.granary.node.endurance.history.Operation.Outcome.DONE;
import static io.granary.node.endurance.history.Operation.Outcome.REFUSED;
import static io.granary.node.endurance.history.Operation.Outcome.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.granary.node.endurance.history.Action.Append;
import io.granary.node.endurance.history.Action.Read;
import io.granary.node.endurance.history.Action.ReadElements;
import io.granary.node.endurance.history.Action.ReadLength;
import io.granary.node.endurance.history.Action.Swap;
import io.granary.node.endurance.history.Action.Write;
import io.granary.node.endurance.history.Anomaly.Kind;
import io.granary.node.endurance.history.Operation.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each kind of anomaly with the operations that the checker names, and legal histories that look like anomalies. */
class LinearizabilityTest {

    private final List<Operation> history = new ArrayList<>();

    private Operation add(long start, long end, Action action, Outcome outcome) {
        history.add(new Operation("key", action, outcome, start, end, action.toString()));
        return history.getLast();
    }

    private Operation done(long start, long end, Action action) {
        return add(start, end, action, DONE);
    }

    private void assertFinds(Kind kind, Operation... operations) {
        assertThat(Linearizability.anomalies(history)).containsExactly(new Anomaly(kind, operations));
    }

    private void assertLegal() {
        assertThat(Linearizability.anomalies(history)).isEmpty();
    }

    @Test
    void aStaleReadIsPrintedWithTheWritesThatItContradicts() {
        done(0, 1, new Write("older"));
        done(2, 3, new Write("old"));
        done(4, 5, new Read("old"));
        done(6, 7, new Write("new"));
        done(8, 9, new Read("old"));
        done(10, 11, new Write("newer"));
        assertThat(Linearizability.anomalies(history)).singleElement().hasToString("""
                key: an operation shows a value that had been replaced: the read is stale, or the newer value is lost
                    2 to 3 DONE: Write[value=old]
                    6 to 7 DONE: Write[value=new]
                    8 to 9 DONE: Read[value=old]""");
    }

    @Test
    void anAcknowledgedWriteMustNotBeLost() {
        assertFinds(Kind.STALE_VALUE, done(0, 1, new Write("a")), done(2, 3, new Read(NO_VALUE)));
    }

    @Test
    void anUnconfirmedValueMustNotVanishAfterItWasRead() {
        Operation kept = done(0, 1, new Write("kept"));
        add(2, 3, new Write("unconfirmed"), UNKNOWN);
        assertFinds(Kind.STALE_VALUE, kept, done(4, 5, new Read("unconfirmed")), done(6, 7, new Read("kept")));
    }

    @Test
    void aCompareAndSetMustNotSucceedOnAReplacedValue() {
        assertFinds(Kind.STALE_VALUE, done(0, 1, new Write("a")), done(2, 3, new Write("b")), done(4, 5, new Swap("a", "c")));
    }

    @Test
    void twoClientsMustNotGetOneLock() {
        assertFinds(Kind.REPLACED_TWICE, done(0, 3, new Swap(NO_VALUE, "mine")), done(1, 2, new Swap(NO_VALUE, "yours")));
    }

    @Test
    void aValueMustNotBeReadBeforeItsWriteBegins() {
        assertFinds(Kind.FUTURE_VALUE, done(0, 1, new Read("a")), add(2, 3, new Write("a"), UNKNOWN));
    }

    @Test
    void valuesMustNotReplaceEachOther() {
        assertFinds(Kind.FUTURE_VALUE, done(0, 3, new Swap("a", "b")), done(1, 2, new Swap("b", "a")));
    }

    @Test
    void aValueNeedsAWrite() {
        done(0, 1, new Write("a"));
        assertFinds(Kind.NEVER_WRITTEN, done(2, 3, new Read("a part of a")));
    }

    @Test
    void aRefusedWriteMustNotRun() {
        assertFinds(Kind.REFUSED_BUT_RAN, add(0, 1, new Write("a"), REFUSED), done(2, 3, new Read("a")));
    }

    @Test
    void aRefusedAppendMustNotRun() {
        assertFinds(Kind.REFUSED_BUT_RAN, add(0, 1, new Append("a", 0), REFUSED), done(2, 3, new ReadElements(List.of("a"))));
    }

    @Test
    void anIncrementMustNotBeLost() {
        assertFinds(Kind.POSITION_TAKEN_TWICE, done(0, 1, new Append("a", 1)), done(2, 3, new Append("b", 1)));
    }

    @Test
    void anIncrementMustNotRunTwice() {
        add(0, 1, new Append("a", 0), UNKNOWN);
        add(2, 3, new Append("b", 0), REFUSED);
        assertFinds(Kind.NEVER_WRITTEN, done(4, 5, new ReadLength(2)));
    }

    @Test
    void aCounterMustNotGoBack() {
        add(0, 1, new Append("a", 0), UNKNOWN);
        assertFinds(Kind.STALE_VALUE, done(2, 3, new ReadLength(1)), done(4, 5, new ReadLength(0)));
    }

    @Test
    void anAppendMustNotRunTwice() {
        add(0, 1, new Append("a", 0), UNKNOWN);
        assertFinds(Kind.ELEMENT_MOVED, done(2, 3, new ReadElements(List.of("a", "a"))));
    }

    @Test
    void aWriteWithAnUnknownOutcomeMayRunMuchLaterOrNever() {
        add(0, 1, new Write("late"), UNKNOWN);
        add(0, 1, new Write("never"), UNKNOWN);
        done(2, 3, new Write("a"));
        done(4, 5, new Read("a"));
        done(6, 7, new Read("late"));
        assertLegal();
    }

    @Test
    void aValueMayHavePassedThroughSeveralUnknownOperations() {
        add(0, 1, new Swap("b", "c"), UNKNOWN);
        add(0, 1, new Swap("a", "failed"), UNKNOWN);
        add(2, 3, new Swap("a", "b"), UNKNOWN);
        add(4, 5, new Write("a"), UNKNOWN);
        done(6, 7, new Read("c"));
        assertLegal();
    }

    @Test
    void theWriteThatBeganFirstMayRunLast() {
        done(0, 9, new Write("a"));
        done(1, 2, new Write("b"));
        done(3, 4, new Read("b"));
        done(5, 6, new Read("a"));
        done(3, 8, new Read("b"));
        assertLegal();
    }

    @Test
    void unknownIncrementsMayFillTheGapsOfACounter() {
        add(6, 7, new Append("late", 0), UNKNOWN);
        add(0, 1, new Append("early", 0), UNKNOWN);
        done(2, 3, new Append("a", 2));
        done(4, 5, new Append("b", 3));
        done(8, 9, new ReadLength(4));
        assertLegal();
    }

    @Test
    void aHistoryWithValuesThatAreNotUniqueIsRefused() {
        done(0, 1, new Write("a"));
        done(2, 3, new Write("a"));
        assertThatIllegalArgumentException().isThrownBy(() -> Linearizability.anomalies(history));
    }
}
