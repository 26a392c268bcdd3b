package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.Slot;
import io.granary.tools.client.Address;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/** Clients write in all shards during a continuous backup, while a primary fails and slots move. */
@Tag("system")
@Tag("seeded")
class EverySecondTest {

    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int WRITERS = 6;
    private static final int PRIMARIES = 3;
    private static final int SECONDS = 7;

    @TempDir
    private Path folder;

    @Test
    void addsUpAndHasTheLastConfirmedWrite() throws IOException {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        long first;
        long last;
        List<Transfers> writers = new ArrayList<>();
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(
                PRIMARIES, 1, "--cluster-write-quorum", "majority");
                RedisClusterClient client = RedisClusterClient.create(
                        Set.of(new HostAndPort("127.0.0.1", cluster.node(1).port())));
                RunningBackup backup = RunningBackup.of(folder, Address.parse(cluster.node(1).address()))) {
            SplittableRandom random = new SplittableRandom(seed);
            for (int i = 0; i < WRITERS; i++) {
                writers.add(new Transfers(tag(i), client, random.split()));
            }
            first = backup.latest();
            backup.awaitSecond(first + 2);

            Run.expecting(0, "reshard", cluster.node(1).address(), "--from", cluster.node(1).id().hex(), "--to",
                    cluster.node(2).id().hex(), "--slots", "3000", "--yes");
            backup.awaitSecond(now() + 1);

            cluster.node(0).stop();
            await().atMost(PATIENCE).until(() -> cluster.node(PRIMARIES).view().myself().isPrimary());
            int[] before = writers.stream().mapToInt(Transfers::count).toArray();
            for (int i = 0; i < WRITERS; i++) {
                int number = i;
                await().atMost(PATIENCE).until(() -> writers.get(number).count() > before[number] + 2);
            }
            last = now() + 1;
            backup.awaitSecond(last + 1);
            writers.forEach(Transfers::close);
        }
        for (long second : some(first, last, new SplittableRandom(seed))) {
            try (PointInTime point = PointInTime.of(folder, Instant.ofEpochSecond(second))) {
                var data = Transfers.read(point.parts());
                for (Transfers writer : writers) {
                    writer.assertRight(second, point.lateMs(), data);
                }
            }
        }
        assertThat(last - first).isGreaterThan(3);
    }

    /** The first and the last second, and some between them: on a slow machine, there are many. */
    private static Collection<Long> some(long first, long last, SplittableRandom random) {
        Set<Long> seconds = new TreeSet<>(Set.of(first, last));
        while (seconds.size() < Math.min(SECONDS, last - first + 1)) {
            seconds.add(random.nextLong(first, last + 1));
        }
        return seconds;
    }

    private static long now() {
        return Instant.now().getEpochSecond();
    }

    /** A tag whose slot belongs to one of the shares of all slots. */
    private static String tag(int share) {
        int candidate = 0;
        while (Slot.of(("{" + candidate + "}").getBytes(StandardCharsets.US_ASCII)) * WRITERS / Slot.COUNT != share) {
            candidate++;
        }
        return Integer.toString(candidate);
    }
}
