package io.granary.node.endurance;

import io.granary.node.endurance.feature.ClusterClient;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Simulation.Line;
import io.granary.node.trial.JvmCluster;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The moments of a simulated play in which something happens. A moment is a line in the log of a node, or what a client notes with
 * {@link ClusterClient#noteMoment}. Lines that differ only in numbers and IDs are of one kind.
 *
 * <p>A waiting step takes a moment with a chance that falls with each earlier moment of the same kind. So steps land in the middle of
 * elections, syncs and slot moves, and there in the phases that the play has seldom reached.
 */
final class Moments {

    private static final Pattern NUMBERS = Pattern.compile("^\\d+:. |\\p{XDigit}{40}|\\d+");
    private static final Pattern IN_FULL_SYNC =
            Pattern.compile("Starting BGSAVE for SYNC|Full resync from master|REPLICA sync: (receiving|Flushing|Loading)");
    private static final long POLL_MS = 200;
    private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);
    /** A step takes one of so many moments that are the first of their kind. */
    private static final int NEW_MOMENTS_PER_STEP = 12;
    /** One of so many steps hits the other party of a moment. */
    private static final int STEPS_PER_OTHER_PARTY = 3;
    private static final long DELAY_NANOS_MIN = 100_000;
    private static final int DOUBLINGS_OF_DELAY = 8;
    private static final long QUIET_REST_MS_MAX = 500;

    private final List<Line> lines = Simulation.lines();
    private final JvmCluster cluster;
    private final Map<String, Integer> kinds = new HashMap<>();
    /** For each line, how many lines up to it are of its kind. */
    private final List<Integer> occurrences = new ArrayList<>();

    /** Earlier lines do not count, so a full sync is still rare although each replica has begun with one. */
    Moments(JvmCluster cluster) {
        this.cluster = cluster;
        occurrences.addAll(Collections.nCopies(lines.size(), 0));
    }

    /** Lets a client rest while nothing happens: the longer that lasts, the longer is the rest. The next line of the log ends it. */
    static void restWhileQuiet() {
        List<Line> lines = Simulation.lines();
        long quietMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - lines.getLast().nanos());
        if (quietMs > 0) {
            Simulation.awaitLine(lines.size(), ThreadLocalRandom.current().nextLong(Math.min(quietMs, QUIET_REST_MS_MAX)));
        }
    }

    /** Waits for a rare moment, and sometimes a little longer. Returns the port of a node that takes part; nothing if no moment comes. */
    OptionalInt awaitRare() {
        RandomGenerator random = ThreadLocalRandom.current();
        long endNanos = System.nanoTime() + WAIT_NANOS_MAX;
        for (int i = lines.size(); Simulation.awaitLine(i, TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime())); i++) {
            List<Integer> parties = random.nextInt(NEW_MOMENTS_PER_STEP * occurrences(i)) == 0 ? parties(i) : List.of();
            if (!parties.isEmpty()) {
                if (random.nextBoolean()) {
                    LockSupport.parkNanos(random.nextLong(DELAY_NANOS_MIN << random.nextInt(DOUBLINGS_OF_DELAY)));
                }
                return OptionalInt.of(random.nextInt(STEPS_PER_OTHER_PARTY) == 0 ? parties.getLast() : parties.getFirst());
            }
        }
        return OptionalInt.empty();
    }

    /**
     * Waits for a full sync, for the rest of the play if necessary. A full sync of so few keys is too short for {@link #awaitRare}. Returns
     * the port of a node that is in the middle of it.
     */
    OptionalInt awaitFullSync(BooleanSupplier over) {
        int next = lines.size();
        while (!over.getAsBoolean()) {
            Line line = Simulation.awaitLine(next, POLL_MS) ? lines.get(next++) : null;
            if (line != null && isNode(line.host()) && IN_FULL_SYNC.matcher(line.text()).find()
                    && ThreadLocalRandom.current().nextBoolean()) {
                return OptionalInt.of(Integer.parseInt(line.host().name()));
            }
        }
        return OptionalInt.empty();
    }

    private int occurrences(int index) {
        while (occurrences.size() <= index) {
            occurrences.add(kinds.merge(NUMBERS.matcher(lines.get(occurrences.size()).text()).replaceAll(""), 1, Integer::sum));
        }
        return occurrences.get(index);
    }

    /** The node of a line, and the other node that has logged last. For the note of a client, the shard of its slot. */
    private List<Integer> parties(int index) {
        Line line = lines.get(index);
        if (!isNode(line.host())) {
            OptionalInt slot = ClusterClient.slotOfMoment(line.text());
            return slot.isPresent() ? cluster.shardOfSlot(slot.getAsInt()) : List.of();
        }
        return IntStream.rangeClosed(0, index).mapToObj(back -> lines.get(index - back).host()).filter(Moments::isNode)
                .distinct().limit(2).map(host -> Integer.valueOf(host.name())).toList();
    }

    /** The hosts of nodes are named by their ports. */
    static boolean isNode(Host host) {
        return Character.isDigit(host.name().charAt(0));
    }
}
