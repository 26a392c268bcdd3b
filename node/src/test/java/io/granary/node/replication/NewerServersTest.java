package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.granary.modules.DataCommands;
import io.granary.node.kit.EitherServer;
import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.CliText;
import io.granary.resp.Frame;
import io.granary.slots.command.ElementExpiry;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.transcript.SampleValues;
import io.granary.slots.transcript.SharedCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Granary exchanges data with Redis 8 and Valkey 9: by replication, by files, by payloads of DUMP, and in a shard of a cluster. */
@Tag("system")
class NewerServersTest {

    private static final int LARGE = 1000;
    private static final int SEEDS = Integer.getInteger("granary.seeds", 20);
    private static final long FIRST_SEED = Long.getLong("granary.seed", 1);
    private static final int REQUESTS = 40;

    /** What the older servers lack, and questions that show it. */
    private static final List<String> EXPIRING_FIELDS = List.of(
            "HSET hash:expiring a 1 b 2 c 3", "HPEXPIREAT hash:expiring 32503680000000 FIELDS 1 b",
            "HPEXPIREAT hash:expiring 32503680000001 FIELDS 1 a");
    private static final List<String> OF_REDIS = List.of(
            "XADD stream:idempotent IDMP producer one * a 1", "XADD stream:idempotent IDMP producer two * a 1",
            "XGROUP CREATE stream:released readers 0 MKSTREAM", "XADD stream:released 1-1 a 1", "XADD stream:released 2-1 a 1",
            "XREADGROUP GROUP readers alice STREAMS stream:released >", "XNACK stream:released readers FAIL IDS 1 1-1",
            "ARSET array 0 a 17 2.5", "ARSET array 400000000000 far", "ARINSERT array b",
            "VADD vectorset VALUES 3 1 0 0 a SETATTR {\"year\":1984}", "VADD vectorset VALUES 3 0.5 1 0 b",
            "VADD vectorset:exact VALUES 2 0.5 1 a NOQUANT");
    private static final List<String> QUESTIONS = List.of(
            "HPEXPIRETIME hash:expiring FIELDS 3 a b c", "HPEXPIRETIME hash:expiring:large FIELDS 2 field:0 field:999",
            "HLEN hash:expiring:large");
    private static final String RELEASED_ENTRIES = "XPENDING stream:released readers";
    private static final List<String> QUESTIONS_OF_REDIS = List.of(
            "XRANGE stream:idempotent - +", RELEASED_ENTRIES, "XLEN stream:released",
            "ARSCAN array 0 18446744073709551614", "ARLEN array", "ARNEXT array", "VCARD vectorset", "VGETATTR vectorset a",
            "VSIM vectorset VALUES 3 1 0 0 WITHSCORES", "VEMB vectorset:exact a");

    @TempDir
    private Path folder;

    private static void fill(NewerServer program, Connection connection, String prefix) {
        SampleValues.fill(connection, prefix);
        List<String> requests = new ArrayList<>(EXPIRING_FIELDS);
        IntStream.range(0, LARGE).forEach(i -> requests.addAll(List.of(
                "HSET hash:expiring:large field:%d %<d".formatted(i),
                "HPEXPIREAT hash:expiring:large %d FIELDS 1 field:%d".formatted(32503680000000L + i, i))));
        if (program == NewerServer.REDIS) {
            requests.addAll(OF_REDIS);
        }
        assertThat(connection.askAll(requests.stream().map(CommandLine::split).toList())).noneMatch(Frame::isError);
    }

    /** Everything that the server can tell about its values in the form in which Granary tells it. */
    private static List<String> content(NewerServer program, Connection connection) {
        List<String> content = new ArrayList<>();
        SampleValues.requests().stream().map(request -> new String(request.get(1))).distinct()
                .forEach(key -> content.add(key + " " + SampleValues.digest(connection, key)));
        List<String> questions = new ArrayList<>(QUESTIONS);
        if (program == NewerServer.REDIS) {
            questions.addAll(QUESTIONS_OF_REDIS);
        }
        questions.forEach(question -> content.add(question + ": " + CliText.of(connection.ask(CommandLine.split(question)))));
        return content;
    }

