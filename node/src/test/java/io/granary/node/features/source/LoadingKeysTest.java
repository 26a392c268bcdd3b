package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How missing keys are loaded from a web service. */
final class LoadingKeysTest {

    private static final int CLIENTS = 200;

    private final WebService service = new WebService();
    private TestNode node;
    private Connection client;

    @BeforeEach
    void start(@TempDir Path folder) {
        String url = service.url() + "{1}";
        node = TestNode.start(SourceFile.in(folder,
                "source users user:* " + url,
                "       # loaded rows are valid for a minute",
                "       ttl 60 missing-ttl 60 max-value 1kb timeout 60",
                "source quick quick:* " + url + " timeout 0.3",
                "source old old:* " + url + " ttl 1 stale 600 timeout 60",
                "source fresh fresh:* " + url + " ttl 600 refresh 599.999 timeout 60"));
        client = Connection.raw(node);
    }

    @AfterEach
    void stop() {
        client.close();
        node.close();
        service.close();
    }

    private String ask(String... request) {
        return text(client.request(request));
    }

    /** The next reply without the marks of redis-cli. */
    private static String text(Connection wire) {
        Frame reply = wire.frame();
        return reply instanceof Frame.Null ? "" : reply.text();
    }

    private void awaitRequests(String request, int count) {
        await().until(() -> service.count(request) == count);
    }

