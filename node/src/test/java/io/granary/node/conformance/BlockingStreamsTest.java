package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.EitherServer;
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
        writer.ask("XADD", "s", "1", "a", "1");
        Wire behindAll = waits("XREAD", "BLOCK", "0", "STREAMS", "other", "s", "$", "$");
        Wire behindFirst = waits("XREAD", "BLOCK", "0", "COUNT", "5", "STREAMS", "s", "1");
        Wire behindSecond = waits("XREAD", "BLOCK", "0", "STREAMS", "s", "2");
        assertThat(writer.ask("XADD", "s", "2", "a", "2")).isEqualTo("\"2-0\"");
        assertThat(behindAll.reply()).isEqualTo(SECOND_ENTRY);
        assertThat(behindFirst.reply()).isEqualTo(SECOND_ENTRY);
        assertThat(writer.ask("XADD", "s", "3", "a", "3")).isEqualTo("\"3-0\"");
        assertThat(behindSecond.reply()).contains("\"3-0\"").doesNotContain("\"2-0\"");
    }

    @Test
    void aTransactionIsSeenAsAWhole() {
        Wire client = waits("XREAD", "BLOCK", "0", "STREAMS", "s", "$");
        writer.ask("MULTI");
        writer.ask("XADD", "s", "1", "a", "1");
        writer.ask("XADD", "s", "2", "a", "2");
        writer.ask("XDEL", "s", "1");
        writer.ask("EXEC");
        assertThat(client.reply()).isEqualTo(SECOND_ENTRY);
    }

    @Test
    void anotherTypeAndARemovedKeyLeaveTheClientWaiting() {
        Wire client = waits("XREAD", "BLOCK", "0", "STREAMS", "s", "0");
        writer.ask("SET", "s", "text");
        writer.ask("DEL", "s");
        writer.ask("XADD", "s", "NOMKSTREAM", "1", "a", "1");
        writer.ask("XADD", "s", "2", "a", "2");
        assertThat(client.reply()).isEqualTo(SECOND_ENTRY);
    }

    @Test
    void aStreamThatGetsTheNameServesAsWell() {
        Wire client = waits("XREAD", "BLOCK", "0", "STREAMS", "s", "1");
        writer.ask("XADD", "other", "2", "a", "2");
        writer.ask("RENAME", "other", "s");
        assertThat(client.reply()).isEqualTo(SECOND_ENTRY);
    }

    @Test
    void theWaitEndsInTime() {
        Wire client = Wire.to(server);
        waiting.add(client);
        assertThat(client.ask("XREAD", "BLOCK", "10", "STREAMS", "s", "$")).isEqualTo("(nil)");
        assertThat(client.ask("PING")).isEqualTo("PONG");
    }
}
