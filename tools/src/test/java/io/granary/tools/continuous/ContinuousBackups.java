package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.ClusterClient;
import io.granary.node.endurance.feature.Feature;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Simulation.Line;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbReader;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.backup.Backup;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Each second that a continuous backup has contains the confirmed writes of its time, from all shards. The backup names the seconds that
 * it lacks: docs/reference/cli.md. It runs on a simulated machine of its own.
 */
final class ContinuousBackups implements Feature {

    /** One for each of three shards. */
    private static final List<String> KEYS = List.of("a", "b", "c");
    private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);
    private static final int DELAY_MS_MAX = 300;
    private static final int LINES_PER_FAULT = 15;
    private static final Pattern NEW_OWNER = Pattern.compile("Failover election won|finished\\. State");

    /** What happens to the backup itself after a line in the log of the play, and for how long at most. */
    enum Fault {
        KILL(1500), PAUSE(3000), SLOW_LINK(1500),
        /** The connections with the node of the line end. */
        RESET(1),
        /** The backup hears nothing from the node of the line. */
        CUT(1500),
        /** The same when slots change their owner. They may do so again before the backup has seen the first change. */
        CUT_OF_NEW_OWNER(6000);

        private final int msMax;

        Fault(int msMax) {
            this.msMax = msMax;
        }

        /** Returns the host of the line; null if no such line comes. */
        Host awaitTrigger() {
            List<Line> lines = Simulation.lines();
            long endNanos = System.nanoTime() + WAIT_NANOS_MAX;
            for (int i = lines.size(); Simulation.awaitLine(i, TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime())); i++) {
                if (this == CUT_OF_NEW_OWNER ? NEW_OWNER.matcher(lines.get(i).text()).find()
                        : ThreadLocalRandom.current().nextInt(LINES_PER_FAULT) == 0) {
                    return lines.get(i).host();
                }
            }
            return null;
        }
    }

    private final Path folder;
    private final List<Fault> faults;
    private final Host host = Simulation.newHost("backup");
    private final InstantSource clock = clockOf(host);
    private final List<NumberedWrites> writers = KEYS.stream().map(key -> new NumberedWrites(key, clock)).toList();
    private final List<String> news = new ArrayList<>();
    /** The last second of each run that was killed. */
    private final Set<Long> interruptions = new HashSet<>();
    private RunningBackup backup;
    private long first;

    ContinuousBackups(Path folder, List<Fault> faults) {
        this.folder = folder;
        this.faults = faults;
    }

    /** The Unix time of another host. */
    private static InstantSource clockOf(Host host) {
        Instant[] there = new Instant[1];
        host.run(() -> there[0] = Instant.now());
        return InstantSource.offset(InstantSource.system(), Duration.between(Instant.now(), there[0]));
    }

    @Override
    public boolean needsReplicas() {
        return faults.contains(Fault.CUT_OF_NEW_OWNER);
    }

    @Override
    public void begin(ClusterClient client) {
        start(client);
        backup.awaitSecond(1);
        first = backup.latest();
    }

    private void start(ClusterClient client) {
        host.run(() -> backup = new RunningBackup(folder, client.ports().stream().map(Address::local).toList()));
    }

    @Override
    public List<Worker> workers() {
        return Stream.<Worker>concat(writers.stream(), faults.isEmpty() ? Stream.of() : Stream.of(this::disturb)).toList();
    }

    /** Waits until the cluster is in the middle of a change. Then the backup has a fault, or its way to the changing node has. */
    private void disturb(ClusterClient client) {
        RandomGenerator random = ThreadLocalRandom.current();
        Fault fault = faults.get(random.nextInt(faults.size()));
        Host node = fault.awaitTrigger();
        if (node == null) {
            return;
        }
        int ms = random.nextInt(fault.msMax);
        Simulation.note("the backup has the fault " + fault + " for " + ms + " ms, after a line of " + node.name());
        switch (fault) {
            case KILL -> {
                host.kill(false, backup::close);
                news.addAll(backup.news());
                interruptions.add(backup.latest());
                Pause.ms(ms);
                start(client);
            }
            case PAUSE -> during(ms, host::pause, host::resume);
            case SLOW_LINK -> during(ms, () -> host.delayMs(random.nextInt(DELAY_MS_MAX)), () -> host.delayMs(0));
            case CUT, CUT_OF_NEW_OWNER -> during(ms, () -> node.cutTowards(host), () -> node.healTowards(host));
            case RESET -> host.resetConnectionsWith(node);
        }
    }

    private static void during(int ms, Runnable begin, Runnable end) {
        begin.run();
        Pause.ms(ms);
        end.run();
    }

    /** Restores each second up to the one that has all confirmed writes. */
    @Override
    public void check(ClusterClient client) throws IOException {
        long all = writers.stream().mapToLong(NumberedWrites::lastConfirmedMs).max().orElseThrow() / 1000 + 1;
        backup.awaitSecond(all);
        backup.close();
        news.addAll(backup.news());
        // seconds without writes have the same shares
        Map<List<Moment.Share>, Map<String, String>> calculated = new HashMap<>();
        for (long second = first, restored = 0; restored < all; second++) {
            Instant time = Instant.ofEpochSecond(second);
            Moment nearest = ContinuousBackup.journal(folder).around(time).before();
            if (nearest.at() == second) {
                if (!calculated.containsKey(nearest.shares())) {
                    calculated.put(nearest.shares(), restore(time));
                }
                writers.forEach(writer -> writer.assertRight(nearest, calculated.get(nearest.shares())));
                restored = second;
            } else if (!interruptions.contains(nearest.at())) {
                assertThat(news).as("the backup names the missing second %s", time)
                        .anyMatch(line -> line.startsWith("The second " + time + " cannot be restored"));
            }
        }
    }

    private Map<String, String> restore(Instant time) throws IOException {
        try (PointInTime point = PointInTime.of(folder, time)) {
            Map<String, String> data = new HashMap<>();
            List<Backup.Part> parts = point.parts();
            assertThat(parts.stream().filter(part -> !part.arriving()).flatMapToInt(part -> IntStream.of(part.slots().toArray())).sorted()
                    .toArray()).as("the slots of %s", time).isEqualTo(SlotSet.ALL.toArray());
            for (Backup.Part part : parts) {
                read(part, data);
            }
            return data;
        }
    }

    /** As in a restoration, the value at the owner of a slot counts if a node that imports the slot has the same key. */
    private static void read(Backup.Part part, Map<String, String> into) throws IOException {
        try (FileChannel file = FileChannel.open(part.file());
                RdbReader reader = new RdbReader(file, file.size(), true, Integer.MAX_VALUE)) {
            reader.read(new RdbVisitor() {
                @Override
                public void value(RdbEntry entry) throws IOException {
                    byte[] key = entry.key().toArray();
                    String name = new String(key, StandardCharsets.US_ASCII);
                    String value = new String(entry.value().bytes().toArray(), StandardCharsets.US_ASCII);
                    if (part.slots().contains(Slot.of(key))) {
                        into.merge(name, value, (other, own) -> part.arriving() ? other : own);
                    }
                }
            });
        }
    }

    /** The lines for people, after {@link #check}. */
    List<String> news() {
        return news;
    }
}
