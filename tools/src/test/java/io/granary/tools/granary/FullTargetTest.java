package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.tools.backup.ClusterCopy;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each verb that puts keys into a cache asks first whether they fit. */
@Tag("system")
class FullTargetTest extends EmbeddedStories {

    private static final Access ACCESS = Access.within(60_000);

    /** So many keys take 6 MB. */
    private static final int KEYS = 600;

    private static final String VALUE = "v".repeat(10_000);
    private static final String SMALL_GROUP = "small pattern small:* limit 1mb";

    @TempDir
    private Path folder;

    private String startCache(int primaries, String maxmemory) {
        cluster = EmbeddedCluster.start(primaries, "--maxmemory", maxmemory, "--maxmemory-policy", "allkeys-lru",
                "--cluster-shared", "settings");
        return cluster.node(0).address();
    }

    private static EmbeddedCluster server(String prefix) throws IOException {
        EmbeddedCluster server = EmbeddedCluster.unformed(1, "--cluster-enabled", "no", "--repl-diskless-sync-delay", "0");
        fill(server.node(0), prefix);
        return server;
    }

    private static void fill(EmbeddedNode node, String prefix) throws IOException {
        try (Connection connection = Connection.open(Address.parse(node.address()), ACCESS)) {
            for (int i = 0; i < KEYS; i++) {
                connection.call("SET", prefix + i, VALUE);
            }
        }
    }

    private static int keys(EmbeddedNode node) throws IOException {
        try (Connection connection = Connection.open(Address.parse(node.address()), ACCESS)) {
            return Integer.parseInt(connection.text("DBSIZE"));
        }
    }

    @Test
    void anImportThatDoesNotFitMovesNothingUntilTheLimitIsRaised() throws IOException {
        String any = startCache(1, "4mb");
        try (EmbeddedCluster old = server("key:")) {
            String refusal = Run.expecting(1, "import", any, "--from", old.node(0).address()).err().strip();
            assertThat(refusal).contains("nothing was changed", "its maxmemory is 4.00M");
            assertThat(keys(old.node(0))).isEqualTo(KEYS);

            Run.following(refusal);
            Run.expecting(0, "import", any, "--from", old.node(0).address());
            assertThat(keys(cluster.node(0))).isEqualTo(KEYS);
        }
    }

    @Test
    void anImportThatExceedsTheMemoryLimitMovesNothingUntilItIsRaised() throws IOException {
        String any = startCache(1, "0");
        tell(0, "CONFIG", "SET", "memory-limit", "4mb");
        try (EmbeddedCluster old = server("key:")) {
            assertThat(Run.expecting(1, "import", any, "--from", old.node(0).address(), "--pipeline", "10").err())
                    .contains("nothing was changed", "memory-limit 4.00M", "mb of memory").doesNotContain("CONFIG SET maxmemory");
            assertThat(keys(old.node(0))).isEqualTo(KEYS);

            tell(0, "CONFIG", "SET", "memory-limit", "64mb");
            Run.expecting(0, "import", any, "--from", old.node(0).address());
            assertThat(keys(cluster.node(0))).isEqualTo(KEYS);
        }
    }

    /** The estimate gives each primary half of the keys. */
    @Test
    void anImportStopsBeforeTheOwnerOfAHashTagIsFull() throws IOException {
        String any = startCache(2, "5mb");
        try (EmbeddedCluster old = server("{b}")) {
            assertThat(Run.expecting(1, "import", any, "--from", old.node(0).address(), "--pipeline", "20").err())
                    .contains("the same command continues", any + " uses ");
            assertThat(keys(cluster.node(0))).isPositive().isEqualTo(KEYS - keys(old.node(0)));
        }
    }

    /** The target treats a user without the command as Redis, Valkey and Granary 0.7 treat all users. */
    @Test
    void anImportStopsBeforeATargetThatCannotRefuseKeysEvictsSome() throws IOException {
        String any = startCache(2, "5mb");
        for (int node = 0; node < 2; node++) {
            tell(node, "ACL", "SETUSER", "default", "-client|no-key-eviction");
        }
        try (EmbeddedCluster old = server("{b}")) {
            assertThat(Run.expecting(1, "import", any, "--from", old.node(0).address(), "--pipeline", "20").err())
                    .contains("the same command continues", "and would get");
            assertThat(keys(cluster.node(0))).isPositive().isEqualTo(KEYS - keys(old.node(0)));
        }
    }

