package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.EitherServer;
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
        writer.ask("ACL", "DELUSER", "ann", "bob");
    }

    private Wire login(String user, String... rules) {
        String[] request = new String[rules.length + 6];
        System.arraycopy(new String[] {"ACL", "SETUSER", user, "reset", "on", "nopass"}, 0, request, 0, 6);
        System.arraycopy(rules, 0, request, 6, rules.length);
        assertThat(writer.ask(request)).isEqualTo(OK);
        Wire client = Wire.to(server);
        waiting.add(client);
        assertThat(client.ask("AUTH", user, "")).isEqualTo(OK);
        return client;
    }

    @Test
    void newRulesHoldAtOnceForOpenConnections() {
        Wire client = login("ann", "+@all", "~a");
        assertThat(client.ask("GET", "b")).contains("NOPERM");
        writer.ask("ACL", "SETUSER", "ann", "~b", "off", "resetpass");
        assertThat(client.ask("GET", "b")).isEqualTo("(nil)");
        writer.ask("ACL", "SETUSER", "ann", "-get");
        assertThat(client.ask("GET", "b")).contains("NOPERM");
        assertThat(client.ask("AUTH", "ann", "")).contains("WRONGPASS");
    }

    @Test
    void clientsOfADeletedUserAreDisconnected() {
        Wire client = login("ann", "+@all", "allkeys");
        Wire other = login("bob", "+@all", "allkeys");
        assertThat(writer.ask("ACL", "DELUSER", "ann")).isEqualTo("(integer) 1");
        assertThat(client.rest()).isEmpty();
        assertThat(other.ask("PING")).isEqualTo("PONG");
    }

    @Test
    void aClientThatDeletesItsOwnUserGetsTheReply() {
        Wire client = login("ann", "+@all", "allkeys");
        client.request("ACL", "DELUSER", "ann");
        assertThat(client.rest()).isEqualTo(":1\r\n");
    }

    @Test
    void subscribersThatLoseAChannelAreDisconnected() {
        Wire loses = login("ann", "+@all", "&news.*", "&sport.*");
        loses.ask("SUBSCRIBE", "news.1");
        Wire keeps = login("ann", "+@all", "&news.*", "&sport.*");
        keeps.ask("SUBSCRIBE", "sport.1");
        Wire losesPattern = login("ann", "+@all", "&news.*", "&sport.*");
        losesPattern.ask("PSUBSCRIBE", "news.*");
        writer.ask("ACL", "SETUSER", "ann", "resetchannels", "&sport.*", "&news.2");
        assertThat(loses.rest()).isEmpty();
        assertThat(losesPattern.rest()).isEmpty();
        writer.ask("PUBLISH", "sport.1", "x");
        assertThat(keeps.reply()).contains("sport.1");
    }

    @Test
    void aWaitingClientWhoseRightWasTakenGetsAnErrorAndTheElementStays() {
        Wire client = login("ann", "+@all", "~list*");
        int before = blocked();
        client.request("BLPOP", "list", "0");
        await().until(() -> blocked() == before + 1);
        writer.ask("ACL", "SETUSER", "ann", "resetkeys");
        writer.ask("CONFIG", "RESETSTAT");
        assertThat(writer.ask("RPUSH", "list", "x")).isEqualTo("(integer) 1");
        assertThat(client.reply()).contains("NOPERM");
        assertThat(writer.ask("LLEN", "list")).isEqualTo("(integer) 1");
        assertThat(writer.request("INFO", "commandstats").frame().text()).contains(
                "cmdstat_blpop:calls=0,usec=0,usec_per_call=0.00,rejected_calls=1,failed_calls=0");
    }

    @Test
    void deniedRequestsAreLoggedOnceWithTheirNumber() {
        Wire client = login("ann", "+@all", "-flushall", "~a");
        writer.ask("ACL", "LOG", "RESET");
        client.ask("GET", "b");
        client.ask("GET", "b");
        client.ask("FLUSHALL");
        client.ask("MULTI");
        client.ask("PUBLISH", "c", "x");
        client.ask("DISCARD");
        client.ask("EVAL", "return redis.pcall('get', 'd')", "0");
        assertThat(writer.ask("ACL", "LOG").lines().filter(line -> line.matches(".*\"(count|reason|context|object)\""
                + "|.*\\(integer\\) [12]|.* \"(command|key|channel|toplevel|multi|lua|b|c|d|flushall)\"")).count())
                .isGreaterThanOrEqualTo(4 * 7);
        assertThat(writer.ask("ACL", "LOG", "1")).contains("\"lua\"", "\"d\"", "\"key\"", "\"ann\"");
        assertThat(writer.ask("ACL", "LOG", "4")).contains("\"multi\"", "\"channel\"", "\"flushall\"", "(integer) 2");
    }

    @Test
    void thePasswordOfTheDefaultUserIsThatOfRequirepass() {
        assertThat(writer.ask("CONFIG", "SET", "requirepass", "secret")).isEqualTo(OK);
        try (Wire stranger = Wire.to(server)) {
            assertThat(stranger.ask("PING")).contains("NOAUTH");
            assertThat(writer.ask("ACL", "SETUSER", "default", ">second")).isEqualTo(OK);
            assertThat(writer.ask("CONFIG", "GET", "requirepass")).contains("\"secret\"");
            assertThat(stranger.ask("AUTH", "second")).isEqualTo(OK);
            assertThat(stranger.ask("AUTH", "secret")).isEqualTo(OK);
            assertThat(stranger.ask("ACL", "WHOAMI")).isEqualTo("\"default\"");
        } finally {
            writer.ask("CONFIG", "SET", "requirepass", "");
        }
        try (Wire stranger = Wire.to(server)) {
            assertThat(stranger.ask("PING")).isEqualTo("PONG");
            assertThat(stranger.ask("AUTH", "default", "anything")).isEqualTo(OK);
        }
    }

    @Test
    void aClientIsShownWithItsUser() {
        Wire client = login("ann", "+@all", "allkeys");
        assertThat(client.ask("CLIENT", "INFO")).contains("user=ann");
        assertThat(writer.ask("CLIENT", "KILL", "USER", "ann")).isEqualTo("(integer) 1");
        assertThat(client.rest()).isEmpty();
    }
}
