package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.problem.ProblemCode;
import io.granary.tools.client.Access;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Contact.Lock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code fix} gives a primary up because of what has happened to a request, and not because of the words for it. */
class ContactTest {

    private static final Access ACCESS = Access.within(1000);

    @ParameterizedTest
    @ValueSource(strings = {
        "Connection refused", "loading, 5 %", "LOADING data", "BUSY script", "paused by CLIENT PAUSE", "NOPERM no", "WRONGPASS no",
        "ERR max number of clients reached", "the TLS handshake fails: no", "asks for a password: -a, or GRANARY_PASSWORD"})
    @Tag("system")
    void theWordsDoNotDecideWhichPrimaryFixGivesUp(String words) throws IOException {
        assertThat(givenUp(Contact.after(new IOException(words), ACCESS))).containsExactly(Reports.id(2));
        for (Contact running : List.of(new Contact.Loading(words), new Contact.Busy(ProblemCode.SCRIPT_BUSY, words),
                new Contact.LockedOut(Lock.CERTIFICATE, words), new Contact.Refused(words))) {
            assertThat(givenUp(running)).as(running.toString()).isEmpty();
        }
    }

    @Test
    void theCodeOfAnErrorTellsWhyANodeDoesNotAnswer() {
        assertThat(Contact.after(new ErrorReply("LOADING in other words"))).isInstanceOf(Contact.Loading.class);
        assertThat(Contact.after(new ErrorReply("BUSY"))).isEqualTo(new Contact.Busy(ProblemCode.SCRIPT_BUSY, "BUSY"));
        assertThat(Contact.after(new ErrorReply("NOPERM no"))).isEqualTo(new Contact.LockedOut(Lock.RIGHTS, "NOPERM no"));
        assertThat(Contact.after(new ErrorReply("BUSYKEY is another code"))).isInstanceOf(Contact.Refused.class);
    }

    /** The IDs of the nodes that the plan gives up, if this is the contact with a primary whose replica answers. */
    private static List<String> givenUp(Contact contact) throws IOException {
        List<NodeReport> nodes = new ArrayList<>(new Reports().primary(1, "a", 1, "0-8191").primary(2, "b", 2, "8192-16383")
                .replica(3, "c", 2).survey().reports());
        NodeReport primary = nodes.get(1);
        InfoText none = InfoText.parse("");
        nodes.set(1, new NodeReport(primary.address(), contact, primary.self(), List.of(), none, none, -1, null));
        return RepairPlan.of(new Survey(nodes), false, ACCESS).stream().flatMap(step -> step.action().givenUp().stream())
                .map(NodeReport::id).toList();
    }
}
