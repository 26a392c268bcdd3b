package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.tools.client.Replies;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * How many commands took how long, from LATENCY HISTOGRAM. Class {@code n} has the commands that took up to 1.024 * 2^n
 * microseconds, and longer than those of the class before.
 */
final class Latencies {

    static final Latencies NONE = new Latencies(new long[0]);

    private static final int CLASSES = 40;
    private static final double USEC_OF_FIRST_CLASS = 1.024;
    /** The dashboard's own commands, which are nearly all commands of an idle node. */
    private static final Set<String> OWN = Set.of("info", "cluster|myid", "cluster|info", "cluster|nodes", "latency|histogram",
            "cluster|getslotmigrations", "cluster|slot-stats", "slowlog|get", "client|list", "config|get", "auth", "replconf");

    private final long[] counts;

    private Latencies(long[] counts) {
        this.counts = counts;
    }

    /** Adds up the commands. The node reports only classes with commands in them, each with the sum of all before it. */
    static Latencies of(Frame reply) {
        long[] counts = new long[CLASSES];
        for (Map.Entry<String, Frame> command : Replies.map(reply).entrySet()) {
            Frame classes = Replies.map(command.getValue()).get("histogram_usec");
            if (classes == null || OWN.contains(command.getKey())) {
                continue;
            }
            List<Frame> items = classes.items();
            long before = 0;
            for (int i = 0; i + 1 < items.size(); i += 2) {
                long usec = Math.max(1, Long.parseLong(items.get(i).text()));
                long sum = Long.parseLong(items.get(i + 1).text());
                counts[Math.min(CLASSES - 1, Long.SIZE - 1 - Long.numberOfLeadingZeros(usec))] += sum - before;
                before = sum;
            }
        }
        return new Latencies(counts);
    }

    /** The commands since an earlier time. There are none if the node has restarted or reset its statistics since. */
    Latencies since(Latencies earlier) {
        if (counts.length == 0 || earlier.counts.length == 0) {
            return NONE;
        }
        long[] difference = new long[CLASSES];
        for (int i = 0; i < CLASSES; i++) {
            difference[i] = counts[i] - earlier.counts[i];
            if (difference[i] < 0) {
                return NONE;
            }
        }
        return new Latencies(difference);
    }

    Latencies plus(Latencies other) {
        if (counts.length == 0 || other.counts.length == 0) {
            return counts.length == 0 ? other : this;
        }
        long[] sum = counts.clone();
        for (int i = 0; i < CLASSES; i++) {
            sum[i] += other.counts[i];
        }
        return new Latencies(sum);
    }

    /** The time in microseconds that this share of the commands did not exceed; NaN without commands. */
    double quantile(double share) {
        long all = Arrays.stream(counts).sum();
        if (all == 0) {
            return Double.NaN;
        }
        double wanted = share * all;
        double before = 0;
        for (int i = 0; i < CLASSES; i++) {
            if (counts[i] > 0 && before + counts[i] >= wanted) {
                double high = USEC_OF_FIRST_CLASS * (1L << i);
                double low = i == 0 ? 0 : high / 2;
                return low + (high - low) * Math.max(0, wanted - before) / counts[i];
            }
            before += counts[i];
        }
        return USEC_OF_FIRST_CLASS * (1L << (CLASSES - 1));
    }
}
