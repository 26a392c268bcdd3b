package io.granary.node.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The keyspace events that Redis 8 has added, in its order. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NewerEventsTest {

    private static final String CHANNEL = "__keyspace@0__:k";

    private TestNode node;
    private Connection client;

    @BeforeAll
    void start() {
        node = TestNode.start("--notify-keyspace-events", "KAoc", "--enable-debug-command", "yes");
        client = Connection.raw(node);
        assertThat(client.cli("DEBUG", "SET-ACTIVE-EXPIRE", "0")).isEqualTo("OK");
    }

    @AfterAll
    void stop() {
        client.close();
        node.close();
    }

    @BeforeEach
    void fill() {
        client.cli("FLUSHALL");
        client.cli("SET", "text", "1");
        client.cli("SADD", "set", "1");
    }

    private String eventsOf(String request) {
        try (Connection subscriber = Connection.raw(node)) {
            subscriber.cli("SUBSCRIBE", CHANNEL);
            assertThat(client.cli(request.split(" "))).doesNotStartWith("(error)");
            client.cli("PUBLISH", CHANNEL, "end");
            List<String> events = new ArrayList<>();
            do {
                events.add(subscriber.frame().items().getLast().text());
            } while (!events.remove("end"));
            return String.join(" ", events);
        }
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            DEL k,     SET k 2,                 set
            SET k 1,   INCR k,                  incrby
            SET k 1,   SET k 2,                 overwritten set
            SADD k 1,  MSET k 2,                overwritten type_changed set
            SADD k 1,  SUNIONSTORE k set,       overwritten sunionstore
            SADD k 1,  ZUNIONSTORE k 1 set,     overwritten type_changed zunionstore
            SADD k 1,  SORT set STORE k,        overwritten type_changed sortstore
            SADD k 1,  BITOP NOT k text,        overwritten type_changed set
            SADD k 1,  RENAME text k,           rename_to overwritten type_changed
            SADD k 1,  COPY set k REPLACE,      copy_to overwritten
            """)
    void aCommandThatReplacesAValueSaysSo(String before, String request, String events) {
        client.cli(before.split(" "));
        assertThat(eventsOf(request)).isEqualTo(events);
    }

    @Test
    void soDoesRestore() {
        client.cli("SET", "k", "1");
        String script = client.ask("SCRIPT", "LOAD", "redis.call('RESTORE', 'k', 0, redis.call('DUMP', 'set'), 'REPLACE')").text();
        assertThat(eventsOf("EVALSHA " + script + " 0")).isEqualTo("restore overwritten type_changed");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            HGETEX k EX 9 FIELDS 2 a b,           hexpired del,   0
            HGETDEL k FIELDS 2 a b,               hexpired del,   0
            HSETEX k FXX FIELDS 2 a 3 b 4,        hexpired del,   0
            HSETEX k FNX FIELDS 2 a 3 b 4,        hexpired hset,  1
            HSETEX k KEEPTTL FIELDS 1 a 3,        hexpired hset,  1
            """)
    void expiredFieldsAreRemovedFirstWithOneEvent(String request, String events, String exists) {
        client.cli("HSETEX", "k", "PX", "1", "FIELDS", "2", "a", "1", "b", "2");
        await().until(() -> client.ask("HGETALL", "k").items().isEmpty());
        assertThat(eventsOf(request)).isEqualTo(events);
        assertThat(client.ask("HEXISTS", "k", "a").text()).isEqualTo(exists);
    }
}
