package io.granary.node.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The classes S, T, I and V of {@code notify-keyspace-events} publish which fields of a hash have changed. */
class FieldNotificationsTest {

    /** Commands, and the messages in the channels of key {@code h}: the event, and the fields with their lengths. */
    private static final String[][] EVENTS = {
        {"HSET h a 1 bc 2", "hset|1:a,2:bc"},
        {"HSETNX h a 2", ""},
        {"HSETNX h d 2", "hset|1:d"},
        {"HINCRBY h a 1", "hincrby|1:a"},
        {"HINCRBYFLOAT h a 1", "hincrbyfloat|1:a"},
        {"HEXPIRE h 100 FIELDS 2 a none", "hexpire|1:a"},
        {"HPERSIST h FIELDS 2 a d", "hpersist|1:a"},
        {"HGETEX h EX 100 FIELDS 1 d", "hexpire|1:d"},
        {"HSETEX h EX 100 FIELDS 1 e 1", "hset|1:e hexpire|1:e"},
        {"HGETDEL h FIELDS 2 e none", "hdel|1:e"},
        {"HDEL h none a", "hdel|1:a"},
        {"HPEXPIRE h 1 FIELDS 1 d", "hexpire|1:d hexpired|1:d"},
        {"SET s 1", ""},
        {"DEL h", ""},
    };

    private static String text(String element) {
        return element.substring(element.indexOf('"') + 1, element.length() - 1);
    }

    @Test
    void eachCommandNamesTheFieldsThatItHasChanged() {
        try (TestNode node = TestNode.startExpiring("--notify-keyspace-events", "AS");
                Connection subscriber = Connection.raw(node); Connection client = Connection.raw(node)) {
            subscriber.cli("SUBSCRIBE", "__subkeyspace@0__:h");
            for (String[] row : EVENTS) {
                client.cli(row[0].split(" "));
                List<String> received = new ArrayList<>();
                for (String expected : row[1].split(" ")) {
                    if (!expected.isEmpty()) {
                        received.add(text(subscriber.reply().split("\n")[2]));
                    }
                }
                assertThat(String.join(" ", received)).as(row[0]).isEqualTo(row[1]);
            }
            assertThat(subscriber.isSilent(20)).isTrue();
        }
    }

    /** The heap is smaller than the longest field. */
    @Test
    @Tag("system")
    void expiredFieldsOfManyMegabytesAreNotPublished() {
        try (TestNode node = TestNode.startExpiring("--notify-keyspace-events", "AS");
                Connection subscriber = Connection.raw(node); Connection client = Connection.raw(node)) {
            subscriber.cli("SUBSCRIBE", "__subkeyspace@0__:h");
            String large = "f".repeat(5_000_000);
            client.cli("HSET", "h", large, "1");
            client.cli("HPEXPIRE", "h", "1", "FIELDS", "1", large);
            await().until(() -> client.cli("EXISTS", "h"), "(integer) 0"::equals);
            client.cli("HSET", "h", "small", "1");
            assertThat(text(subscriber.reply().split("\n")[2])).isEqualTo("hset|5:small");
        }
    }

    @Test
    void theChannelsAreThoseOfRedis() {
        try (TestNode node = TestNode.start("--notify-keyspace-events", "hSTIV");
                Connection subscriber = Connection.raw(node); Connection client = Connection.raw(node)) {
            subscriber.cli("PSUBSCRIBE", "__*");
            client.cli("HSET", "key", "a", "1", "b", "2");
            List<String> received = new ArrayList<>();
            for (int i = 0; i < 5; i++) {
                String[] message = subscriber.reply().split("\n");
                received.add(text(message[2]) + " " + text(message[3]));
            }
            assertThat(received).containsExactly(
                    "__subkeyspace@0__:key hset|1:a,1:b", "__subkeyevent@0__:hset 3:key|1:a,1:b",
                    "__subkeyspaceitem@0__:key\\na hset", "__subkeyspaceitem@0__:key\\nb hset",
                    "__subkeyspaceevent@0__:hset|key 1:a,1:b");
            assertThat(client.cli("CONFIG", "GET", "notify-keyspace-events")).contains("hSTIV");
        }
    }
}
