package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys that are rows of a database, as in the examples of docs/features/read-through-write-behind.md. */
abstract class DatabaseCases {

    private final Product product;
    private final DatabaseServer database;

    @TempDir
    private Path folder;

    DatabaseCases(Product product) {
        this.product = product;
        database = product.server();
    }

    private static String ask(Connection client, String... request) {
        Frame reply = client.request(request).frame();
        return reply instanceof Frame.Null ? "" : reply.text();
    }

    private static List<String> fields(Connection client, String key) {
        return client.request("HGETALL", key).frame().items().stream().map(Frame::text).toList();
    }

    private void awaitRows(String... rows) {
        await().untilAsserted(() -> assertThat(
                database.pairs("select id, concat(name, ' ', round(price)) from item").values()).containsExactly(rows));
    }

    @Test
    void theExampleOfTheDocumentationSurvivesFaults() throws IOException {
        SourceExample example = SourceExample.of(product.title());
        database.execute("drop table if exists item;\n" + example.table());
        try (TestNode node = TestNode.start(SourceFile.in(folder, example.directive(product.url(database.port()))));
                Connection client = Connection.raw(node)) {
            example.play(client);
            awaitRows("lamp 20");
            assertThat(fields(client, "item:9")).isEmpty();
            ask(client, "HSET", "item:9", "name", "desk", "price", "100");
            awaitRows("lamp 20", "desk 100");

            // the usual way to replace a hash
            ask(client, "MULTI");
            ask(client, "DEL", "item:7");
            ask(client, "HSET", "item:7", "name", "chair", "price", "30");
            assertThat(client.request("EXEC").frame().items()).extracting(Frame::text).containsExactly("1", "2");
            awaitRows("chair 30", "desk 100");

            // one row that the database refuses does not hold up the others
            ask(client, "HSET", "item:9", "price", "7,5");
            ask(client, "HSET", "item:7", "price", "21");
            await().until(() -> !client.request("KEYS", "__granary:rejected:items:*").frame().items().isEmpty());
            awaitRows("chair 21", "desk 100");
            assertThat(ask(client, "SOURCE", "FLUSH", "items")).isEqualTo("OK");

            // a table that is missing for a moment loses no change
            database.execute("alter table item rename to moved");
            ask(client, "HSET", "item:7", "price", "23");
            await().until(() -> ask(client, "INFO", "sources").lines()
                    .anyMatch(line -> line.startsWith("source_items:") && !line.contains("retried=0")));
            database.execute("alter table moved rename to item");
            awaitRows("chair 23", "desk 100");

            database.stop();
            ask(client, "HSET", "item:7", "price", "22");
            assertThat(ask(client, "HGET", "item:10", "name")).startsWith("SOURCE items ");
            database.start();
            awaitRows("chair 22", "desk 100");
            ask(client, "DEL", "item:9");
            awaitRows("chair 22");
        }
    }

    @Test
    void onlyFieldsWithAColumnWaitToBeWritten() throws SQLException {
        database.execute("drop table if exists part;\ncreate table part (id integer primary key, name varchar(20), note varchar(20));\n"
                + "insert into part values (1, 'old', 'kept')");
        String[] lines = {
            "source parts part:* " + product.url(database.port()) + " type hash user " + DatabaseServer.USER + " password "
                    + DatabaseServer.PASSWORD,
            "       load \"select name, note from part where id = {1}\" save \"update part set name = {name} where id = {1}\"",
            "       delete \"delete from part where id = {1}\" write behind timeout 6"};
        try (TestNode node = TestNode.start(SourceFile.in(folder, lines)); Connection client = Connection.raw(node);
                var other = database.connect(); Statement statement = other.createStatement()) {
            assertThat(fields(client, "part:1")).containsExactly("name", "old", "note", "kept");
            other.setAutoCommit(false);
            statement.executeQuery("select * from part where id = 1 for update").close();
            List<String> large = new ArrayList<>(List.of("HSET", "part:1", "name", "new"));
            for (int i = 0; i < 10_000; i++) {
                large.addAll(List.of("field" + i, "value"));
            }
            assertThat(ask(client, large.toArray(String[]::new))).isEqualTo("10000");
            String queue = client.request("KEYS", "__granary:queue:parts:*").frame().items().getFirst().text();
            assertThat(Integer.parseInt(ask(client, "MEMORY", "USAGE", queue))).isLessThan(1000);

            // the row is locked, so the source has the old name when the key is loaded again
            ask(client, "PEXPIRE", "part:1", "1");
            await().until(() -> ask(client, "EXISTS", "part:1").equals("0"));
            assertThat(fields(client, "part:1")).containsExactly("note", "kept", "name", "new");
            other.rollback();
            await().untilAsserted(() -> assertThat(database.pairs("select name, note from part")).isEqualTo(Map.of("new", "kept")));
        }
    }

    @Test
    void aClientWhoseRowIsLockedDelaysNoOther() throws SQLException {
        database.execute("drop table if exists busy;\ncreate table busy (id integer primary key, v varchar(20));\ninsert into busy values "
                + "(0, 'old')");
        String[] lines = {
            "source busy busy:* " + product.url(database.port()) + " user " + DatabaseServer.USER + " password " + DatabaseServer.PASSWORD,
            "       load \"select v from busy where id = {1}\" delete \"delete from busy where id = {1}\" write through timeout 10 save \""
                    + (product.isPostgres() ? "insert into busy values ({1}, {value}) on conflict (id) do update set v = excluded.v\""
                    : "replace into busy values ({1}, {value})\"")};
        try (TestNode node = TestNode.start(SourceFile.in(folder, lines)); Connection client = Connection.raw(node);
                Connection waiting = Connection.raw(node);
                var other = database.connect(); Statement statement = other.createStatement()) {
            other.setAutoCommit(false);
            statement.executeQuery("select * from busy where id = 0 for update").close();
            waiting.request("SET", "busy:0", "new");
            // each of these would wait for the locked row, too, and get an error after the timeout
            for (int i = 1; i <= 20; i++) {
                assertThat(ask(client, "SET", "busy:" + i, "new")).isEqualTo("OK");
            }
            assertThat(database.pairs("select v, count(*) from busy group by v")).isEqualTo(Map.of("old", "1", "new", "20"));
            other.rollback();
            waiting.frame();
            await().untilAsserted(() -> assertThat(database.pairs("select v, count(*) from busy group by v"))
                    .isEqualTo(Map.of("new", "21")));
        }
    }

    @Test
    void aStringIsTheFirstColumn() {
        database.execute("drop table if exists word;\ncreate table word (id integer primary key, text varchar(20));\n"
                + "insert into word values (1, 'one'), (2, null)");
        try (TestNode node = TestNode.start(SourceFile.in(folder,
                "source words word:* " + product.url(database.port()) + " user " + DatabaseServer.USER + " password "
                        + DatabaseServer.PASSWORD + " load \"select text from word where id = {1}\" timeout 20"));
                Connection client = Connection.raw(node)) {
            assertThat(ask(client, "GET", "word:1")).isEqualTo("one");
            assertThat(ask(client, "GET", "word:2")).isEmpty();
            assertThat(ask(client, "GET", "word:3")).isEmpty();
            if (product.isPostgres()) {
                assertThat(ask(client, "GET", "word:x")).startsWith("SOURCE words ").contains("invalid input syntax");
            }
        }
    }
}
