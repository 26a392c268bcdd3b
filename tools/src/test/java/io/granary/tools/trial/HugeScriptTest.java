package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Scripts that handle several times as much data as a {@link LimitedNode} has free. */
class HugeScriptTest {

    private static final long FREE_BYTES = 40L << 20;

    @Test
    @Tag("system")
    void garbageDoesNotEndAScriptThatKeepsLittle(@TempDir Path directory) throws IOException {
        try (LimitedNode node = new LimitedNode(directory)) {
            node.start(false);
            node.takeAllSlots();
            for (int i = 0; i < 4; i++) {
                node.leaveFree(32L << 20);
                assertThat(node.client().cli("EVAL", "for i = 1, 60 do local t = {} for j = 1, 40000 do t[j] = {j} end end", "0"))
                        .isEqualTo("(nil)");
            }
            node.leaveFree(96L << 20);
            assertThat(node.client().cli("EVAL", """
                    redis.call('SET', KEYS[1], 'written')
                    local kept = string.rep('x', 6e7)
                    for i = 1, 3 do assert(not pcall(string.rep, 'x', 6e7)) end
                    kept = nil
                    return #string.rep('x', 6e7)""", "1", "key"))
                    .as("after a write, with garbage that has survived collections").isEqualTo("(integer) 60000000");
            long before = node.info("everything", "jvm_gc_count");
            assertThat(node.client().cli("EVAL", """
                    redis.call('SET', KEYS[1], 'written')
                    local kept = string.rep('x', 6e7)
                    for i = 1, 200 do assert(not pcall(string.rep, 'x', 6e7)) end
                    return #kept""", "1", "key")).isEqualTo("(integer) 60000000");
            assertThat(node.info("everything", "jvm_gc_count") - before)
                    .as("collections for 200 errors that a script catches").isLessThan(100);
        }
    }

    @Test
    @Tag("system")
    void theReplicaAndTheAppendOnlyFileGetOneTransactionWithinTheirLimit(@TempDir Path directory) throws IOException {
        try (LimitedNode primary = new LimitedNode(directory); LimitedNode replica = new LimitedNode(directory, "io-threads=1")) {
            primary.start(false);
            replica.start(false);
            primary.takeAllSlots();
            replica.ask("CLUSTER MEET 127.0.0.1 " + primary.port());
            replica.awaitUntil(() -> !replica.ask("CLUSTER REPLICATE " + primary.ask("CLUSTER MYID").text()).isError());
            replica.awaitUntil(() -> replica.ask("INFO replication").text().contains("master_link_status:up"));
            for (int i = 0; i < 3000; i++) {
                primary.client().ask("RPUSH", "{jobs}delayed", i + "x".repeat(40_000));
            }
            assertThat(primary.ask("WAIT 1 60000").text()).isEqualTo("1");
            primary.leaveFree(FREE_BYTES);
            replica.leaveFree(FREE_BYTES);
            replica.ask("CONFIG RESETSTAT");

            assertThat(primary.client().cli("EVAL", "for i = 1, 3000 do redis.call('RPUSH', KEYS[2], redis.call('LPOP', KEYS[1])) end", "2",
                    "{jobs}delayed", "{jobs}ready")).isEqualTo("(nil)");

            assertThat(primary.ask("WAIT 1 60000").text()).isEqualTo("1");
            assertThat(primary.info("stats", "sync_full")).isEqualTo(1);
            assertThat(replica.ask("INFO commandstats").text()).contains("cmdstat_exec:calls=1,");
            assertThat(replica.ask("DEBUG DIGEST").text()).isEqualTo(primary.ask("DEBUG DIGEST").text());
            assertThat(primary.client().cli("EVAL", """
                    for i = 1, 100 do redis.call('LMOVE', KEYS[1], '{jobs}0', 'LEFT', 'LEFT') end
                    for i = 1, 50 do redis.call('COPY', '{jobs}' .. i - 1, '{jobs}' .. i) redis.call('UNLINK', '{jobs}' .. i - 1) end""",
                    "1", "{jobs}ready")).as("deleted keys make room").isEqualTo("(nil)");
            assertThat(primary.ask("WAIT 1 60000").text()).isEqualTo("1");
            String longReply = "redis.call('INCR', KEYS[1]) local t = {} for i = 1, 2000 do t[i] = ARGV[1] end return t";
            assertThat(primary.client().ask("EVAL", longReply, "1", "runs", "x".repeat(50_000)).items()).hasSize(2000);
            primary.awaitUntil(() -> !primary.hasSpills() && !replica.hasSpills());
            primary.restart();
        }
    }
}
