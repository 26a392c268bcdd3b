package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.EitherServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** BZPOPMIN, BZPOPMAX and BZMPOP with several clients. */
@ParameterizedClass(name = "{0}")
@EitherServer
class BlockingSortedSetsTest extends WithWaitingClients {

    @Test
    void clientsAreServedInTheOrderInWhichTheyCame() {
        Connection lowest = waits("BZPOPMIN", "first", "second", "0");
        Connection highest = waits("BZPOPMAX", "second", "0");
        Connection several = waits("BZMPOP", "0", "2", "first", "second", "MIN", "COUNT", "5");
        assertThat(writer.cli("ZADD", "second", "1", "a", "2", "b", "3", "c", "4.5", "d")).isEqualTo("(integer) 4");
        assertThat(lowest.reply()).isEqualTo("1) \"second\"\n2) \"a\"\n3) \"1\"");
        assertThat(highest.reply()).isEqualTo("1) \"second\"\n2) \"d\"\n3) \"4.5\"");
        assertThat(several.reply())
                .isEqualTo("1) \"second\"\n2) 1) 1) \"b\"\n      2) \"2\"\n   2) 1) \"c\"\n      2) \"3\"");
        assertThat(writer.cli("EXISTS", "second")).isEqualTo("(integer) 0");
    }

    @Test
    void resultsThatAreStoredServeAsWell() {
        Connection client = waits("BZPOPMIN", "union", "0");
        writer.cli("SADD", "set", "a");
        writer.cli("ZUNIONSTORE", "union", "1", "set");
        assertThat(client.reply()).contains("\"a\"");
        Connection other = waits("BZPOPMAX", "area", "0");
        writer.cli("GEOADD", "area", "13", "38", "b");
        assertThat(other.reply()).contains("\"b\"");
    }

    @Test
    void anotherTypeLeavesTheClientWaiting() {
        Connection client = waits("BZPOPMIN", "key", "0");
        writer.cli("RPUSH", "key", "a");
        writer.cli("DEL", "key");
        writer.cli("ZADD", "key", "1", "b");
        assertThat(client.reply()).contains("\"b\"");
    }

    @Test
    void theWaitEndsInTime() {
        assertThat(writer.cli("BZPOPMIN", "missing", "0.01")).isEqualTo("(nil)");
        assertThat(writer.cli("BZMPOP", "0.01", "1", "missing", "MAX")).isEqualTo("(nil)");
        assertThat(writer.cli("BZPOPMIN", "missing", "-1")).isEqualTo("(error) ERR timeout is negative");
        assertThat(writer.cli("BZMPOP", "x", "0", "missing", "MAX"))
                .isEqualTo("(error) ERR numkeys should be greater than 0");
    }

    @Test
    void blockingCommandsDoNotWaitInATransaction() {
        writer.cli("MULTI");
        writer.cli("BZPOPMAX", "missing", "0");
        writer.cli("BZMPOP", "0", "1", "missing", "MAX");
        assertThat(writer.cli("EXEC")).isEqualTo("1) (nil)\n2) (nil)");
    }
}
