package io.granary.tools.dashboard;

import com.google.common.primitives.Doubles;
import com.google.common.primitives.Longs;
import io.granary.resp.Frame;
import io.granary.tools.client.Connection;
import io.granary.tools.client.Replies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads a range of a time series: its samples, a part at a time, and a chart of all of them. */
record SeriesReader(Connection connection, byte[] key) {

    private static final int POINTS_MAX = 500;

    /** A sample, or the extremes of a bucket, so that no spike is lost. Null stands for a value that is not finite. */
    record Point(long atMs, @Nullable Double min, @Nullable Double max) {}

    /**
     * @param bucketMs the time that a point stands for; 0 if each point is a sample
     * @param properties the names and values of TS.INFO
     */
    record Overview(long firstMs, long lastMs, long bucketMs, List<Point> points, List<List<String>> properties) {}

    /**
     * @param from the first timestamp of the range; empty for no limit, as {@code to}
     * @param after the first timestamp of this part; empty for the first part
     */
    Part read(String from, String to, String after, int count) throws IOException {
        Frame reply = connection.call("TS.INFO", key);
        Map<String, Frame> info = Replies.map(reply);
        long firstMs = ValueReader.number(info.get("firstTimestamp"));
        long lastMs = ValueReader.number(info.get("lastTimestamp"));
        long fromMs = Math.max(firstMs, timestamp(from, 0));
        long toMs = Math.min(lastMs, timestamp(to, Long.MAX_VALUE));
        List<Frame> samples = range(timestamp(after, fromMs), toMs, "COUNT", count + 1);
        Part part = Part.table(ValueReader.number(info.get("totalSamples")), List.of("Timestamp", "Value"),
                samples.stream().limit(count).map(sample -> sample.items().stream().map(Frame::text).toList()).toList(),
                samples.size() > count ? Long.toString(time(samples.getLast())) : "");
        if (!after.isEmpty()) {
            return part;
        }
        List<Frame> all = range(fromMs, toMs, "COUNT", POINTS_MAX + 1);
        long bucketMs = all.size() <= POINTS_MAX ? 0 : (toMs - fromMs) / POINTS_MAX + 1;
        List<Point> points = bucketMs == 0 ? points(all, all) : points(range(fromMs, toMs, "ALIGN", fromMs, "AGGREGATION", "min", bucketMs),
                range(fromMs, toMs, "ALIGN", fromMs, "AGGREGATION", "max", bucketMs));
        return part.withSeries(new Overview(firstMs, lastMs, bucketMs, points, ValueReader.properties(reply)));
    }

    private static long timestamp(String text, long otherwise) {
        Long ms = text.isEmpty() ? Long.valueOf(otherwise) : Longs.tryParse(text);
        if (ms == null || ms < 0) {
            throw new IllegalArgumentException("not a timestamp: " + text);
        }
        return ms;
    }

    private List<Frame> range(long fromMs, long toMs, Object... options) throws IOException {
        List<Object> command = new ArrayList<>(List.of("TS.RANGE", key, fromMs, toMs));
        command.addAll(List.of(options));
        return fromMs > toMs ? List.of() : connection.call(command.toArray()).items();
    }

    private static List<Point> points(List<Frame> minima, List<Frame> maxima) {
        Map<Long, Frame> byTime = new HashMap<>();
        maxima.forEach(max -> byTime.put(time(max), max));
        return minima.stream().map(min -> new Point(time(min), value(min), value(byTime.getOrDefault(time(min), min)))).toList();
    }

    private static long time(Frame sample) {
        return ValueReader.number(sample.items().getFirst());
    }

    private static @Nullable Double value(Frame sample) {
        Double value = Doubles.tryParse(sample.items().getLast().text());
        return value != null && Double.isFinite(value) ? value : null;
    }
}
