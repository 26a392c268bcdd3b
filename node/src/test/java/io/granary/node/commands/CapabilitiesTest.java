package io.granary.node.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.Test;

/** CLIENT CAPA and CLIENT IMPORT-SOURCE. */
class CapabilitiesTest {

    private static String ask(Connection client, String request) {
        return client.ask(request.split(" ")).text();
    }

    @Test
    void aReplicaNamesItsPrimaryToClientsThatFollowRedirects() {
        try (TestNode primary = TestNode.start("--repl-diskless-sync-delay", "0"); Connection writer = primary.connect();
                TestNode replica = TestNode.start("--replicaof", "127.0.0.1 " + primary.port());
                Connection client = replica.connect(); Connection old = replica.connect()) {
            assertThat(ask(writer, "SET k v")).isEqualTo("OK");
            await().until(() -> ask(old, "EXISTS k"), "1"::equals);
            assertThat(ask(client, "CLIENT CAPA nosuch redirect")).isEqualTo("OK");
            String redirect = "REDIRECT 127.0.0.1:" + primary.port();
            assertThat(ask(client, "GET k")).isEqualTo(redirect);
            assertThat(ask(client, "SET k w")).isEqualTo(redirect);
            assertThat(ask(client, "PING")).isEqualTo("PONG");
            assertThat(ask(client, "READONLY")).isEqualTo("OK");
            assertThat(ask(client, "GET k")).isEqualTo("v");
            assertThat(ask(client, "SET k w")).isEqualTo(redirect);
            assertThat(ask(old, "SET k w")).startsWith("READONLY ");
            assertThat(ask(old, "READONLY")).isEqualTo("OK");
            assertThat(ask(client, "CLIENT LIST CAPA r").lines()).hasSize(1);
            assertThat(ask(client, "REPLICAOF NO ONE")).isEqualTo("OK");
            assertThat(ask(client, "SET k w")).isEqualTo("OK");
        }
    }

    @Test
    void anImportSeesExpiredKeysAndNothingExpires() {
        try (TestNode node = TestNode.startExpiring(); Connection tool = node.connect(); Connection client = node.connect()) {
            assertThat(ask(tool, "CLIENT IMPORT-SOURCE ON")).isEqualTo("ERR Server is not in import mode");
            assertThat(ask(tool, "CONFIG SET import-mode yes")).isEqualTo("OK");
            assertThat(ask(tool, "CLIENT IMPORT-SOURCE ON")).isEqualTo("OK");
            assertThat(ask(tool, "SET k v PXAT 1")).isEqualTo("OK");
            assertThat(ask(tool, "RPUSH l a")).isEqualTo("1");
            assertThat(ask(tool, "PEXPIREAT l 1")).isEqualTo("1");
            assertThat(ask(tool, "RPUSH l b")).isEqualTo("2");
            assertThat(ask(tool, "GET k")).isEqualTo("v");
            assertThat(ask(client, "EXISTS k l")).isEqualTo("0");
            assertThat(ask(tool, "DBSIZE")).isEqualTo("2");
            assertThat(ask(tool, "CONFIG SET import-mode no")).isEqualTo("OK");
            await().until(() -> ask(tool, "DBSIZE"), "0"::equals);
        }
    }

    @Test
    void replicasGetTheSameResultsDuringAnImport() {
        try (TestNode primary = TestNode.startExpiring("--import-mode", "yes", "--repl-diskless-sync-delay", "0");
                Connection writer = primary.connect(); TestNode replica = TestNode.start("--replicaof", "127.0.0.1 " + primary.port());
                Connection reader = replica.connect()) {
            assertThat(ask(writer, "SADD s old")).isEqualTo("1");
            assertThat(ask(writer, "HSET h number 5 text old")).isEqualTo("2");
            await().until(() -> ask(reader, "HLEN h"), "2"::equals);
            ask(writer, "PEXPIRE s 1");
            writer.ask("HPEXPIRE", "h", "1", "FIELDS", "2", "number", "text");
            await().until(() -> ask(writer, "EXISTS s") + ask(writer, "HEXISTS h number") + ask(writer, "HEXISTS h text"), "000"::equals);
            assertThat(ask(writer, "DBSIZE")).isEqualTo("2");
            assertThat(ask(writer, "SADD t new")).isEqualTo("1");
            assertThat(ask(writer, "SUNIONSTORE all s t")).isEqualTo("1");
            assertThat(ask(writer, "HINCRBY h number 1")).isEqualTo("1");
            assertThat(ask(writer, "HSETNX h text new")).isEqualTo("1");
            await().until(() -> ask(reader, "SCARD all"), "1"::equals);
            await().until(() -> ask(reader, "HGET h number") + ask(reader, "HGET h text"), "1new"::equals);
        }
    }

    @Test
    void anImportEvictsNothing() {
        try (TestNode node = TestNode.start("--import-mode", "yes", "--maxmemory-policy", "allkeys-lru");
                Connection client = node.connect()) {
            assertThat(ask(client, "SET k v")).isEqualTo("OK");
            assertThat(ask(client, "CONFIG SET maxmemory 1")).isEqualTo("OK");
            assertThat(ask(client, "SET l v")).startsWith("OOM ");
            assertThat(ask(client, "GET k")).isEqualTo("v");
        }
    }
}
