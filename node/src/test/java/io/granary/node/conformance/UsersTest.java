package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** How a change of a user affects the clients that are logged in as this user. */
@ParameterizedClass(name = "{0}")
@EitherServer({"GRANARY", "REDIS_8"})
class UsersTest extends WithWaitingClients {

    private static final String OK = "OK";

    @AfterEach
    void deleteUsers() {
        writer.cli("ACL", "DELUSER", "ann", "bob");
    }

    private Connection login(String user, String... rules) {
        String[] request = new String[rules.length + 6];
        System.arraycopy(new String[] {"ACL", "SETUSER", user, "reset", "on", "nopass"}, 0, request, 0, 6);
        System.arraycopy(rules, 0, request, 6, rules.length);
        assertThat(writer.cli(request)).isEqualTo(OK);
        Connection client = Connection.raw(server);
        waiting.add(client);
        assertThat(client.cli("AUTH", user, "")).isEqualTo(OK);
        return client;
    }

    @Test
    void newRulesHoldAtOnceForOpenConnections() {
        Connection client = login("ann", "+@all", "~a");
        assertThat(client.cli("GET", "b")).contains("NOPERM");
        writer.cli("ACL", "SETUSER", "ann", "~b", "off", "resetpass");
        assertThat(client.cli("GET", "b")).isEqualTo("(nil)");
        writer.cli("ACL", "SETUSER", "ann", "-get");
        assertThat(client.cli("GET", "b")).contains("NOPERM");
        assertThat(client.cli("AUTH", "ann", "")).contains("WRONGPASS");
    }

    @Test
    void clientsOfADeletedUserAreDisconnected() {
        Connection client = login("ann", "+@all", "allkeys");
        Connection other = login("bob", "+@all", "allkeys");
        assertThat(writer.cli("ACL", "DELUSER", "ann")).isEqualTo("(integer) 1");
        assertThat(client.rest()).isEmpty();
        assertThat(other.cli("PING")).isEqualTo("PONG");
    }

    @Test
    void aClientThatDeletesItsOwnUserGetsTheReply() {
        Connection client = login("ann", "+@all", "allkeys");
        client.request("ACL", "DELUSER", "ann");
        assertThat(client.rest()).isEqualTo(":1\r\n");
    }

    @Test
    void subscribersThatLoseAChannelAreDisconnected() {
        Connection loses = login("ann", "+@all", "&news.*", "&sport.*");
        loses.cli("SUBSCRIBE", "news.1");
        Connection keeps = login("ann", "+@all", "&news.*", "&sport.*");
        keeps.cli("SUBSCRIBE", "sport.1");
        Connection losesPattern = login("ann", "+@all", "&news.*", "&sport.*");
        losesPattern.cli("PSUBSCRIBE", "news.*");
        writer.cli("ACL", "SETUSER", "ann", "resetchannels", "&sport.*", "&news.2");
        assertThat(loses.rest()).isEmpty();
        assertThat(losesPattern.rest()).isEmpty();
        writer.cli("PUBLISH", "sport.1", "x");
        assertThat(keeps.reply()).contains("sport.1");
    }

    @Test
    void aWaitingClientWhoseRightWasTakenGetsAnErrorAndTheElementStays() {
        Connection client = login("ann", "+@all", "~list*");
        int before = blocked();
        client.request("BLPOP", "list", "0");
        await().until(() -> blocked() == before + 1);
        writer.cli("ACL", "SETUSER", "ann", "resetkeys");
        writer.cli("CONFIG", "RESETSTAT");
        assertThat(writer.cli("RPUSH", "list", "x")).isEqualTo("(integer) 1");
        assertThat(client.reply()).contains("NOPERM");
        assertThat(writer.cli("LLEN", "list")).isEqualTo("(integer) 1");
        assertThat(writer.request("INFO", "commandstats").frame().text()).contains(
                "cmdstat_blpop:calls=0,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0");
    }

    @Test
    void deniedRequestsAreLoggedOnceWithTheirNumber() {
        Connection client = login("ann", "+@all", "-flushall", "~a");
        writer.cli("ACL", "LOG", "RESET");
        client.cli("GET", "b");
        client.cli("GET", "b");
        client.cli("FLUSHALL");
        client.cli("MULTI");
        client.cli("PUBLISH", "c", "x");
        client.cli("DISCARD");
        client.cli("EVAL", "return redis.pcall('get', 'd')", "0");
        assertThat(writer.cli("ACL", "LOG").lines().filter(line -> line.matches(".*\"(count|reason|context|object)\""
                + "|.*\\(integer\\) [12]|.* \"(command|key|channel|toplevel|multi|lua|b|c|d|flushall)\"")).count())
                .isGreaterThanOrEqualTo(4 * 7);
        assertThat(writer.cli("ACL", "LOG", "1")).contains("\"lua\"", "\"d\"", "\"key\"", "\"ann\"");
        assertThat(writer.cli("ACL", "LOG", "4")).contains("\"multi\"", "\"channel\"", "\"flushall\"", "(integer) 2");
    }

    @Test
    void thePasswordOfTheDefaultUserIsThatOfRequirepass() {
        assertThat(writer.cli("CONFIG", "SET", "requirepass", "secret")).isEqualTo(OK);
        try (Connection stranger = Connection.raw(server)) {
            assertThat(stranger.cli("PING")).contains("NOAUTH");
            assertThat(writer.cli("ACL", "SETUSER", "default", ">second")).isEqualTo(OK);
            assertThat(writer.cli("CONFIG", "GET", "requirepass")).contains("\"secret\"");
            assertThat(stranger.cli("AUTH", "second")).isEqualTo(OK);
            assertThat(stranger.cli("AUTH", "secret")).isEqualTo(OK);
            assertThat(stranger.cli("ACL", "WHOAMI")).isEqualTo("\"default\"");
        } finally {
            writer.cli("CONFIG", "SET", "requirepass", "");
        }
        try (Connection stranger = Connection.raw(server)) {
            assertThat(stranger.cli("PING")).isEqualTo("PONG");
            assertThat(stranger.cli("AUTH", "default", "anything")).isEqualTo(OK);
        }
    }

    @Test
    void aClientIsShownWithItsUser() {
        Connection client = login("ann", "+@all", "allkeys");
        assertThat(client.cli("CLIENT", "INFO")).contains("user=ann");
        assertThat(writer.cli("CLIENT", "KILL", "USER", "ann")).isEqualTo("(integer) 1");
        assertThat(client.rest()).isEmpty();
    }
}
