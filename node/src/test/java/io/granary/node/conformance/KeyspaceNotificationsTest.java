package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.EitherServer;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;

/** {@code notify-keyspace-events}: which events the commands publish, in which order. */
@ParameterizedClass(name = "{0}")
@EitherServer
class KeyspaceNotificationsTest extends OnEitherServer {

    /** Commands, and the events that a subscriber of {@code __keyevent@0__:*} gets of each. */
    private static final String[][] EVENTS = {
        {"FLUSHALL", ""},
        {"SET k v", "new:k set:k"},
        {"SET k v EX 100", "set:k expire:k"},
        {"GET k", ""},
        {"GET missing", "keymiss:missing"},
        {"APPEND k x", "append:k"},
        {"SETRANGE k 1 x", "setrange:k"},
        {"PERSIST k", "persist:k"},
        {"EXPIRE k 100", "expire:k"},
        {"EXPIRE k -1", "del:k"},
        {"INCR n", "new:n incrby:n"},
        {"INCRBYFLOAT n 1.5", "incrbyfloat:n"},
        {"GETDEL n", "del:n"},
        {"SETBIT b 1 1", "new:b setbit:b"},
        {"BITOP NOT c b", "new:c set:c"},
        {"PFADD h a", "new:h pfadd:h"},
        {"DEL b c h nothing", "del:b del:c del:h"},
        {"LPUSH l a b c", "new:l lpush:l"},
        {"LSET l 0 x", "lset:l"},
        {"LINSERT l BEFORE x y", "linsert:l"},
        {"LREM l 0 y", "lrem:l"},
        {"LPOP l", "lpop:l"},
        {"LPOP l 0", ""},
        {"LMOVE l m LEFT RIGHT", "new:m rpush:m lpop:l"},
        {"RPOP l", "rpop:l del:l"},
        {"LTRIM m 1 0", "ltrim:m del:m"},
        {"SADD s a b c", "new:s sadd:s"},
        {"SADD s a", ""},
        {"SREM s a", "srem:s"},
        {"SADD t z", "new:t sadd:t"},
        {"SMOVE s t b", "srem:s sadd:t"},
        {"SMOVE t x b", "srem:t new:x sadd:x"},
        {"SMOVE x y b", "srem:x del:x new:y sadd:y"},
        {"SMOVE y t b", "srem:y del:y sadd:t"},
        {"SUNIONSTORE u s t", "new:u sunionstore:u"},
        {"SINTERSTORE u s t", "del:u"},
        {"SPOP s", "spop:s del:s"},
        {"HSET f a 1 b 2", "new:f hset:f"},
        {"HINCRBY f a 1", "hincrby:f"},
        {"HINCRBYFLOAT f a 1", "hincrbyfloat:f"},
        {"HDEL f a", "hdel:f"},
        {"HDEL f b", "hdel:f del:f"},
        {"RENAME t v", "new:v rename_from:t rename_to:v"},
        {"COPY v w", "new:w copy_to:w"},
        {"COPY v w REPLACE", "new:w copy_to:w"},
        {"RENAME v w", "new:w rename_from:v rename_to:w"},
        {"MOVE w 1", "move_from:w"},
    };

    @Test
    void commandsPublishTheirEvents() {
        try (Connection subscriber = Connection.raw(server); Connection client = Connection.raw(server)) {
            client.cli("CONFIG", "SET", "notify-keyspace-events", "EAmn");
            subscriber.cli("PSUBSCRIBE", "__keyevent@0__:*");
            subscriber.cli("SUBSCRIBE", "end");
            List<String> expected = new ArrayList<>();
            List<String> received = new ArrayList<>();
            for (String[] row : EVENTS) {
                client.cli(row[0].split(" "));
                client.cli("PUBLISH", "end", "of " + row[0]);
                expected.add(row[0] + " -> " + row[1]);
                received.add(row[0] + " -> " + String.join(" ", eventsBeforeTheEnd(subscriber)));
            }
            client.cli("CONFIG", "SET", "notify-keyspace-events", "");
            assertThat(received).isEqualTo(expected);
        }
    }

    private static List<String> eventsBeforeTheEnd(Connection subscriber) {
        List<String> events = new ArrayList<>();
        while (true) {
            String[] message = subscriber.reply().split("\n");
            if (message[0].contains("\"message\"")) {
                return events;
            }
            events.add(text(message[2]).substring("__keyevent@0__:".length()) + ':' + text(message[3]));
        }
    }

    private static String text(String element) {
        return element.substring(element.indexOf('"') + 1, element.length() - 1);
    }

    @Test
    void theKeysChannelComesFirstAndOnlyChosenClassesArePublished() {
        try (Connection subscriber = Connection.raw(server); Connection client = Connection.raw(server)) {
            client.cli("CONFIG", "SET", "notify-keyspace-events", "KE$");
            subscriber.cli("PSUBSCRIBE", "__key*__:*");
            client.cli("DEL", "chosen");
            client.cli("RPUSH", "list", "a");
            client.cli("SET", "chosen", "a");
            assertThat(subscriber.reply()).endsWith("3) \"__keyspace@0__:chosen\"\n4) \"set\"");
            assertThat(subscriber.reply()).endsWith("3) \"__keyevent@0__:set\"\n4) \"chosen\"");
            client.cli("CONFIG", "SET", "notify-keyspace-events", "");
            client.cli("SET", "chosen", "b");
            client.cli("PUBLISH", "__keyend__:", "x");
            assertThat(subscriber.reply()).endsWith("4) \"x\"");
        }
    }
}
