package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.NodePorts;
import io.granary.node.kit.WriteHistory.Ack;
import io.granary.node.kit.Writer;
import io.granary.slots.tier.Programs;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code --cluster fix} repairs a half-migrated slot while clients increment its counters. No counter may restart or lose an increment. */
class RedisCliFixTest extends ClusterStories {

    private static final int NODES = 6;
    private static final int COUNTERS = 200;
    private static final int START = 100;
    private static final int CLIENTS = 4;
    private static final long PACE_NANOS = 500_000;
    private static final int SECONDS = 60;

    private int slot;

    @Override
    protected TrialCluster start(Program granary) throws IOException {
        return TrialCluster.start(Collections.nCopies(NODES, granary), NodePorts.next(NODES), folder, NODE_TIMEOUT_MS);
    }

    /** The tool gives the slot to the node with the most keys. If the target has none, it completes the migration. */
    @ParameterizedTest
    @CsvSource({
        "redis-server/bin/redis-cli, 0, off", "redis-server/bin/redis-cli, 60, off", "redis-server/bin/redis-cli, 140, off",
        "valkey-server/bin/valkey-cli, 60, off", "valkey-server/bin/valkey-cli, 140, off", "valkey-server/bin/valkey-cli, 200, off",
        "redis-server/bin/redis-cli, 60, on", "redis-server/bin/redis-cli, 140, on"})
    void eachIncrementCounts(String tool, int moved, String promise) throws IOException {
        cluster.awaitSettled();
        Run.expecting(0, "promise", cluster.nodes().getFirst().address().toString(), promise);
        slot++;
        SlotOwners owners = new SlotOwners(cluster);
        String tag = TrialCluster.tagOf(slot);
        List<String> keys = IntStream.range(0, COUNTERS).mapToObj(i -> tag + i).toList();
        interruptMigration(owners.of(slot), owners.anotherThan(slot), keys, moved);

        Writer load = new Writer(PACE_NANOS, number -> List.of("INCR", keys.get(number % COUNTERS)));
        try {
            IntStream.range(0, CLIENTS).forEach(_ -> load.start(TrialCluster.client(cluster.addresses(), Access.within(SECONDS * 1000))));
            awaitRound(load);
            Path cli = Programs.installed(tool);
            String address = cluster.primaries().getLast().address().toString();
            RedisTools.cliOf(cli, folder, "--cluster", "fix", address, "--cluster-pipeline", "5");
            assertThat(Deadline.inSeconds(SECONDS).await(() -> RedisTools.printed(folder, "--cluster", "check", address)
                    .matches("(?s)(?!.*(WARNING|ERR)).*All 16384 slots covered.*"))).isTrue();
            awaitRound(load);
        } finally {
            load.stop();
        }
        System.out.println(tool + ", " + moved + " keys moved, promise " + promise + ": " + load.count() + " increments, errors "
                + load.errors().collect(Collectors.groupingBy(error -> error.split(" ", 2)[0], Collectors.counting())));
        Map<String, List<Ack<Integer>>> acks = load.history().acks().stream().collect(Collectors.groupingBy(ack -> load.key(ack.write())));
        for (String key : keys) {
            List<Long> replies = acks.getOrDefault(key, List.of()).stream().map(Ack::reply).map(Long::valueOf).toList();
            assertThat(replies).as(key).doesNotHaveDuplicates().allMatch(reply -> reply > START);
            assertThat(RedisTools.get(cluster, key)).as(key).asLong().isGreaterThanOrEqualTo((long) START + replies.size());
        }
    }

    private void interruptMigration(TrialNode source, TrialNode target, List<String> keys, int moved) throws IOException {
        for (String key : keys) {
            source.ask("SET", key, START);
        }
        target.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", source.ask("CLUSTER", "MYID"));
        source.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", target.ask("CLUSTER", "MYID"));
        if (moved > 0) {
            Stream<Object> migrate = Stream.of("MIGRATE", target.address().host(), target.address().port(), "", 0, SECONDS * 1000, "KEYS");
            source.ask(Stream.concat(migrate, keys.stream().limit(moved)).toArray());
        }
    }

    private static void awaitRound(Writer load) throws IOException {
        int before = load.count();
        assertThat(Deadline.inSeconds(SECONDS).await(() -> load.count() > before + (2 * COUNTERS))).isTrue();
    }
}
