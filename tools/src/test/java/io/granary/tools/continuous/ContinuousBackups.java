package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.ClusterClient;
import io.granary.node.endurance.feature.Feature;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;

/** Each second that a continuous backup has contains the confirmed writes of its time, from all shards: docs/reference/cli.md. */
final class ContinuousBackups implements Feature {

    private static final int WRITERS = 3;

    private final RandomGenerator.SplittableGenerator random;
    private final List<Transfers> writers = new ArrayList<>();
    private final Path folder;
    private RedisClusterClient client;
    private RunningBackup backup;
    private long first;

    ContinuousBackups(RandomGenerator seed) {
        random = (RandomGenerator.SplittableGenerator) seed;
        try {
            folder = Files.createTempDirectory("granary-backup");
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public void begin(ClusterClient operator) throws IOException {
        int port = operator.ports().getFirst();
        backup = RunningBackup.of(folder, Address.parse("127.0.0.1:" + port));
        first = backup.latest();
        client = RedisClusterClient.create(Set.of(new HostAndPort("127.0.0.1", port)));
        for (int i = 0; i < WRITERS; i++) {
            writers.add(new Transfers(Integer.toString(i), client, (RandomGenerator) random.split()));
            operator.useSlotOf("{" + i + "}");
        }
    }

    /** The writers have threads of their own. */
    @Override
    public List<Worker> workers() {
        return List.of();
    }

    @Override
    public void check(ClusterClient operator) throws IOException {
        backup.awaitSecond(Instant.now().getEpochSecond() + 1);
        long last = backup.latest();
        writers.forEach(Transfers::close);
        backup.close();
        for (long second = first; second <= last; second++) {
            if (!has(second)) {
                assertThat(backup.news()).as("each missing second is reported").anyMatch(missed(second));
            } else {
                try (PointInTime point = PointInTime.of(folder, Instant.ofEpochSecond(second))) {
                    Map<String, String> data = Transfers.read(point.parts());
                    for (Transfers writer : writers) {
                        writer.assertRight(second, point.lateMs(), data);
                    }
                }
            }
        }
    }

    private static Predicate<String> missed(long second) {
        return line -> line.startsWith("The second " + Instant.ofEpochSecond(second) + " cannot be restored");
    }

    private boolean has(long second) throws IOException {
        Moment moment = ContinuousBackup.journal(folder).around(Instant.ofEpochSecond(second)).before();
        return moment != null && moment.at() == second;
    }

    @Override
    public void close() {
        writers.forEach(Transfers::close);
        if (client != null) {
            client.close();
        }
        if (backup != null) {
            backup.close();
        }
        try {
            Recording.deleteAll(folder);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
