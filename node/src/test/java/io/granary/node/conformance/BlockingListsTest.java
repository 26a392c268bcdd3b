package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.node.kit.InfoText;
import io.granary.slots.transcript.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** BLPOP and similar commands with several clients. */
@ParameterizedClass(name = "{0}")
@EitherServer({"GRANARY", "REDIS_8"})
class BlockingListsTest extends WithWaitingClients {

    @Test
    void aPushIsDeliveredAndLeavesNothingBehind() {
        Wire client = waits("BLPOP", "first", "second", "0");
        assertThat(writer.ask("RPUSH", "second", "a", "b")).isEqualTo("(integer) 2");
        assertThat(client.reply()).isEqualTo("1) \"second\"\n2) \"a\"");
        assertThat(writer.ask("LRANGE", "second", "0", "-1")).isEqualTo("1) \"b\"");
        assertThat(writer.ask("LPUSH", "first", "x")).isEqualTo("(integer) 1");
        assertThat(writer.ask("LLEN", "first")).isEqualTo("(integer) 1");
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
            waiting.forEach(Wire::close);
            await().until(() -> InfoText.of(asking, "clients").number("total_blocking_keys") == 0);
        }
    }

    @Test
    void aCommandThatWaitsIsCountedOnceWhenItIsAnswered() {
        writer.ask("CONFIG", "RESETSTAT");
        Wire client = waits("BLPOP", "list", "0");
        assertThat(writer.ask("BLPOP", "other", "0.01")).isEqualTo("(nil)");
        assertThat(writer.request("INFO", "commandstats").frame().text()).contains("cmdstat_blpop:calls=1,");
        writer.ask("RPUSH", "list", "a");
        assertThat(client.reply()).contains("\"a\"");
        assertThat(writer.request("INFO", "commandstats").frame().text()).contains("cmdstat_blpop:calls=2,")
                .containsPattern("cmdstat_blpop:.*,rejected_calls=0,failed_calls=0");
    }

    @Test
    void clientsAreServedInTheOrderInWhichTheyCame() {
        Wire first = waits("BLPOP", "list", "0");
        Wire second = waits("BRPOP", "list", "0");
        Wire third = waits("BLPOP", "list", "0");
        assertThat(writer.ask("RPUSH", "list", "a", "b", "c")).isEqualTo("(integer) 3");
        assertThat(first.reply()).contains("\"a\"");
        assertThat(second.reply()).contains("\"c\"");
        assertThat(third.reply()).contains("\"b\"");
        assertThat(writer.ask("EXISTS", "list")).isEqualTo("(integer) 0");
    }

    @Test
    void aTransactionIsSeenAsAWhole() {
        Wire client = waits("BLPOP", "list", "0");
        writer.ask("MULTI");
        writer.ask("LPUSH", "list", "a");
        writer.ask("DEL", "list");
        writer.ask("EXEC");
        writer.ask("MULTI");
        writer.ask("LPUSH", "list", "b");
        writer.ask("LPUSH", "list", "c");
        assertThat(writer.ask("EXEC")).isEqualTo("1) (integer) 1\n2) (integer) 2");
        assertThat(client.reply()).contains("\"c\"");
        assertThat(writer.ask("LRANGE", "list", "0", "-1")).isEqualTo("1) \"b\"");
    }

    @Test
    void oneMoveMakesTheNextPossible() {
        Wire last = waits("BLPOP", "z", "0");
        Wire second = waits("BLMOVE", "y", "z", "LEFT", "RIGHT", "0");
        Wire first = waits("BRPOPLPUSH", "x", "y", "0");
        writer.ask("RPUSH", "x", "element");
        assertThat(first.reply()).isEqualTo("\"element\"");
        assertThat(second.reply()).isEqualTo("\"element\"");
        assertThat(last.reply()).isEqualTo("1) \"z\"\n2) \"element\"");
        assertThat(writer.ask("KEYS", "*")).isEqualTo("(empty array)");
    }

    @Test
    void otherWaysToMakeAListServeAsWell() {
        Wire client = waits("BLPOP", "renamed", "0");
        writer.ask("RPUSH", "list", "a");
        writer.ask("RENAME", "list", "renamed");
        assertThat(client.reply()).contains("\"a\"");
        Wire other = waits("BLMPOP", "0", "1", "copied", "LEFT", "COUNT", "2");
        writer.ask("RPUSH", "list", "a", "b", "c");
        writer.ask("COPY", "list", "copied");
        assertThat(other.reply()).isEqualTo("1) \"copied\"\n2) 1) \"a\"\n   2) \"b\"");
    }

    @Test
    void anotherTypeLeavesTheClientWaiting() {
        Wire client = waits("BLPOP", "key", "0");
        writer.ask("SET", "key", "text");
        writer.ask("DEL", "key");
        writer.ask("RPUSH", "key", "a");
        assertThat(client.reply()).contains("\"a\"");
    }

    @Test
    void theWaitEndsInTime() {
        Wire client = Wire.to(server);
        waiting.add(client);
        assertThat(client.ask("BLPOP", "missing", "0.01")).isEqualTo("(nil)");
        assertThat(client.ask("BLMOVE", "missing", "other", "LEFT", "LEFT", "0.01")).isEqualTo("(nil)");
        assertThat(client.ask("BLPOP", "missing", "-1")).isEqualTo("(error) ERR timeout is negative");
        assertThat(client.ask("BLPOP", "missing", "x")).isEqualTo("(error) ERR timeout is not a float or out of range");
        assertThat(client.ask("PING")).isEqualTo("PONG");
    }

    @Test
    void clientUnblockEndsTheWait() {
        Wire client = waits("BLPOP", "list", "0");
        String id = writer.request("CLIENT", "LIST").frame().text().lines().filter(line -> line.contains("cmd=blpop")).findFirst().orElseThrow()
                .replaceFirst(".*?id=(\\d+) .*", "$1");
        assertThat(writer.ask("CLIENT", "UNBLOCK", id, "ERROR")).isEqualTo("(integer) 1");
        assertThat(client.reply()).isEqualTo("(error) UNBLOCKED client unblocked via CLIENT UNBLOCK");
        assertThat(writer.request("INFO", "errorstats").frame().text()).contains("errorstat_UNBLOCKED:count=1");
        writer.ask("RPUSH", "list", "a");
        assertThat(writer.ask("LLEN", "list")).isEqualTo("(integer) 1");
    }

    @Test
    void aClientThatIsGoneLosesNoElement() {
        waits("BLPOP", "list", "0").close();
        await().until(() -> blocked() == 0);
        writer.ask("RPUSH", "list", "a");
        assertThat(writer.ask("LLEN", "list")).isEqualTo("(integer) 1");
    }

    @Test
    void blockingCommandsDoNotWaitInATransaction() {
        writer.ask("MULTI");
        writer.ask("BLPOP", "missing", "0");
        writer.ask("BLMOVE", "missing", "other", "LEFT", "LEFT", "0");
        assertThat(writer.ask("EXEC")).isEqualTo("1) (nil)\n2) (nil)");
    }
}
