package io.granary.tools.dashboard;

import com.google.common.collect.EvictingQueue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The activity of one node, or of the cluster, for up to an hour: each second of the last five minutes, and before that the
 * mean of every ten seconds.
 */
final class History {

    private static final int SECONDS = 300;
    private static final int TENS = 330;
    private static final int SAMPLES_PER_MEAN = 10;

    private record Point(long atMs, float[] values) {}

    private final Queue<Point> recent = new ArrayDeque<>();
    private final Queue<Point> older = EvictingQueue.create(TENS);

    synchronized void add(long atMs, Activity activity) {
        double[] values = activity.values();
        float[] rounded = new float[values.length];
        for (int i = 0; i < values.length; i++) {
            rounded[i] = (float) values[i];
        }
        recent.add(new Point(atMs, rounded));
        if (recent.size() >= SECONDS + SAMPLES_PER_MEAN) {
            List<Point> oldest = new ArrayList<>();
            for (int i = 0; i < SAMPLES_PER_MEAN; i++) {
                oldest.add(recent.remove());
            }
            older.add(mean(oldest));
        }
    }

    /** The mean of the known values. */
    private static Point mean(List<Point> points) {
        float[] means = new float[points.getFirst().values().length];
        for (int i = 0; i < means.length; i++) {
            int index = i;
            means[i] = (float) points.stream().mapToDouble(point -> point.values()[index]).filter(value -> !Double.isNaN(value))
                    .average().orElse(Double.NaN);
        }
        return new Point(points.getLast().atMs(), means);
    }

    /** One row for the times in ms, and one for each of {@link Activity#NAMES}; null stands for an unknown value. */
    synchronized List<List<@Nullable Number>> rows() {
        List<List<@Nullable Number>> rows = new ArrayList<>();
        for (int i = 0; i <= Activity.NAMES.size(); i++) {
            rows.add(new ArrayList<>());
        }
        for (Queue<Point> part : Arrays.asList(older, recent)) {
            for (Point point : part) {
                rows.getFirst().add(point.atMs());
                for (int i = 0; i < point.values().length; i++) {
                    rows.get(i + 1).add(Float.isNaN(point.values()[i]) ? null : point.values()[i]);
                }
            }
        }
        return rows;
    }
}