    @Test
    @Tag("system")
    void allClientsThatAskForAKeyShareOneLoad() {
        service.row("1", "Ada");
        List<Connection> clients = new ArrayList<>();
        service.whileSilent(() -> {
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(Connection.raw(node).request("GET", "user:1"));
            }
            // a client that asks for something else does not wait
            assertThat(ask("SET", "other", "x")).isEqualTo("OK");
            awaitRequests("GET 1", 1);
        });
        for (Connection each : clients) {
            assertThat(text(each)).isEqualTo("Ada");
            each.close();
        }
        assertThat(service.count("GET 1")).isEqualTo(1);
        assertThat(Long.parseLong(ask("PTTL", "user:1"))).isBetween(1L, 60_000L);
    }

    @Test
    void allCommandsThatReadAValueLoadIt() {
        service.row("a", "12345").row("b", "67").row("c", "8").row("d", "9");
        assertThat(client.request("MGET", "user:a", "user:none", "user:b", "x").frame().items()).hasSize(4)
                .first().returns("12345", frame -> frame.text());
        assertThat(ask("STRLEN", "user:c")).isEqualTo("1");
        assertThat(ask("GETRANGE", "user:d", "0", "0")).isEqualTo("9");
        assertThat(ask("EXISTS", "user:e")).isEqualTo("0");
        assertThat(ask("TTL", "user:e")).isEqualTo("-2");
        assertThat(service.count("GET e")).isZero();
    }

    @Test
    void aMissingRowIsRememberedUntilTheKeyIsSetOrDeleted() {
        assertThat(ask("STRLEN", "user:none")).isEqualTo("0");
        assertThat(ask("STRLEN", "user:none")).isEqualTo("0");
        assertThat(service.count("GET none")).isEqualTo(1);
        service.row("none", "now");
        ask("DEL", "user:none");
        assertThat(ask("GET", "user:none")).isEqualTo("now");
    }

    @Test
    void aNodeThatWasAReplicaDoesNotRememberMissingRows() {
        try (TestNode primary = TestNode.start()) {
            assertThat(ask("GET", "user:later")).isEmpty();
            service.row("later", "row");
            assertThat(ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()))).isEqualTo("OK");
            assertThat(ask("REPLICAOF", "NO", "ONE")).isEqualTo("OK");
            assertThat(ask("GET", "user:later")).isEqualTo("row");
        }
    }

    @Test
    void setAndDelWinOverARunningLoad() {
        service.row("set", "old").row("del", "old");
        try (Connection reader = Connection.raw(node); Connection other = Connection.raw(node)) {
            service.whileSilent(() -> {
                reader.request("GET", "user:set");
                other.request("GET", "user:del");
                awaitRequests("GET set", 1);
                awaitRequests("GET del", 1);
                service.row("del", "new");
                assertThat(ask("SET", "user:set", "mine")).isEqualTo("OK");
                assertThat(ask("DEL", "user:del")).isEqualTo("0");
                assertThat(text(reader)).isEqualTo("mine");
            });
            assertThat(text(other)).isEqualTo("new");
        }
        assertThat(ask("GET", "user:set")).isEqualTo("mine");
    }

    @Test
    void aCommandThatChangesAPartOfAValueLoadsItFirst() {
        service.row("part", "row").row("n", "41").row("nx", "row");
        assertThat(ask("APPEND", "user:part", "+")).isEqualTo("4");
        assertThat(ask("INCR", "user:n")).isEqualTo("42");
        assertThat(ask("SETNX", "user:nx", "x")).isEqualTo("0");
        service.row("set-nx", "row").row("set-xx", "row").row("equal", "row");
        assertThat(ask("SET", "user:set-nx", "x", "NX")).isEmpty();
        assertThat(ask("SET", "user:set-xx", "x", "XX")).isEqualTo("OK");
        assertThat(ask("DELIFEQ", "user:equal", "row")).isEqualTo("1");
        assertThat(ask("APPEND", "user:created", "x")).isEqualTo("1");
    }

    @Test
    void transactionsAndScriptsNeverWaitAndNeverReplaceARowByAPart() {
        service.row("t", "row");
        String refusal = "SOURCE users cannot load a key inside MULTI or a script: read the key before";
        ask("MULTI");
        ask("STRLEN", "user:t");
        ask("APPEND", "user:t", "x");
        assertThat(client.request("EXEC").frame().items()).extracting(frame -> frame.text()).containsExactly("0", refusal);
        assertThat(ask("EVAL", "return redis.call('APPEND', KEYS[1], 'x')", "1", "user:t")).startsWith(refusal);
        assertThat(service.count("GET t")).isZero();
        ask("GET", "user:t");
        assertThat(ask("EVAL", "return redis.call('APPEND', KEYS[1], 'x')", "1", "user:t")).isEqualTo("4");
    }

    @Test
    void anAnswerThatIsNoValueIsAnError() {
        service.row("long", "x".repeat(1025));
        assertThat(ask("GET", "user:long")).isEqualTo("SOURCE users the value has more than 1024 bytes");
        service.status(302);
        assertThat(ask("GET", "user:moved"))
                .isEqualTo("SOURCE users answered with a redirect, which is not followed (HTTP status 302)");
        service.status(503);
        assertThat(ask("GET", "user:down")).isEqualTo("SOURCE users answered with HTTP status 503");
        service.status(0);
        service.row("down", "up again");
        assertThat(ask("GET", "user:down")).isEqualTo("up again");
        service.whileSilent(() -> assertThat(ask("GET", "quick:1")).isEqualTo("SOURCE quick no answer in 300 ms"));
    }

    @Test
    @Tag("system")
    void anExpiredValueIsServedWhileTheSourceDoesNotWork() {
        service.row("s", "first");
        assertThat(ask("GET", "old:s")).isEqualTo("first");
        service.status(503);
        service.row("s", "second");
        // after a second each read asks the source again, and one in each second when too many requests have failed
        await().until(() -> {
            assertThat(ask("GET", "old:s")).isEqualTo("first");
            return service.count("GET s") >= 8;
        });
        service.status(0);
        await().until(() -> ask("GET", "old:s").equals("second"));
    }

    @Test
    void aValueThatIsReadBeforeItExpiresIsLoadedAgain() {
        service.row("f", "first");
        assertThat(ask("GET", "fresh:f")).isEqualTo("first");
        service.row("f", "second");
        await().until(() -> ask("GET", "fresh:f").equals("second"));
    }
}
