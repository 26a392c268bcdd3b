package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** The consumers that wait behind the first one of their group. Redis runs their commands for each entry, and Granary does not. */
@ParameterizedClass(name = "{0}")
@EitherServer({"GRANARY", "REDIS_8"})
class ConsumerOrderTest extends WithWaitingClients {

    @BeforeEach
    void createGroups() {
        assertThat(writer.cli("XGROUP", "CREATE", "one", "group", "$", "MKSTREAM")).isEqualTo("OK");
        assertThat(writer.cli("XGROUP", "CREATE", "two", "group", "$", "MKSTREAM")).isEqualTo("OK");
    }

    private Connection reads(String consumer, String options) {
        return waits(("XREADGROUP GROUP group " + consumer + " COUNT 1 BLOCK 0 " + options).split(" "));
    }

    @Test
    void anEntryForAnotherConsumerSendsAllConsumersOfTheStreamToTheEndAtTheirOtherStreams() {
        Connection alice = reads("alice", "STREAMS one two > >");
        Connection bob = reads("bob", "STREAMS one two > >");
        Connection carol = reads("carol", "STREAMS one two > >");
        Connection dave = reads("dave", "STREAMS two >");
        writer.cli("XADD", "one", "1-0", "field", "a");
        for (int id = 2; id <= 4; id++) {
            writer.cli("XADD", "two", id + "-0", "field", "a");
        }
        assertThat(alice.reply()).contains("\"1-0\"");
        assertThat(dave.reply()).contains("\"2-0\"");
        assertThat(bob.reply()).contains("\"3-0\"");
        assertThat(carol.reply()).contains("\"4-0\"");
    }

    @Test
    @Tag("system")
    void aConsumerClaimsAnEntryAlsoIfThoseBeforeItHaveGone() {
        Connection alice = reads("alice", "CLAIM 500 STREAMS one >");
        Connection bob = reads("bob", "CLAIM 500 STREAMS one >");
        Connection carol = reads("carol", "CLAIM 500 STREAMS one >");
        Connection dave = reads("dave", "CLAIM 500 STREAMS one >");
        Connection erin = reads("erin", "CLAIM 500 STREAMS one >");
        bob.close();
        await().until(() -> blocked() == 4);
        writer.cli("XADD", "one", "1-0", "field", "a");
        assertThat(alice.reply()).contains("\"1-0\"");
        carol.close();
        assertThat(dave.reply()).contains("\"1-0\"");
        assertThat(erin.reply()).contains("\"1-0\"");
    }

    @Test
    void aReaderThatWaitsForALaterEntryDoesNotHoldUpOthers() {
        Connection later = waits("XREAD", "BLOCK", "0", "STREAMS", "one", "5-0");
        Connection first = waits("XREAD", "BLOCK", "0", "STREAMS", "one", "$");
        Connection second = waits("XREAD", "BLOCK", "0", "STREAMS", "one", "$");
        writer.cli("XADD", "one", "1-0", "field", "a");
        assertThat(first.reply()).contains("\"1-0\"");
        assertThat(second.reply()).contains("\"1-0\"");
        writer.cli("XADD", "one", "6-0", "field", "a");
        assertThat(later.reply()).contains("\"6-0\"").doesNotContain("\"1-0\"");
    }
}
