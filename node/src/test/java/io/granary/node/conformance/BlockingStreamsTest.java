package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.EitherServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** XREAD BLOCK with several clients. */
@ParameterizedClass(name = "{0}")
@EitherServer
class BlockingStreamsTest extends WithWaitingClients {

    private static final String SECOND_ENTRY = """
            1) 1) "s"
               2) 1) 1) "2-0"
                     2) 1) "a"
                        2) "2"\
            """;

    @Test
    void allClientsGetAnEntryThatIsNewForThem() {
        writer.cli("XADD", "s", "1", "a", "1");
        Connection behindAll = waits("XREAD", "BLOCK", "0", "STREAMS", "other", "s", "$", "$");
        Connection behindFirst = waits("XREAD", "BLOCK", "0", "COUNT", "5", "STREAMS", "s", "1");
        Connection behindSecond = waits("XREAD", "BLOCK", "0", "STREAMS", "s", "2");
        assertThat(writer.cli("XADD", "s", "2", "a", "2")).isEqualTo("\"2-0\"");
        assertThat(behindAll.reply()).isEqualTo(SECOND_ENTRY);
        assertThat(behindFirst.reply()).isEqualTo(SECOND_ENTRY);
        assertThat(writer.cli("XADD", "s", "3", "a", "3")).isEqualTo("\"3-0\"");
        assertThat(behindSecond.reply()).contains("\"3-0\"").doesNotContain("\"2-0\"");
    }

    @Test
    void aTransactionIsSeenAsAWhole() {
        Connection client = waits("XREAD", "BLOCK", "0", "STREAMS", "s", "$");
        writer.cli("MULTI");
        writer.cli("XADD", "s", "1", "a", "1");
        writer.cli("XADD", "s", "2", "a", "2");
        writer.cli("XDEL", "s", "1");
        writer.cli("EXEC");
        assertThat(client.reply()).isEqualTo(SECOND_ENTRY);
    }

    @Test
    void anotherTypeAndARemovedKeyLeaveTheClientWaiting() {
        Connection client = waits("XREAD", "BLOCK", "0", "STREAMS", "s", "0");
        writer.cli("SET", "s", "text");
        writer.cli("DEL", "s");
        writer.cli("XADD", "s", "NOMKSTREAM", "1", "a", "1");
        writer.cli("XADD", "s", "2", "a", "2");
        assertThat(client.reply()).isEqualTo(SECOND_ENTRY);
    }

    @Test
    void aStreamThatGetsTheNameServesAsWell() {
        Connection client = waits("XREAD", "BLOCK", "0", "STREAMS", "s", "1");
        writer.cli("XADD", "other", "2", "a", "2");
        writer.cli("RENAME", "other", "s");
        assertThat(client.reply()).isEqualTo(SECOND_ENTRY);
    }

    @Test
    void theWaitEndsInTime() {
        Connection client = Connection.raw(server);
        waiting.add(client);
        assertThat(client.cli("XREAD", "BLOCK", "10", "STREAMS", "s", "$")).isEqualTo("(nil)");
        assertThat(client.cli("PING")).isEqualTo("PONG");
    }
}