    /** Granary keeps released entries under a consumer without a name, which Redis would list. */
    @Test
    void aStreamWithoutReleasedEntriesReturnsToRedisWithItsOwnConsumers() {
        try (Peer redis = Peer.start(NewerServer.REDIS); Peer granary = Peer.start(Kind.GRANARY)) {
            for (String request : List.of("XADD jobs 1-1 a b", "XGROUP CREATE jobs g 0", "XREADGROUP GROUP g worker STREAMS jobs >")) {
                redis.connection().ask(CommandLine.split(request));
            }
            copyJobs(redis, granary);
            copyJobs(granary, redis);
            assertThat(redis.connection().ask("XINFO", "CONSUMERS", "jobs", "g").items()).hasSize(1);

            assertThat(granary.connection().ask(CommandLine.split("XNACK jobs g FAIL IDS 1 1-1")).text()).isEqualTo("1");
            assertThat(granary.connection().ask(CommandLine.split("XCLAIM jobs g worker 0 1-1")).items()).hasSize(1);
            copyJobs(granary, redis);
            assertThat(redis.connection().ask("XINFO", "CONSUMERS", "jobs", "g").items()).hasSize(1);
        }
    }

    private static void copyJobs(Peer from, Peer to) {
        List<byte[]> request = new ArrayList<>(CommandLine.split("RESTORE jobs 0 REPLACE"));
        request.add(3, ((Frame.Bulk) from.connection().ask("DUMP", "jobs")).bytes());
        assertThat(to.connection().ask(request).text()).isEqualTo("OK");
    }

    @ParameterizedTest
    @EnumSource
    void aReplicaGetsTheirData(NewerServer program) {
        try (Peer primary = Peer.start(program); Peer replica = Peer.start(Kind.GRANARY)) {
            fill(program, primary.connection(), "");
            replica.follow(primary.port());
            replica.awaitLink();
            replica.awaitSame(primary);
            assertThat(content(program, replica.connection())).isEqualTo(content(program, primary.connection()));

            primary.ask("FLUSHALL");
            fill(program, primary.connection(), "");
            replica.awaitSame(primary);
            assertThat(content(program, replica.connection())).isEqualTo(content(program, primary.connection()));
            assertThat(replica.count("sync_full")).isZero();
        }
    }

