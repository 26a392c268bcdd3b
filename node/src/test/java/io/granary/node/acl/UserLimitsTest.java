package io.granary.node.acl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.InfoText;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The clients of one user can use only a part of a node. */
@Timeout(300)
class UserLimitsTest {

    private TestNode node;
    private Connection operator;

    @BeforeEach
    void start() {
        node = TestNode.start("--user-limit", "shop ops 5000 clients 2");
        operator = node.connect();
        operator.ask("ACL", "SETUSER", "shop", "on", ">secret", "~*", "+@all");
    }

    @AfterEach
    void stop() {
        operator.close();
        node.close();
    }

    private Map<String, String> figures() {
        return InfoText.of(operator, "clients").parts("user_limit_shop");
    }

    private void limit(String value) {
        assertThat(operator.ask("CONFIG", "SET", "user-limit", value).text()).isEqualTo("OK");
    }

    @Test
    void furtherConnectionsAreRefused() {
        try (Connection first = Connection.raw(node); Connection second = Connection.raw(node); Connection third = Connection.raw(node)) {
            assertThat(first.cli("AUTH", "shop", "secret")).isEqualTo("OK");
            assertThat(first.cli("AUTH", "shop", "secret")).isEqualTo("OK");
            assertThat(second.cli("AUTH", "shop", "wrong")).startsWith("(error) WRONGPASS");
            assertThat(second.cli("AUTH", "shop", "secret")).isEqualTo("OK");
            assertThat(third.cli("AUTH", "shop", "secret"))
                    .isEqualTo("(error) ERR max number of clients of the user 'shop' reached");
            assertThat(third.rest()).isEmpty();
            assertThat(figures()).containsEntry("connected", "2").containsEntry("refused", "1");
            assertThat(second.cli("RESET")).isEqualTo("RESET");
            assertThat(figures()).containsEntry("connected", "1");
            assertThat(second.cli("AUTH", "shop", "secret")).isEqualTo("OK");
        }
        await().until(() -> figures().get("connected").equals("0"));
    }

    @Test
    void aLimitOfTheDefaultUserAppliesWhenAClientConnects() {
        limit("default clients 2");
        try (Connection second = Connection.raw(node)) {
            assertThat(second.cli("PING")).isEqualTo("PONG");
            try (Connection third = Connection.raw(node)) {
                assertThat(third.rest()).isEqualTo("-ERR max number of clients of the user 'default' reached\r\n");
            }
            limit("default remove");
            try (Connection third = Connection.raw(node)) {
                assertThat(third.cli("PING")).isEqualTo("PONG");
            }
        }
    }

    @Test
    @Tag("system")
    void furtherRequestsWaitForTheirTurn() {
        try (Connection client = Connection.raw(node); Connection other = Connection.raw(node)) {
            client.cli("AUTH", "shop", "secret");
            limit("shop ops 50");
            long start = System.nanoTime();
            for (int i = 1; i <= 55; i++) {
                assertThat(client.cli("INCR", "a")).isEqualTo("(integer) " + i);
            }
            // A tenth of a second is free after a pause.
            assertThat(System.nanoTime() - start).isGreaterThan(900_000_000L);
            assertThat(Long.parseLong(figures().get("delayed"))).isPositive();
            limit("shop ops 1");
            client.request("INCR", "a").request("INCR", "a").request("INCR", "a").request("INCR", "a");
            client.request("INCR", "a");
            assertThat(other.cli("PING")).isEqualTo("PONG");
            limit("shop ops 0");
            for (int i = 56; i <= 60; i++) {
                assertThat(client.reply()).isEqualTo("(integer) " + i);
            }
            assertThat(operator.ask("CONFIG", "GET", "user-limit").items().getLast().text()).isEqualTo("shop clients 2");
        }
    }

    @Test
    void aWrongLimitIsRefused() {
        for (String value : new String[] {"shop", "shop ops", "shop ops x", "shop ops -1", "shop speed 5", "a:b ops 5", "nobody remove"}) {
            assertThat(operator.ask("CONFIG", "SET", "user-limit", value).text()).as(value).startsWith("ERR CONFIG SET failed");
        }
        assertThat(operator.ask("CONFIG", "GET", "user-limit").items().getLast().text()).isEqualTo("shop ops 5000 clients 2");
    }
}
