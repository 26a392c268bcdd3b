package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.InfoText;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** BLPOP and similar commands with several clients. */
@ParameterizedClass(name = "{0}")
@EitherServer({"GRANARY", "REDIS_8"})
class BlockingListsTest extends WithWaitingClients {

    @Test
    void aPushIsDeliveredAndLeavesNothingBehind() {
        Connection client = waits("BLPOP", "first", "second", "0");
        assertThat(writer.cli("RPUSH", "second", "a", "b")).isEqualTo("(integer) 2");
        assertThat(client.reply()).isEqualTo("1) \"second\"\n2) \"a\"");
        assertThat(writer.cli("LRANGE", "second", "0", "-1")).isEqualTo("1) \"b\"");
        assertThat(writer.cli("LPUSH", "first", "x")).isEqualTo("(integer) 1");
        assertThat(writer.cli("LLEN", "first")).isEqualTo("(integer) 1");
    }

    @Test
    void infoCountsKeysAndTimesThatAreWaitedFor() {
        waits("BLPOP", "one", "two", "0");
        waits("BRPOP", "two", "three", "100");
        try (Connection asking = server.connect()) {
            InfoText info = InfoText.of(asking, "clients");
            assertThat(info.number("total_blocking_keys")).isEqualTo(3);
            assertThat(info.number("total_blocking_keys_on_nokey")).isZero();
            assertThat(info.number("clients_in_timeout_table")).isEqualTo(1);
            waiting.forEach(Connection::close);
            await().until(() -> InfoText.of(asking, "clients").number("total_blocking_keys") == 0);
        }
    }

    @Test
    void aCommandThatWaitsIsCountedOnceWhenItIsAnswered() {
        writer.cli("CONFIG", "RESETSTAT");
        Connection client = waits("BLPOP", "list", "0");
        assertThat(writer.cli("BLPOP", "other", "0.01")).isEqualTo("(nil)");
        assertThat(writer.request("INFO", "commandstats").frame().text()).contains("cmdstat_blpop:calls=1,");
        writer.cli("RPUSH", "list", "a");
        assertThat(client.reply()).contains("\"a\"");
        assertThat(writer.request("INFO", "commandstats").frame().text()).contains("cmdstat_blpop:calls=2,")
                .containsPattern("cmdstat_blpop:.*,rejected_calls=0,failed_calls=0");
    }

    @Test
    void clientsAreServedInTheOrderInWhichTheyCame() {
        Connection first = waits("BLPOP", "list", "0");
        Connection second = waits("BRPOP", "list", "0");
        Connection third = waits("BLPOP", "list", "0");
        assertThat(writer.cli("RPUSH", "list", "a", "b", "c")).isEqualTo("(integer) 3");
        assertThat(first.reply()).contains("\"a\"");
        assertThat(second.reply()).contains("\"c\"");
        assertThat(third.reply()).contains("\"b\"");
        assertThat(writer.cli("EXISTS", "list")).isEqualTo("(integer) 0");
    }

    @Test
    void aTransactionIsSeenAsAWhole() {
        Connection client = waits("BLPOP", "list", "0");
        writer.cli("MULTI");
        writer.cli("LPUSH", "list", "a");
        writer.cli("DEL", "list");
        writer.cli("EXEC");
        writer.cli("MULTI");
        writer.cli("LPUSH", "list", "b");
        writer.cli("LPUSH", "list", "c");
        assertThat(writer.cli("EXEC")).isEqualTo("1) (integer) 1\n2) (integer) 2");
        assertThat(client.reply()).contains("\"c\"");
        assertThat(writer.cli("LRANGE", "list", "0", "-1")).isEqualTo("1) \"b\"");
    }

    @Test
    void oneMoveMakesTheNextPossible() {
        Connection last = waits("BLPOP", "z", "0");
        Connection second = waits("BLMOVE", "y", "z", "LEFT", "RIGHT", "0");
        Connection first = waits("BRPOPLPUSH", "x", "y", "0");
        writer.cli("RPUSH", "x", "element");
        assertThat(first.reply()).isEqualTo("\"element\"");
        assertThat(second.reply()).isEqualTo("\"element\"");
        assertThat(last.reply()).isEqualTo("1) \"z\"\n2) \"element\"");
        assertThat(writer.cli("KEYS", "*")).isEqualTo("(empty array)");
    }

    @Test
    void otherWaysToMakeAListServeAsWell() {
        Connection client = waits("BLPOP", "renamed", "0");
        writer.cli("RPUSH", "list", "a");
        writer.cli("RENAME", "list", "renamed");
        assertThat(client.reply()).contains("\"a\"");
        Connection other = waits("BLMPOP", "0", "1", "copied", "LEFT", "COUNT", "2");
        writer.cli("RPUSH", "list", "a", "b", "c");
        writer.cli("COPY", "list", "copied");
        assertThat(other.reply()).isEqualTo("1) \"copied\"\n2) 1) \"a\"\n   2) \"b\"");
    }

    @Test
    void anotherTypeLeavesTheClientWaiting() {
        Connection client = waits("BLPOP", "key", "0");
        writer.cli("SET", "key", "text");
        writer.cli("DEL", "key");
        writer.cli("RPUSH", "key", "a");
        assertThat(client.reply()).contains("\"a\"");
    }

    @Test
    void theWaitEndsInTime() {
        Connection client = Connection.raw(server);
        waiting.add(client);
        assertThat(client.cli("BLPOP", "missing", "0.01")).isEqualTo("(nil)");
        assertThat(client.cli("BLMOVE", "missing", "other", "LEFT", "LEFT", "0.01")).isEqualTo("(nil)");
        assertThat(client.cli("BLPOP", "missing", "-1")).isEqualTo("(error) ERR timeout is negative");
        assertThat(client.cli("BLPOP", "missing", "x")).isEqualTo("(error) ERR timeout is not a float or out of range");
        assertThat(client.cli("PING")).isEqualTo("PONG");
    }

    @Test
    void clientUnblockEndsTheWait() {
        Connection client = waits("BLPOP", "list", "0");
        String id = writer.request("CLIENT", "LIST").frame().text().lines()
                .filter(line -> line.contains("cmd=blpop")).findFirst().orElseThrow().replaceFirst(".*?id=(\\d+) .*", "$1");
        assertThat(writer.cli("CLIENT", "UNBLOCK", id, "ERROR")).isEqualTo("(integer) 1");
        assertThat(client.reply()).isEqualTo("(error) UNBLOCKED client unblocked via CLIENT UNBLOCK");
        assertThat(writer.request("INFO", "errorstats").frame().text()).contains("errorstat_UNBLOCKED:count=1");
        writer.cli("RPUSH", "list", "a");
        assertThat(writer.cli("LLEN", "list")).isEqualTo("(integer) 1");
    }

    @Test
    void aClientThatIsGoneLosesNoElement() {
        waits("BLPOP", "list", "0").close();
        await().until(() -> blocked() == 0);
        writer.cli("RPUSH", "list", "a");
        assertThat(writer.cli("LLEN", "list")).isEqualTo("(integer) 1");
    }

    @Test
    void blockingCommandsDoNotWaitInATransaction() {
        writer.cli("MULTI");
        writer.cli("BLPOP", "missing", "0");
        writer.cli("BLMOVE", "missing", "other", "LEFT", "LEFT", "0");
        assertThat(writer.cli("EXEC")).isEqualTo("1) (nil)\n2) (nil)");
    }
}
