package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.slots.kit.Connection;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** XREADGROUP with several clients. */
@ParameterizedClass(name = "{0}")
@EitherServer
class BlockingGroupsTest extends WithWaitingClients {

    /** The reply to a client whose consumer group was deleted while it waited. Redis 7.0 has other texts than later versions. */
    private static final String GONE = "\\(error\\) (NOGROUP|UNBLOCKED|WRONGTYPE).*";

    @BeforeEach
    void createGroup() {
        assertThat(writer.cli("XGROUP", "CREATE", "stream", "group", "$", "MKSTREAM")).isEqualTo("OK");
    }

    private Connection reads(String consumer) {
        return waits("XREADGROUP", "GROUP", "group", consumer, "COUNT", "1", "BLOCK", "0", "STREAMS", "stream", ">");
    }

    @Test
    void eachEntryGoesToOneConsumerInTheOrderInWhichTheyCame() {
        Connection first = reads("alice");
        Connection second = reads("bob");
        writer.cli("XADD", "stream", "1-0", "field", "a");
        assertThat(first.reply()).contains("\"1-0\"").contains("\"a\"");
        writer.cli("XADD", "stream", "2-0", "field", "b");
        assertThat(second.reply()).contains("\"2-0\"").contains("\"b\"");
        assertThat(writer.cli("XPENDING", "stream", "group")).isEqualTo("""
                1) (integer) 2
                2) "1-0"
                3) "2-0"
                4) 1) 1) "alice"
                      2) "1"
                   2) 1) "bob"
                      2) "1\"""");
    }

    @Test
    void anEntryThatAnotherGroupHasReadStillComes() {
        writer.cli("XGROUP", "CREATE", "stream", "other", "0");
        Connection client = reads("alice");
        Connection other = waits("XREADGROUP", "GROUP", "other", "bob", "NOACK", "BLOCK", "0", "STREAMS", "stream", ">");
        writer.cli("XADD", "stream", "1-0", "field", "a");
        assertThat(client.reply()).contains("\"1-0\"");
        assertThat(other.reply()).contains("\"1-0\"");
        assertThat(writer.cli("XPENDING", "stream", "other")).startsWith("1) (integer) 0");
    }

    @Test
    void allConsumersOfAGroupLearnThatItHasEnded() {
        List<Connection> clients = List.of(reads("alice"), reads("bob"), reads("carol"));
        writer.cli("XADD", "stream", "1-0", "field", "a");
        writer.cli("XGROUP", "DESTROY", "stream", "group");
        assertThat(clients.get(0).reply()).contains("\"1-0\"");
        assertThat(clients.get(1).reply()).matches(GONE);
        assertThat(clients.get(2).reply()).matches(GONE);
    }

    @Test
    void theWaitEndsWithTheGroup() {
        Connection client = reads("alice");
        writer.cli("XGROUP", "DESTROY", "stream", "group");
        assertThat(client.reply()).matches(GONE);
    }

    @Test
    void theWaitEndsWithTheKey() {
        for (String[] removal : new String[][] {
                {"DEL", "stream"}, {"UNLINK", "stream"}, {"RENAME", "stream", "other"}, {"FLUSHALL"}, {"SET", "stream", "text"}}) {
            Connection client = reads("alice");
            writer.cli(removal);
            assertThat(client.reply()).as(removal[0]).matches(GONE);
            writer.cli("DEL", "stream");
            createGroup();
        }
    }

    @Test
    void theWaitEndsWhenTheKeyExpires() {
        Connection client = reads("alice");
        writer.cli("PEXPIRE", "stream", "100");
        // On the servers of these tests, keys only expire when a client looks them up.
        await().until(() -> writer.cli("EXISTS", "stream").equals("(integer) 0"));
        assertThat(client.reply()).matches(GONE);
    }

    @Test
    void theWaitEndsInTime() {
        Connection client = Connection.raw(server);
        waiting.add(client);
        assertThat(client.cli("XREADGROUP", "GROUP", "group", "alice", "BLOCK", "10", "STREAMS", "stream", ">")).isEqualTo("(nil)");
        assertThat(client.cli("PING")).isEqualTo("PONG");
    }

    @Test
    void aClientThatIsGoneGetsNoEntry() {
        reads("alice").close();
        await().until(() -> blocked() == 0);
        writer.cli("XADD", "stream", "1-0", "field", "a");
        assertThat(writer.cli("XPENDING", "stream", "group")).startsWith("1) (integer) 0");
    }
}
