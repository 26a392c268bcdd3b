package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.process.MemoryLedger;
import io.granary.node.process.MemoryPart;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.TrialDisk;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Scripts, transactions and workers on a node whose {@code memory-limit} leaves little room. Each test ends with a restart. */
@Tag("system")
class AtomicUnitsTest {

    private static final long MB = 1 << 20;
    private static final int JOBS = 400;
    private static final String JOB = "x".repeat(16_000);
    private static final String ABORTED = "after its first write";
    private static final String SPLIT = "in several parts";

    private static void onNode(Path directory, Consumer<Connection> test) {
        List<String> directives = new ArrayList<>(List.of("--dir", directory.toString(), "--appendonly", "yes",
                "--enable-debug-command", "yes", "--memory-limit", "64mb", "--auto-aof-rewrite-percentage", "0"));
        String digest;
        try (TestNode node = start(directives.toArray(String[]::new)); Connection client = node.connect()) {
            test.accept(client);
            assertThat(info(client, "memory_limit_used")).isLessThan(info(client, "memory_limit"));
            directives.addAll(List.of("--memory-limit", Long.toString(info(client, "memory_limit"))));
            digest = client.cli("DEBUG", "DIGEST");
        }
        try (TestNode node = start(directives.toArray(String[]::new)); Connection client = node.connect()) {
            assertThat(client.cli("DEBUG", "DIGEST")).isEqualTo(digest);
        }
    }

    /** Its disk takes spills although the files of a simulation are on a tmpfs. */
    private static TestNode start(String... directives) {
        return TestNode.startWith(new TrialDisk(), directives);
    }

    private static void addJobs(Connection client, String request) {
        IntStream.range(0, JOBS).forEach(i -> ask(client, request + " " + i + JOB));
    }

    private static void leaveFree(Connection client, int mb) {
        client.configure("memory-limit", Long.toString(info(client, "memory_limit_used") + mb * MB));
    }

    private static Frame ask(Connection client, String request) {
        return client.ask(request.split(" ", -1));
    }

    private static Frame exec(Connection client, String requests) {
        Stream.of(("MULTI; " + requests).split("; ", -1)).forEach(request -> ask(client, request));
        return client.ask("EXEC");
    }