    /** Valkey accepts expiries of fields that Redis and Granary refuse from a client, such as milliseconds in place of seconds. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLateExpiryOfValkeyBecomesTheLatestOne(boolean inSnapshot) {
        try (Peer primary = Peer.start(NewerServer.VALKEY); Peer replica = Peer.start(Kind.GRANARY)) {
            fill(NewerServer.VALKEY, primary.connection(), "");
            if (!inSnapshot) {
                replica.follow(primary.port());
                replica.awaitLink();
            }
            primary.ask("HEXPIREAT", "hash:expiring:large", "1800000000000", "FIELDS", "1", "field:0");
            primary.ask("HSETEX", "hash:expiring:large", "PXAT", Long.toString(Long.MAX_VALUE), "FIELDS", "1", "field:1", "value");
            primary.ask("HPEXPIREAT", "hash:expiring:large", Long.toString((1L << 48) + 1), "FIELDS", "1", "field:2");
            replica.follow(primary.port());
            replica.awaitSame(primary);

            assertThat(replica.ask("HPEXPIRETIME", "hash:expiring:large", "FIELDS", "3", "field:0", "field:1", "field:2").items())
                    .extracting(Frame::text).containsOnly(Long.toString(ElementExpiry.MS_MAX));
            assertThat(primary.count("sync_full")).isOne();
        }
    }

    /** The replica has fewer types, but all that a primary sends. */
    @ParameterizedTest
    @EnumSource
    void theyFollowGranary(NewerServer program) {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer replica = Peer.start(program)) {
            fill(NewerServer.VALKEY, primary.connection(), "");
            replica.follow(primary.port());
            replica.awaitLink();
            replica.awaitSame(primary);
            assertThat(content(NewerServer.VALKEY, replica.connection())).isEqualTo(content(NewerServer.VALKEY, primary.connection()));
            fill(NewerServer.VALKEY, primary.connection(), "more:");
            replica.awaitSame(primary);
            assertThat(content(NewerServer.VALKEY, replica.connection())).isEqualTo(content(NewerServer.VALKEY, primary.connection()));
        }
    }

    /** Only the released entries look different: Redis shows them as those of a consumer without a name. */
    @Test
    void redisLoadsAFileOfGranary() throws IOException {
        List<String> expected;
        try (Peer writer = Peer.start(Kind.GRANARY)) {
            fill(NewerServer.REDIS, writer.connection(), "");
            writer.ask("SAVE");
            expected = content(NewerServer.REDIS, writer.connection());
            Files.copy(Path.of(writer.ask("CONFIG", "GET", "dir").items().getLast().text(), "dump.rdb"), folder.resolve("dump.rdb"));
        }
        try (Peer reader = Peer.start(NewerServer.REDIS, "--dir", folder.toString())) {
            assertThat(content(NewerServer.REDIS, reader.connection())).hasSameSizeAs(expected)
                    .filteredOn(line -> !line.startsWith(RELEASED_ENTRIES)).isSubsetOf(expected);
        }
    }

    private static List<String> answers(SharedCommands commands, Connection connection) {
        long latestMs = connection.isValkey() ? ElementExpiry.MS_MAX : Long.MAX_VALUE;
        List<String> questions = commands.questions();
        List<Frame> replies = connection.askAll(questions.stream().map(CommandLine::split).toList());
        return IntStream.range(0, replies.size()).mapToObj(i -> {
            String answer = questions.get(i).startsWith("HPEXPIRETIME") && !replies.get(i).isError()
                    ? replies.get(i).items().stream().map(ms -> Math.min(Long.parseLong(ms.text()), latestMs)).toList().toString()
                    : CliText.of(replies.get(i));
            // the elements of sets and hashes come in the order in which a server stores them
            return questions.get(i) + ": " + (questions.get(i).matches("(SMEMBERS|HGETALL) .*") ? answer.lines()
                    .map(line -> line.replaceAll("^ *\\d+\\) ", "")).sorted().toList() : answer);
        }).toList();
    }

    /** Also changes by chance or by the time are the same on a replica. */
    @ParameterizedTest
    @EitherServer({"REDIS, true", "VALKEY, true", "VALKEY, false"})
    @Tag("seeded")
    void randomChangesReachAReplica(NewerServer program, boolean granaryFollows) {
        try (Peer other = Peer.start(program); Peer granary = Peer.start(Kind.GRANARY)) {
            Peer primary = granaryFollows ? other : granary;
            Peer replica = granaryFollows ? granary : other;
            SharedCommands commands = SharedCommands.with(DataCommands.FAMILIES, other.connection(), Set.of());
            // Granary must send only what its replica can run. But Valkey shows the entries of XNACK as those of a consumer without a name.
            SharedCommands writes = SharedCommands.with(DataCommands.FAMILIES, primary.connection(), granaryFollows
                    ? Set.of() : Set.of("XNACK"));
            replica.follow(primary.port());
            replica.awaitLink();
            for (long seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
                List<String> requests = writes.requests(seed, REQUESTS).stream()
                        // Redis does not tell its replicas if this removes only the references of an entry
                        .filter(request -> !request.matches("xdelex .* DELREF .*")).toList();
                assertThatCode(() -> {
                    primary.ask("FLUSHALL");
                    primary.connection().askAll(requests.stream().map(CommandLine::split).toList());
                    List<String> expected = answers(commands, primary.connection());
                    replica.awaitSame(primary);
                    assertThat(answers(commands, replica.connection())).isEqualTo(expected);
                }).as("seed %d: %s", seed, requests).doesNotThrowAnyException();
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void payloadsHoldTheirValues(NewerServer program) {
        try (Peer source = Peer.start(program); Peer target = Peer.start(Kind.GRANARY)) {
            fill(program, source.connection(), "");
            for (Frame key : source.ask("KEYS", "*").items()) {
                String ttl = Long.toString(Math.max(0, Long.parseLong(source.text("PEXPIRETIME", key.text()))));
                assertThat(target.text("RESTORE", key.text(), ttl, source.text("DUMP", key.text()), "ABSTTL")).as(key.text())
                        .isEqualTo("OK");
            }
            assertThat(content(program, target.connection())).isEqualTo(content(program, source.connection()));
        }
    }

    /** The folder of the append-only file has a base, which is an RDB, and commands. */
    @ParameterizedTest
    @EnumSource
    void filesHoldTheirData(NewerServer program) throws IOException {
        List<String> expected;
        Path appendOnly = Files.createDirectory(folder.resolve("aof"));
        try (Peer writer = Peer.start(program, "--dir", appendOnly.toString(), "--appendonly", "yes")) {
            fill(program, writer.connection(), "");
            writer.ask("SAVE");
            writer.ask("BGREWRITEAOF");
            await().until(() -> writer.info("persistence").get("aof_rewrite_in_progress").equals("0")
                    && Files.exists(appendOnly.resolve("appendonlydir/appendonly.aof.2.base.rdb")));
            writer.ask("SET", "since", "the rewrite");
            expected = content(program, writer.connection());
        }
        try (Peer reader = Peer.start(Kind.GRANARY, "--dir", appendOnly.toString(), "--appendonly", "yes")) {
            assertThat(content(program, reader.connection())).isEqualTo(expected);
            assertThat(reader.text("GET", "since")).isEqualTo("the rewrite");
        }
        Path saved = Files.createDirectory(folder.resolve("rdb"));
        Files.copy(appendOnly.resolve("dump.rdb"), saved.resolve("dump.rdb"));
        try (Peer reader = Peer.start(Kind.GRANARY, "--dir", saved.toString())) {
            assertThat(content(program, reader.connection())).isEqualTo(expected);
        }
    }

    private static void awaitRole(Peer peer, String role) {
        await().until(() -> peer.info("replication").get("role").equals(role)
                && peer.text("CLUSTER", "INFO").contains("cluster_state:ok"));
    }

    @ParameterizedTest
    @EnumSource
    void aShardIsHandedOverToOursAndBack(NewerServer program) {
        String[] clustered = {"--cluster-enabled", "yes", "--cluster-node-timeout", "2000"};
        try (Peer other = Peer.start(program, clustered); Peer ours = Peer.start(Kind.GRANARY, clustered)) {
            other.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            other.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(ours.port()));
            awaitRole(other, "master");
            other.ask("SET", "key", "of the other");
            String id = other.text("CLUSTER", "MYID");
            await().until(() -> ours.text("CLUSTER", "REPLICATE", id).equals("OK"));
            ours.awaitLink();

            assertThat(ours.text("CLUSTER", "FAILOVER")).isEqualTo("OK");
            awaitRole(ours, "master");
            assertThat(ours.text("GET", "key")).isEqualTo("of the other");
            assertThat(ours.text("SET", "key", "of ours")).isEqualTo("OK");
            awaitRole(other, "slave");
            other.awaitLink();
            // a primary ignores the request of a node that the cluster bus has not yet shown to be its replica
            await().until(() -> ours.ask("CLUSTER", "REPLICAS", ours.text("CLUSTER", "MYID")).items().size() == 1);

            assertThat(other.text("CLUSTER", "FAILOVER")).isEqualTo("OK");
            await().untilAsserted(() -> assertThat(other.info("replication")).as(ours::log).containsEntry("role", "master"));
            awaitRole(other, "master");
            assertThat(other.text("GET", "key")).isEqualTo("of ours");
        }
    }
}
