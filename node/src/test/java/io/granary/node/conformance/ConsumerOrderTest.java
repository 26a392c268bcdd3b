package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** The consumers that wait behind the first one of their group. Redis runs their commands for each entry, and Granary does not. */
@ParameterizedClass(name = "{0}")
@EitherServer({"GRANARY", "REDIS_8"})
class ConsumerOrderTest extends WithWaitingClients {

    @BeforeEach
    void createGroups() {
        assertThat(writer.ask("XGROUP", "CREATE", "one", "group", "$", "MKSTREAM")).isEqualTo("OK");
        assertThat(writer.ask("XGROUP", "CREATE", "two", "group", "$", "MKSTREAM")).isEqualTo("OK");
    }

    private Wire reads(String consumer, String options) {
        return waits(("XREADGROUP GROUP group " + consumer + " COUNT 1 BLOCK 0 " + options).split(" "));
    }

    @Test
    void anEntryForAnotherConsumerSendsAllConsumersOfTheStreamToTheEndAtTheirOtherStreams() {
        Wire alice = reads("alice", "STREAMS one two > >");
        Wire bob = reads("bob", "STREAMS one two > >");
        Wire carol = reads("carol", "STREAMS one two > >");
        Wire dave = reads("dave", "STREAMS two >");
        writer.ask("XADD", "one", "1-0", "field", "a");
        for (int id = 2; id <= 4; id++) {
            writer.ask("XADD", "two", id + "-0", "field", "a");
        }
        assertThat(alice.reply()).contains("\"1-0\"");
        assertThat(dave.reply()).contains("\"2-0\"");
        assertThat(bob.reply()).contains("\"3-0\"");
        assertThat(carol.reply()).contains("\"4-0\"");
    }

    @Test
    void aConsumerClaimsAnEntryAlsoIfThoseBeforeItHaveGone() {
        Wire alice = reads("alice", "CLAIM 500 STREAMS one >");
        Wire bob = reads("bob", "CLAIM 500 STREAMS one >");
        Wire carol = reads("carol", "CLAIM 500 STREAMS one >");
        Wire dave = reads("dave", "CLAIM 500 STREAMS one >");
        Wire erin = reads("erin", "CLAIM 500 STREAMS one >");
        bob.close();
        await().until(() -> blocked() == 4);
        writer.ask("XADD", "one", "1-0", "field", "a");
        assertThat(alice.reply()).contains("\"1-0\"");
        carol.close();
        assertThat(dave.reply()).contains("\"1-0\"");
        assertThat(erin.reply()).contains("\"1-0\"");
    }

    @Test
    void aReaderThatWaitsForALaterEntryDoesNotHoldUpOthers() {
        Wire later = waits("XREAD", "BLOCK", "0", "STREAMS", "one", "5-0");
        Wire first = waits("XREAD", "BLOCK", "0", "STREAMS", "one", "$");
        Wire second = waits("XREAD", "BLOCK", "0", "STREAMS", "one", "$");
        writer.ask("XADD", "one", "1-0", "field", "a");
        assertThat(first.reply()).contains("\"1-0\"");
        assertThat(second.reply()).contains("\"1-0\"");
        writer.ask("XADD", "one", "6-0", "field", "a");
        assertThat(later.reply()).contains("\"6-0\"").doesNotContain("\"1-0\"");
    }
}
