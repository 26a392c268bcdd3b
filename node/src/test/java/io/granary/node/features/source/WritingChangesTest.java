package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.problem.Effect;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.Reported;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How changed keys are written to a web service. */
final class WritingChangesTest {

    private final WebService service = new WebService();
    private TestNode node;
    private Connection client;

    @BeforeEach
    void start(@TempDir Path folder) {
        String url = service.url() + "{1}";
        node = TestNode.start(SourceFile.in(folder,
                "source late late:* " + url + " write behind max-queue 3 max-value 1kb timeout 60",
                "source now now:* " + url + " write through timeout 60",
                "source hurry hurry:* " + url + " write through timeout 0.3"));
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

    private static String text(Connection wire) {
        Frame reply = wire.frame();
        return reply instanceof Frame.Null ? "" : reply.text();
    }

    private void awaitRow(String name, String value) {
        await().untilAsserted(() -> assertThat(service.rows().get(name)).isEqualTo(value));
    }

    @Test
    void theNewestValueOfAKeyIsWrittenBehindTheReply() {
        service.whileSilent(() -> {
            for (int i = 0; i < 100; i++) {
                assertThat(ask("SET", "late:a", Integer.toString(i))).isEqualTo("OK");
            }
        });
        awaitRow("a", "99");
        assertThat(service.count("PUT a")).isLessThanOrEqualTo(3);
        ask("APPEND", "late:a", "+");
        awaitRow("a", "99+");
        ask("DEL", "late:a");
        awaitRow("a", null);
        await().until(() -> ask("DBSIZE").equals("0"));
    }

    @Test
    void aDeletionIsWrittenAlsoIfTheKeyWasNotLoaded() {
        service.row("late", "row").row("script", "row").row("now", "row");
        assertThat(ask("DEL", "late:late")).isEqualTo("0");
        ask("EVAL", "return redis.call('UNLINK', KEYS[1])", "1", "late:script");
        assertThat(ask("DELEX", "now:now")).isEqualTo("0");
        assertThat(service.rows()).doesNotContainKey("now");
        awaitRow("late", null);
        awaitRow("script", null);
        assertThat(ask("GET", "late:late")).isEmpty();
    }

    @Test
    void aValueThatIsTooLongDoesNotKeepTheOtherKeysOfItsCommandFromTheSource() {
        assertThat(ask("MSET", "late:a", "1", "late:long", "x".repeat(1025), "late:b", "2"))
                .startsWith("SOURCE late takes values of at most 1024 bytes");
        awaitRow("a", "1");
        awaitRow("b", "2");
        assertThat(ask("EXISTS", "late:a", "late:long", "late:b")).isEqualTo("2");
    }

    @Test
    void aRefusalOfWhichNoClientHearsIsKept() {
        service.status(503);
        assertThat(ask("SET", "hurry:r", "x")).startsWith("SOURCE hurry has not confirmed the change in time");
        service.status(422);
        await().until(() -> !client.request("KEYS", "__granary:rejected:hurry:*").frame().items().isEmpty());
        service.status(0);
        assertThat(ask("GET", "hurry:r")).isEmpty();
    }

    @Test
    void changesInsideTransactionsAndScriptsAreWritten() {
        ask("MULTI");
        ask("SET", "late:m", "1");
        assertThat(client.request("EXEC").frame().items()).containsExactly(new Frame.SimpleString("OK"));
        ask("EVAL", "return redis.call('SET', KEYS[1], 'x')", "1", "late:s");
        awaitRow("m", "1");
        awaitRow("s", "x");
    }

    @Test
    void aKeyThatATransactionOrScriptDeletesNeedsNoRowWhenItIsCreatedAgain() {
        service.row("m", "row").row("s", "row").row("other", "row");
        assertThat(ask("GET", "late:m")).isEqualTo("row");
        ask("MULTI");
        ask("DEL", "late:m");
        ask("APPEND", "late:m", "new");
        ask("APPEND", "late:other", "part");
        assertThat(client.request("EXEC").frame().items()).extracting(Frame::text)
                .containsExactly("1", "3", "SOURCE late cannot load a key inside MULTI or a script: read the key before");
        assertThat(ask("EVAL", "redis.call('DEL', KEYS[1]) return redis.call('APPEND', KEYS[1], 'new')", "1", "late:s")).isEqualTo("3");
        awaitRow("m", "new");
        awaitRow("s", "new");
        // the next transaction knows nothing of the deletions
        service.row("m", "newer");
        ask("PEXPIRE", "late:m", "1");
        await().until(() -> ask("EXISTS", "late:m").equals("0"));
        ask("MULTI");
        ask("APPEND", "late:m", "part");
        assertThat(client.request("EXEC").frame().items().getFirst().text()).startsWith("SOURCE late cannot load a key");
    }

    /** A test of its own: a change stays in the queue of three for a moment after its row was written. */
    @Test
    void aScriptInATransactionKnowsWhatTheTransactionHasDeleted() {
        service.row("both", "row");
        ask("MULTI");
        ask("UNLINK", "late:both");
        ask("EVAL", "return redis.call('APPEND', KEYS[1], 'new')", "1", "late:both");
        assertThat(client.request("EXEC").frame().items()).extracting(Frame::text).containsExactly("0", "3");
        awaitRow("both", "new");
    }

    @Test
    void whatIsLoadedExpiredOrEvictedIsNotWritten() {
        service.row("l", "row");
        assertThat(ask("GET", "late:l")).isEqualTo("row");
        service.row("l", "newer");
        assertThat(ask("GETEX", "late:l", "EX", "100")).isEqualTo("row");
        ask("PEXPIRE", "late:l", "1");
        await().until(() -> ask("EXISTS", "late:l").equals("0"));
        ask("SET", "late:next", "x");
        awaitRow("next", "x");
        assertThat(service.rows()).containsEntry("l", "newer");
        assertThat(service.count("PUT l") + service.count("DELETE l")).isZero();
    }

    @Test
    void changesWaitUntilTheSourceWorksAndAFullQueueRefusesFurtherOnes() {
        service.status(503);
        for (int i = 0; i < 3; i++) {
            assertThat(ask("SET", "late:" + i, "new")).isEqualTo("OK");
        }
        await().until(() -> service.count("PUT 0") > 1);
        assertThat(ask("SET", "late:3", "new")).isEqualTo("SOURCE late has too many changes that are not written yet");
        assertThat(ask("FLUSHALL")).isEqualTo("SOURCE late has not got all changes yet. FLUSHALL would delete them");
        assertThat(ask("SELECT", "1") + ask("FLUSHDB") + ask("SELECT", "0")).isEqualTo("OKOKOK");
        // what was confirmed is served although the key is gone and the source has an older row
        service.row("1", "old");
        ask("PEXPIRE", "late:1", "1");
        await().until(() -> ask("EXISTS", "late:1").equals("0"));
        service.status(0);
        assertThat(ask("GET", "late:1")).isEqualTo("new");
        for (int i = 0; i < 3; i++) {
            awaitRow(Integer.toString(i), "new");
        }
        await().until(() -> ask("FLUSHALL").equals("OK"));
    }

    @Test
    @Tag("system")
    void aChangeThatFailsDoesNotHoldUpOthers() {
        ask("SET", "late:broken", "x");
        await().until(() -> service.count("PUT broken") > 0);
        for (int i = 0; i < 10; i++) {
            String value = Integer.toString(i);
            await().until(() -> ask("SET", "late:fine", value).equals("OK"));
            awaitRow("fine", value);
        }
        await().until(() -> ask("INFO", "sources").contains("source_late:up=1,paused=0,waiting=0,queued=1,"));
        assertThat(Reported.await(() -> Reported.in(client.request("PROBLEMS").frame()), ProblemCode.SOURCE_FAILED, Effect.NONE).cause())
                .isEqualTo("repeats changes that the source late does not take (answered with HTTP status 503)");
    }

    @Test
    void whatTheSourceRefusesForGoodIsKept() {
        service.status(422);
        assertThat(ask("SET", "late:bad", "x")).isEqualTo("OK");
        await().until(() -> !client.request("KEYS", "__granary:rejected:late:*").frame().items().isEmpty());
        String stream = client.request("KEYS", "__granary:rejected:late:*").frame().items().getFirst().text();
        Frame entry = client.request("XRANGE", stream, "-", "+").frame().items().getFirst().items().get(1);
        assertThat(entry.items().subList(0, 4)).extracting(Frame::text)
                .containsExactly("key", "late:bad", "error", "answered with HTTP status 422");
        assertThat(ask("GET", "late:bad")).isEqualTo("x");
    }

    @Test
    void refusedChangesAreNeitherTrimmedNorEvicted() {
        service.status(422);
        assertThat(ask("SET", "late:first", "x")).isEqualTo("OK");
        await().until(() -> !client.request("KEYS", "__granary:rejected:late:*").frame().items().isEmpty());
        String stream = client.request("KEYS", "__granary:rejected:late:*").frame().items().getFirst().text();
        String fill = "for i = 1, 2000 do redis.call('XADD', KEYS[1], '*', 'key', i) end return redis.call('XLEN', KEYS[1])";
        assertThat(ask("EVAL", fill, "1", stream)).isEqualTo("2001");

        assertThat(ask("SET", "late:last", "x")).isEqualTo("OK");
        await().until(() -> ask("INFO", "sources").contains("rejected=2,"));
        assertThat(ask("XLEN", stream)).isEqualTo("2002");

        assertThat(ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", "1")).isEqualTo("OK");
        await().until(() -> ask("SET", "other", "x").startsWith("OOM"));
        assertThat(ask("XLEN", stream)).isEqualTo("2002");
    }

    @Test
    void aClientOfWriteThroughGetsItsReplyWhenTheSourceHasTheChange() {
        try (Connection other = Connection.raw(node)) {
            service.whileSilent(() -> {
                client.request("SET", "other", "1").request("SET", "now:a", "x").request("GET", "other");
                assertThat(text(client)).isEqualTo("OK");
                await().until(() -> service.count("PUT a") == 1);
                assertThat(text(other.request("GET", "now:a"))).isEqualTo("x");
                assertThat(service.rows()).isEmpty();
            });
            assertThat(text(client)).isEqualTo("OK");
            assertThat(service.rows()).containsEntry("a", "x");
            assertThat(text(client)).isEqualTo("1");
        }
        service.status(409);
        assertThat(ask("SET", "now:a", "refused")).isEqualTo("SOURCE now answered with HTTP status 409");
        service.status(503);
        assertThat(ask("SET", "hurry:b", "later"))
                .isEqualTo("SOURCE hurry has not confirmed the change in time; it is written as soon as the source works");
        service.status(0);
        awaitRow("b", "later");
        assertThat(ask("GET", "now:a")).isEqualTo("x");
        ask("MULTI");
        ask("SET", "now:a", "y");
        assertThat(client.request("EXEC").frame().items().getFirst().text())
                .isEqualTo("SOURCE now confirms each change, for which MULTI and scripts cannot wait");
    }

    @Test
    void whatTheSourceCannotHaveIsRefused() {
        assertThat(ask("LPUSH", "late:x", "1")).isEqualTo("SOURCE late has keys of the type string");
        assertThat(ask("SET", "late:x", "x".repeat(1025))).startsWith("SOURCE late takes values of at most 1024 bytes");
        assertThat(ask("EXISTS", "late:x")).isEqualTo("0");
        assertThat(ask("SET", "__granary:queue:late:{0}", "x")).isEqualTo("ERR The key belongs to the queue of a source");
        assertThat(ask("EXPIRE", "__granary:queue:late:{0}", "1")).isEqualTo("ERR The key belongs to the queue of a source");
    }
}