    @Test
    void anImportStopsBeforeSuchATargetEvictsKeysOfAMemoryGroup() throws IOException {
        String any = startCache(1, "0");
        tell(0, "CONFIG", "SET", "memory-group", SMALL_GROUP);
        tell(0, "ACL", "SETUSER", "default", "-client|no-key-eviction");
        try (EmbeddedCluster old = server("small:")) {
            assertThat(Run.expecting(1, "import", any, "--from", old.node(0).address(), "--pipeline", "20").err())
                    .contains("the limit of its memory group small is 1.00M");
            assertThat(keys(cluster.node(0))).isPositive().isEqualTo(KEYS - keys(old.node(0)));
        }
    }

    @Test
    void statusShowsTheHeadroomAndAdvisesTheLimitThatBinds() throws IOException {
        String any = startCache(1, "0");
        fill(cluster.node(0), "key:");
        tell(0, "CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory", "100mb", "memory-limit", "6mb");
        await().untilAsserted(() -> assertThat(Run.of("status", any).out())
                .contains("headroom", "Give " + any + " 9mb of memory").doesNotContain("CONFIG SET maxmemory"));
    }

    @Test
    void anImportFillsNoMemoryGroupButIgnoresTheFullOnesOfOtherKeys() throws IOException {
        String any = startCache(1, "0");
        tell(0, "CONFIG", "SET", "memory-group", SMALL_GROUP);
        try (EmbeddedCluster old = server("small:")) {
            assertThat(Run.expecting(1, "import", any, "--from", old.node(0).address(), "--pipeline", "20").err())
                    .contains("the limit of its memory group small is 1.00M");
            assertThat(keys(cluster.node(0)) + keys(old.node(0))).isEqualTo(KEYS);
        }
        fill(cluster.node(0), "small:");
        try (EmbeddedCluster old = server("other:")) {
            Run.expecting(0, "import", any, "--from", old.node(0).address());
        }
    }

    @Test
    void aRestorationCountsTheChosenKeysAndThoseThatAreThere() throws IOException {
        String any = startCache(1, "10mb");
        fill(cluster.node(0), "key:");
        Run.expecting(0, "backup", any, folder.toString());

        assertThat(Run.expecting(1, "restore", any, folder.toString(), "--prefix", "old:").err())
                .contains("nothing was changed", "maxmemory");
        assertThat(keys(cluster.node(0))).isEqualTo(KEYS);
        Run.expecting(0, "restore", any, folder.toString(), "--replace");
        Run.expecting(0, "restore", any, folder.toString(), "--prefix", "some:", "--match", "key:1?");
        assertThat(Run.expecting(0, "restore", any, folder.toString(), "--prefix", "old:", "--ignore-maxmemory").err())
                .contains(any + " has evicted ");
    }

    /** The cluster gets the groups after the keys. */
    @Test
    void aCopyIntoFewerShardsCountsTheMemoryGroupsOfItsSource() throws IOException {
        ClusterCopy copy = new ClusterCopy(folder.resolve("copy"));
        String any = startCache(2, "0");
        tell(0, "CONFIG", "SET", "memory-group", "tagged pattern {* limit 10mb policy allkeys-lru");
        fill(cluster.node(0), "{b}");
        fill(cluster.node(1), "{a}");
        copy.take(Address.parse(any), ACCESS);
        cluster.close();

        Survey target = Survey.of(List.of(Address.parse(startCache(1, "0"))), ACCESS);
        assertThatThrownBy(() -> copy.write(target, ACCESS, () -> Deadline.inMs(0), _ -> { })).hasMessageContaining("memory group tagged");
        assertThat(copy.isUnfinished()).isTrue();
    }