    private static long info(Connection client, String field) {
        return client.ask("INFO").text().lines().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(field.length() + 1))).findFirst().orElseThrow();
    }

    @Simulated
    void aScriptMovesAllDueJobsOrNoneWithAnyFreeMemory(@TempDir Path directory) {
        String move = "local due = redis.call('ZRANGE', 'delayed', 0, -1) redis.call('DEL', 'delayed') "
                + "for _, job in ipairs(due) do redis.call('RPUSH', 'ready', job) end";
        onNode(directory, client -> {
            addJobs(client, "ZADD delayed 1");
            int freeMb = 2;
            do {
                assertThat(client.ask("ZCARD", "delayed").text()).isEqualTo("" + JOBS);
                assertThat(freeMb).isLessThan(26);
                freeMb += 2;
                leaveFree(client, freeMb);
            } while (client.ask("EVAL", move, "0").isError());
            assertThat(client.ask("LLEN", "ready").text()).isEqualTo("" + JOBS);
            assertThat(client.cli("PROBLEMS")).doesNotContain(ABORTED);
        });
    }

    /** The changes of this script exceed the free memory. It switches databases, and publishes, which a file stores as comments. */
    private static void moveJobsBesideReplica(Connection client, Path directory) {
        client.configure("repl-diskless-sync-delay", "0");
        client.configure("repl-backlog-size", "1mb");
        try (TestNode replica = start("--enable-debug-command", "yes", "--dir", directory.toString(), "--dbfilename", "copy.rdb",
                        "--appendonly", "no");
                Connection ofReplica = replica.connect()) {
            ask(ofReplica, "REPLICAOF 127.0.0.1 " + info(client, "tcp_port"));
            await().until(() -> ofReplica.cli("INFO", "replication").contains("master_link_status:up"));
            IntStream.range(0, 5).forEach(_ -> addJobs(client, "RPUSH delayed"));
            assertThat(ask(client, "WAIT 1 60000").text()).isEqualTo("1");
            await().until(() -> info(client, "mem_budget_log") < 3 * MB);
            leaveFree(client, 12);
            leaveFree(ofReplica, 24);
            assertThat(client.cli("EVAL", """
                    for i = 1, 2000 do
                        if i % 500 == 1 then redis.call('PUBLISH', 'progress', i) end
                        local job = redis.call('LPOP', 'delayed')
                        redis.call('SELECT', 1) redis.call('RPUSH', 'ready', job) redis.call('SELECT', 0)
                    end""", "0")).isEqualTo("(nil)");
            ask(client, "SET done 1");
            assertThat(ask(client, "WAIT 1 60000").text()).isEqualTo("1");
            assertThat(ofReplica.cli("DEBUG", "DIGEST")).isEqualTo(client.cli("DEBUG", "DIGEST"));
            assertThat(ofReplica.cli("INFO", "commandstats").contains("cmdstat_exec:calls=1,")).as("one transaction, or a problem")
                    .isNotEqualTo(client.cli("PROBLEMS").contains(SPLIT));
        }
    }

    @Simulated
    void aScriptThatMovesMoreDataThanTheNodeHasFreeIsOneTransaction(@TempDir Path directory) throws IOException {
        onNode(directory, client -> {
            moveJobsBesideReplica(client, directory);
            assertThat(client.cli("PROBLEMS")).doesNotContain(SPLIT);
        });
        try (FileChannel file = FileChannel.open(directory.resolve("appendonlydir/appendonly.aof.1.incr.aof"), StandardOpenOption.WRITE)) {
            file.truncate(file.size() - MB);
        }
        onNode(directory, client -> assertThat(ask(client, "LLEN delayed").text()).as("after a crash").isEqualTo("2000"));
    }

    /** In real time, because the script is suspended while its event loop serves the replica. */
    @Test
    void withoutADiskItFinishesInSeveralTransactions(@TempDir Path directory) throws IOException {
        Path lost = Files.createDirectory(directory.resolve("lost"));
        try (TestNode node = TestNode.start("--dir", lost.toString(), "--enable-debug-command", "yes", "--memory-limit", "64mb");
                Connection client = node.connect()) {
            Files.move(lost, directory.resolve("moved"));
            moveJobsBesideReplica(client, directory);
            assertThat(client.cli("PROBLEMS")).contains(SPLIT);
        }
    }

    @Simulated
    void aScriptReusesTheMemoryOfTheLargeKeysThatItHasDeleted(@TempDir Path directory) {
        onNode(directory, client -> {
            addJobs(client, "SADD hop0");
            leaveFree(client, 12);
            assertThat(client.cli("EVAL", "for i = 1, 10 do redis.call('COPY', 'hop' .. i - 1, 'hop' .. i) "
                    + "redis.call('UNLINK', 'hop' .. i - 1) end", "0")).isEqualTo("(nil)");
        });
    }

    /** Every second value moves to a larger cell, so no slab becomes empty by itself. */
    @Simulated
    void theGapsThatAScriptLeavesAreNoGrowth(@TempDir Path directory) {
        onNode(directory, client -> {
            String set = "for i = ARGV[1], ARGV[2], ARGV[3] do redis.call('SET', i, ('x'):rep(ARGV[4])) end";
            IntStream.range(0, 30).forEach(i -> client.ask("EVAL", set, "0", i + "000", i + "999", "1", "990"));
            await().until(() -> info(client, "mem_budget_log") < 12 * MB);
            leaveFree(client, 8);

            assertThat(client.cli("EVAL", set, "0", "0", "29999", "2", "1030")).isEqualTo("(nil)");
        });
    }

    /** The snapshot needs the script's lock to free the old parts of the list. */
    @Simulated
    void aScriptMovesDataThatASnapshotStillNeeds(@TempDir Path directory) {
        onNode(directory, client -> {
            IntStream.range(0, 40).forEach(i -> ask(client, "SET " + i + " " + JOB));
            ask(client, "SELECT 1");
            IntStream.range(0, 5).forEach(_ -> addJobs(client, "RPUSH queue"));
            await().until(() -> info(client, "mem_budget_log") < 12 * MB);
            leaveFree(client, 12);
            client.configure("rdb-key-save-delay", "60000000");
            ask(client, "BGSAVE");
            await().until(() -> info(client, "current_save_keys_processed") > 0);

            Frame usedBytes = client.ask("EVAL", """
                    for i = 1, 2000 do redis.call('RPUSH', 'queue', redis.call('LPOP', 'queue')) end
                    return redis.call('INFO', 'memory'):match('memory_limit_used:(%d+)')""", "0");

            assertThat(Long.parseLong(usedBytes.text())).isLessThan(info(client, "memory_limit"));
            await().until(() -> client.cli("INFO", "persistence").contains("rdb_last_bgsave_status:err"));
            client.configure("rdb-key-save-delay", "0");
        });
    }

    /** A counter stands for the JIT compiler, which takes tens of megabytes for some seconds. In real time, as the script is suspended. */
    @Test
    void aScriptThatDoesNotGrowWaitsForTheEndOfAShortage(@TempDir Path directory) {
        try (TestNode node = TestNode.start("--dir", directory.toString(), "--memory-limit", "64mb");
                Connection client = node.connect(); Connection other = node.connect()) {
            AtomicLong takenBytes = new AtomicLong(70 * MB);
            MemoryLedger ledger = node.node().base().condition().budget().ledger();
            long emptyBytes = ledger.bytes(MemoryPart.DATA);
            ledger.count(MemoryPart.TABLES, () -> ledger.bytes(MemoryPart.DATA) > emptyBytes ? takenBytes.get() : 0);

            client.request("EVAL", "redis.call('INCR', 'n') for i = 1, 200 do redis.call('SET', 'a', ARGV[1]) redis.call('DEL', 'a') end",
                    "0", JOB);
            await().until(() -> other.cli("GET", "n").contains("BUSY"));
            takenBytes.set(0);

            assertThat(client.frame().isError()).isFalse();
        }
    }

    /** Each script holds most of the reserve for a while. In real time, because they have to overlap. */
    @Test
    void scriptsOfSeveralEventLoopsEachGetTheWholeReserve(@TempDir Path directory) {
        String hold = "redis.call('INCR', KEYS[1]) redis.call('SETRANGE', KEYS[1], 3000000, 1) for i = 1, 2000000 do end "
                + "return redis.call('DEL', KEYS[1])";
        try (TestNode node = TestNode.start("--dir", directory.toString(), "--cluster-enabled", "yes", "--io-threads", "4");
                Connection client = node.connect()) {
            ask(client, "CLUSTER ADDSLOTSRANGE 0 16383");
            await().until(() -> !ask(client, "SETRANGE filler " + (56 * MB) + " 1").isError());
            client.configure("maxmemory", "0");
            client.configure("memory-limit", "66mb");
            List<Connection> workers = Stream.generate(node::connect).limit(12).toList();
            try {
                IntStream.range(0, workers.size()).forEach(i -> workers.get(i).request("EVAL", hold, "1", "key" + i));

                assertThat(workers).extracting(worker -> worker.frame().text()).contains("1");
                assertThat(ask(client, "DBSIZE").text()).as("no script has ended halfway").isEqualTo("1");
            } finally {
                workers.forEach(Connection::close);
            }
        }
    }

    @Simulated
    void aReplyThatNoForecastCoversIsDeliveredFromDisk(@TempDir Path directory) {
        onNode(directory, client -> {
            leaveFree(client, 12);
            List<Frame> replies = exec(client, "SET job " + JOB + "; MGET" + " job".repeat(2000) + "; DEL job").items();
            assertThat(replies.get(1).items()).hasSize(2000).allMatch(job -> job.text().equals(JOB));
            assertThat(replies.getLast().text()).isEqualTo("1");
            try (Connection other = Connection.raw((int) info(client, "tcp_port"))) {
                client.request("EVAL", "redis.call('INCR', 'runs') local t = {} for i = 1, 2000 do t[i] = ARGV[1] end return t", "0", JOB);
                await().until(() -> other.cli("EXISTS", "runs").equals("(integer) 1"));
                assertThat(info(other, "memory_pressure")).isLessThan(2);
            }
            assertThat(client.frame().items()).hasSize(2000).allMatch(job -> job.text().equals(JOB));
        });
    }

    @Simulated
    void aTransactionIsRefusedBeforeItsFirstWriteIfALaterValueWouldNotFit(@TempDir Path directory) {
        onNode(directory, client -> {
            ask(client, "JSON.SET array $ [" + "1,".repeat(2000) + "1]");
            ask(client, "BF.ADD filter 1");
            ask(client, "FT.CREATE jobs SCHEMA n NUMERIC");
            IntStream.range(0, JOBS).forEach(i -> ask(client, "HSET job:" + i + " n 1 body " + JOB));
            leaveFree(client, 6);
            String digest = client.cli("DEBUG", "DIGEST");
            assertThat(List.of("BITFIELD bits SET u8 400000000 1", "BITFIELD bits GET u8 0 INCRBY i64 #5000000 1",
                    "JSON.SET array $[*] \"" + JOB + '"', "JSON.MSET array [*] \"" + JOB + '"',
                    "DEL filter; BF.RESERVE filter 0.01 30000000",
                    "BF.INSERT new CAPACITY 30000000 ITEMS 1", "CF.RESERVE new 30000000", "CMS.INITBYDIM new 9000000 1",
                    "TOPK.RESERVE new 10 6000000 1 0.9", "FT.SEARCH jobs * LIMIT 0 999", "FT.AGGREGATE jobs * LOAD *"))
                    .allSatisfy(requests -> assertThat(exec(client, "INCR runs; " + requests).text()).startsWith("EXECABORT"));
            assertThat(ask(client, "JSON.SET array $[*] \"" + JOB + '"').text()).startsWith("OOM");
            assertThat(client.cli("DEBUG", "DIGEST")).isEqualTo(digest);
            assertThat(exec(client, "BF.INSERT filter CAPACITY 30000000 ITEMS 2; BF.RESERVE a 0.1 9; CF.INSERT b ITEMS 1; "
                    + "TDIGEST.CREATE c; TOPK.RESERVE d 3; CMS.INITBYPROB e 0.1 0.1; JSON.SET array $[*] 2; FT.SEARCH jobs *").items())
                    .hasSize(8).noneMatch(Frame::isError);
            assertThat(client.ask("KEYS", "*").items()).hasSize(JOBS + 7);
        });
    }

    @Simulated
    void aScriptGetsTheWholeReserveAlthoughOtherConsumersHoldAPartOfIt(@TempDir Path directory) {
        onNode(directory, client -> {
            client.configure("repl-backlog-size", "32mb");
            IntStream.range(0, 5).forEach(_ -> addJobs(client, "SET job"));
            // a step is 1/32 of the limit, and the reserve two steps
            long stepBytes = info(client, "memory_limit_used") * 2 / 61;
            client.configure("memory-limit", Long.toString(32 * stepBytes));
            assertThat(info(client, "memory_pressure")).isEqualTo(2);
            String grow = "redis.call('INCR', 'a') redis.call('SETRANGE', 'a', ARGV[1], 1) redis.call('DEL', 'a')";
            assertThat(client.cli("EVAL", grow, "0", Long.toString(stepBytes * 19 / 10))).isEqualTo("(nil)");
            assertThat(client.cli("EVAL", grow, "0", Long.toString(stepBytes * 26 / 10))).contains("OOM");
            client.configure("memory-limit", "64mb");
        });
    }

    @Simulated
    void aTransactionDeletesNothingThatItCannotReturn(@TempDir Path directory) {
        onNode(directory, client -> {
            addJobs(client, "RPUSH log");
            leaveFree(client, 6);
            assertThat(List.of("LRANGE log 0 -1; DEL log", "INCR runs; LRANGE log 0 -1; DEL log", "INCR runs; LPOP log 400",
                    "RENAME log taken; LRANGE taken 0 -1; DEL taken", "SELECT 1; INCR runs; SELECT 0; LRANGE log 0 -1; DEL log",
                    "INCR runs; " + "LRANGE log 0 50; ".repeat(8) + "DEL log",
                    "PING; EVAL return(redis.call('LRANGE','log',0,-1)) 0; DEL log"))
                    .allSatisfy(requests -> {
                        assertThat(exec(client, requests).text()).startsWith("EXECABORT").contains("memory-limit");
                        assertThat(client.cli("KEYS", "*")).isEqualTo("1) \"log\"");
                        assertThat(client.ask("LLEN", "log").text()).isEqualTo("" + JOBS);
                    });
            long hits = info(client, "keyspace_hits");
            assertThat(exec(client, "LPOP log 10; LRANGE log 0 9").items()).allMatch(jobs -> jobs.items().size() == 10);
            assertThat(info(client, "keyspace_hits")).as("a dry run is no access").isEqualTo(hits + 1);
        });
    }

    @Simulated
    void aCommandMayUseWhatItsTransactionHasReserved(@TempDir Path directory) {
        onNode(directory, client -> {
            client.ask("XADD", "jobs", "1-1", "job", JOB.repeat(JOBS));
            ask(client, "XGROUP CREATE jobs workers 0");
            ask(client, "XREADGROUP GROUP workers first STREAMS jobs >");
            await().until(() -> info(client, "mem_budget_log") + info(client, "mem_budget_clients") < 3 * MB);
            leaveFree(client, 12);
            assertThat(exec(client, "INCR runs; XAUTOCLAIM jobs workers second 0 -").items()).hasSize(2).noneMatch(Frame::isError);
        });
    }

    /** JSON.MGET replies nil for each key that causes an error. */
    @Simulated
    void aRefusedReplyEndsACommandThatIgnoresErrors(@TempDir Path directory) {
        onNode(directory, client -> {
            client.ask("JSON.SET", "job", "$", '"' + JOB + '"');
            leaveFree(client, 6);
            assertThat(ask(client, "JSON.MGET " + "job ".repeat(JOBS) + "$").text()).startsWith("ERR the reply needs more memory");
        });
    }

    @Simulated
    void aUnitThatOutgrowsTheReserveStopsAndIsReported(@TempDir Path directory) {
        onNode(directory, client -> {
            addJobs(client, "RPUSH log");
            leaveFree(client, 4);
            assertThat(exec(client, "INCR runs; EVAL return(redis.call('LRANGE','log',0,-1)) 0; DEL log").items())
                    .extracting(Frame::isError).containsExactly(false, true, true);
            assertThat(client.ask("LLEN", "log").text()).isEqualTo("" + JOBS);
            assertThat(client.cli("PROBLEMS")).contains(ABORTED);
        });
    }

    @Simulated
    void aScriptThatHasWrittenUsesTheReserve(@TempDir Path directory) {
        onNode(directory, client -> {
            String offset = Long.toString(62 * MB - info(client, "memory_limit_used"));
            assertThat(client.ask("EVAL", "redis.call('SETRANGE', 'a', ARGV[1], 1)", "0", offset).text()).startsWith("OOM");
            assertThat(client.cli("EVAL", "redis.call('INCR', 'a') redis.call('SETRANGE', 'a', ARGV[1], 1) redis.call('DEL', 'a')", "0",
                    offset)).isEqualTo("(nil)");
        });
    }

    @Simulated
    void workersDrainAFullQueueButCannotGrowItWithoutBound(@TempDir Path directory) {
        String finish = "redis.call('RPOP', 'waiting') redis.call('RPUSH', 'results', ARGV[1])";
        onNode(directory, client -> {
            addJobs(client, "RPUSH waiting");
            String drain = "redis.call('RPOP', 'waiting', 10) return redis.call('INCR', 'drained')";
            client.ask("EVAL", drain, "0");
            client.configure("maxmemory", "1mb");
            leaveFree(client, 4);
            long done = IntStream.range(0, JOBS).takeWhile(_ -> !client.ask("EVAL", finish, "0", JOB.repeat(3)).isError()).count();
            assertThat(done).isBetween(20L, 200L);
            assertThat(client.ask("LLEN", "waiting").text()).isEqualTo("" + (JOBS - 10 - done));
            assertThat(info(client, "memory_pressure")).isLessThan(2);

            assertThat(client.ask("EVAL", drain, "0").text()).isEqualTo("2");
            assertThat(IntStream.range(0, JOBS).mapToObj(_ -> client.ask("EVAL", finish, "0", "ok"))).noneMatch(Frame::isError);
        });
    }

    /** These values have the greatest length that fits their cell, so an expiry enlarges them by an eighth. */
    @Simulated
    void expiriesCannotGrowAFullNodeWithoutBound(@TempDir Path directory) {
        onNode(directory, client -> {
            String set = "for key = ARGV[1], ARGV[2] do redis.call('SET', key, ('x'):rep(ARGV[3])) end";
            IntFunction<String> usage = length -> {
                ask(client, "SET 10000 " + "x".repeat(length));
                return ask(client, "MEMORY USAGE 10000").text();
            };
            String least = usage.apply(2000);
            int fitting = IntStream.range(2000, 2300).takeWhile(length -> usage.apply(length).equals(least)).max().orElseThrow();
            ask(client, "DEL 10000");
            IntStream.range(10, 30).forEach(i -> client.ask("EVAL", set, "0", i + "000", i + "999", Integer.toString(fitting)));
            await().until(() -> info(client, "mem_budget_log") < 12 * MB);
            client.configure("maxmemory", "1mb");
            leaveFree(client, 3);

            assertThat(IntStream.range(10_000, 29_000).mapToObj(key -> ask(client, "EXPIRE " + key + " 9000")).filter(Frame::isError)
                    .findFirst().orElseThrow().text()).startsWith("OOM");
            assertThat(ask(client, "EXPIRE 10000 9999").text()).as("a renewal").isEqualTo("1");
            assertThat(ask(client, "EXPIRE 29999 9999 XX").text()).isEqualTo("0");
            assertThat(ask(client, "EXPIRE 29999 0").text()).as("a deletion").isEqualTo("1");
        });
    }

    @Simulated
    void aWorkerGetsABacklogInParts(@TempDir Path directory) {
        onNode(directory, client -> {
            ask(client, "XGROUP CREATE events workers 0 MKSTREAM");
            addJobs(client, "XADD events * body");
            leaveFree(client, 5);
            int received = 0;
            while (received < JOBS) {
                Frame stream = ask(client, "XREADGROUP GROUP workers one STREAMS events >").items().getFirst();
                assertThat(stream.items().getLast().items()).hasSizeBetween(1, JOBS / 2);
                received += stream.items().getLast().items().size();
                assertThat(ask(client, "XPENDING events workers").items().getFirst().text()).isEqualTo("" + received);
            }
        });
    }

    @Simulated
    void aBlockedClientPopsNothingThatItCannotGet(@TempDir Path directory) {
        onNode(directory, client -> {
            addJobs(client, "RPUSH batch");
            leaveFree(client, 4);
            try (Connection worker = Connection.raw((int) info(client, "tcp_port"))) {
                worker.request("BLMPOP", "0", "1", "ready", "LEFT", "COUNT", "1000");
                await().until(() -> info(client, "blocked_clients") == 1);
                ask(client, "RENAME batch ready");
                assertThat(worker.frame().text()).startsWith("OOM");
            }
            assertThat(client.ask("LLEN", "ready").text()).isEqualTo("" + JOBS);
        });
    }

    @Simulated
    void aLongStringGrowsWithoutASecondCopy(@TempDir Path directory) {
        onNode(directory, client -> {
            String text = IntStream.range(0, JOBS).mapToObj(i -> i + JOB).collect(Collectors.joining());
            client.ask("SET", "text", text);
            leaveFree(client, 4);
            assertThat(client.ask("APPEND", "text", JOB.repeat(5)).isError()).isFalse();
            leaveFree(client, 32);
            assertThat(client.ask("GET", "text").text().equals(text + JOB.repeat(5))).isTrue();
        });
    }
}