    @Test
    void anUndoEvictsNoKeyThatWasWrittenSince() throws IOException {
        String any = startCache(1, "10mb");
        fill(cluster.node(0), "old:");
        tell(0, "FLUSHALL");
        fill(cluster.node(0), "new:");

        assertThat(Run.expecting(1, "undo", any).err()).contains("other keys would be evicted", "Repeat the command");
        tell(0, "CONFIG", "SET", "maxmemory", "20mb", "memory-group", "old pattern old:* limit 5mb");
        assertThat(Run.expecting(1, "undo", any).err()).contains("other keys would be evicted");
        tell(0, "CONFIG", "SET", "memory-group", "");
        Run.expecting(0, "undo", any);
        assertThat(keys(cluster.node(0))).isEqualTo(2 * KEYS);
    }

    @Test
    void anUndoNeedsNoRoomForKeysThatWereWrittenAgain() throws IOException {
        String any = startCache(1, "0");
        fill(cluster.node(0), "key:");
        limitToTheKeys();
        tell(0, "FLUSHALL");
        fill(cluster.node(0), "key:");

        assertThat(Run.expecting(0, "undo", any).out()).contains(KEYS + " other keys were written since");
    }

    /** Makes the first node 97 % full. */
    private String limitToTheKeys() throws IOException {
        String limit = Long.toString(report().limitedBytes() * 100 / 97);
        tell(0, "CONFIG", "SET", "maxmemory", limit);
        return limit;
    }

    private NodeReport report() throws IOException {
        return Survey.of(List.of(Address.parse(cluster.node(0).address())), ACCESS).primaries().getFirst();
    }

    @Test
    void theKeysOfAFullCacheFitIntoACacheOfTheSameSize() throws IOException {
        String any = startCache(1, "0");
        fill(cluster.node(0), "key:");
        String limit = limitToTheKeys();
        Run.expecting(0, "backup", any, folder.toString());

        Run.expecting(0, "restore", any, folder.toString(), "--replace");
        assertThat(keys(cluster.node(0))).isEqualTo(KEYS);

        cluster.close();
        Run.expecting(0, "restore", startCache(1, limit), folder.toString());
        assertThat(keys(cluster.node(0))).isEqualTo(KEYS);

        cluster.close();
        try (EmbeddedCluster old = server("key:")) {
            Run.expecting(0, "import", startCache(1, limit), "--from", old.node(0).address());
        }
        assertThat(keys(cluster.node(0))).isEqualTo(KEYS);
    }

    /** With small keys, the first estimate cannot decide so close to the limit. */
    @Test
    void aRestorationThatNearlyFitsEvictsNoOtherKeyAndNeverLosesKeysSilently() throws IOException {
        String any = startCache(1, "0");
        long empty = report().limitedBytes();
        try (Connection connection = Connection.open(Address.parse(any), ACCESS)) {
            connection.callAll(IntStream.range(0, 10_000).mapToObj(i -> new Object[] {"SET", "{a}" + i, "v".repeat(40)}).toList());
        }
        long data = report().limitedBytes() - empty;
        long tooLittle = data * 9 / 10;
        Run.expecting(0, "backup", any, folder.toString());

        tell(0, "CONFIG", "SET", "maxmemory", Long.toString(empty + data + tooLittle));
        assertThat(Run.expecting(1, "restore", any, folder.toString(), "--prefix", "old:").err()).contains("the same command continues");
        assertThat(report().info().number("evicted_keys")).isZero();

        cluster.close();
        String small = startCache(1, Long.toString(empty + tooLittle));
        assertThat(Run.expecting(1, "restore", small, folder.toString()).err()).contains("keys are lost");
    }

    @Test
    void aClusterFollowsOnlyAServerThatFitsBesideItsKeys() throws IOException {
        String any = startCache(1, "4mb");
        try (EmbeddedCluster old = server("old:")) {
            assertThat(Run.expecting(1, "follow", old.node(0).address(), any).err()).contains("nothing was changed");

            tell(0, "CONFIG", "SET", "maxmemory", "10mb");
            fill(cluster.node(0), "key:");
            String refusal = Run.expecting(1, "follow", old.node(0).address(), any, "--standalone-server", "1").err().strip();
            assertThat(refusal).contains("nothing was changed");
            assertThat(Run.expecting(0, "follow", old.node(0).address(), any, "--standalone-server", "1", "--ignore-maxmemory").err())
                    .contains(any + " has evicted ");
        }
    }

    @Test
    void aTakeOverWaitsUntilTheKeysFitIntoTheirMemoryGroup() throws IOException {
        String any = startCache(1, "0");
        tell(0, "CONFIG", "SET", "memory-group", SMALL_GROUP);
        try (EmbeddedCluster old = server("small:")) {
            Run.expecting(0, "follow", old.node(0).address(), any);
            assertThat(Run.expecting(1, "take-over", any).err()).contains("the limit of its memory group small is 1.00M");
            tell(0, "CONFIG", "SET", "memory-group", SMALL_GROUP.replace("1mb", "7mb"));
            Run.expecting(0, "take-over", any);
        }
        // the node deletes its own keys of the following a moment later
        await().until(() -> keys(cluster.node(0)) == KEYS);
    }

    @Test
    void slotsDoNotMoveIntoAFullMemoryGroup() throws IOException {
        String any = startCache(2, "0");
        for (int node = 0; node < 2; node++) {
            tell(node, "CONFIG", "SET", "memory-group", "tagged pattern {* limit 10mb policy noeviction");
        }
        fill(cluster.node(0), "{06S}");   // slot 0
        fill(cluster.node(1), "{a}");

        assertThat(Run.expecting(1, "reshard", any, "--to", id(1), "--ranges", "0", "--yes").err()).contains("memory group tagged");
    }

    @Test
    void aSmallReplicaTakesOverOnlyAfterItsLimitIsRaised() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(1, 1, "--maxmemory", "10mb", "--maxmemory-policy", "allkeys-lru");
        fill(cluster.node(0), "key:");
        await().until(() -> keys(cluster.node(1)) == KEYS);
        tell(1, "CONFIG", "SET", "maxmemory", "3mb");
        String replica = cluster.node(1).address();

        assertThat(Run.expecting(1, "failover", replica, "--force").err()).contains("it would evict keys");
        Run.following(Run.expecting(1, "failover", replica).err().strip());
        Run.expecting(0, "failover", replica);
        tell(1, "SET", "order", "paid");
        assertThat(keys(cluster.node(1))).isEqualTo(KEYS + 1);
    }

    /** The replica is done, and has come back with a lower limit. */
    @Test
    void anUpgradeDoesNotHandOverToASmallReplica() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(1, 1, "--maxmemory", "10mb", "--maxmemory-policy", "allkeys-lru");
        Instant begun = Instant.now().truncatedTo(ChronoUnit.SECONDS).plusSeconds(3);
        fill(cluster.node(0), "key:");
        await().until(() -> Instant.now().isAfter(begun));
        cluster.node(1).stop();
        cluster.node(1).start();
        await().until(cluster.node(1)::isInSync);
        tell(1, "CONFIG", "SET", "maxmemory", "3mb");

        Run upgrade = Run.of("upgrade", cluster.node(0).address(), "--run", ": {node}", "--since", begun.toString(), "--same-version",
                "--ignore-unsaved", "--timeout", "2");
        assertThat(upgrade.code()).isNotZero();
        assertThat(upgrade.err()).contains("would evict keys");
        assertThat(cluster.node(0).view().myself().isPrimary()).isTrue();
    }

    @Test
    void aFullCacheHandsOverToAReplicaOfItsOwnSize() throws IOException {
        cluster = EmbeddedCluster.startWithReplicas(1, 1, "--maxmemory", "3mb", "--maxmemory-policy", "allkeys-lru");
        fill(cluster.node(0), "key:");
        Run.expecting(0, "failover", cluster.node(1).address());
    }

    @Test
    void evictionsThatClientsCauseMeanwhileAreAFailure() throws IOException {
        Survey survey = Survey.of(List.of(Address.parse(startCache(1, "3mb"))), ACCESS);
        MemoryCheck check = MemoryCheck.of(survey, survey.primaries(), ACCESS, "");
        check.requireNoEvictions();
        fill(cluster.node(0), "key:");
        assertThatThrownBy(check::requireNoEvictions).hasMessageContaining(cluster.node(0).address() + " has evicted ");
    }
}
