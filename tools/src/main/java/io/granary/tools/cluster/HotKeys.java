package io.granary.tools.cluster;

import static io.granary.node.config.Latin1.bytes;

import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.client.Replies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The keys that take most of the time and of the network of their nodes, from HOTKEYS of all nodes of a cluster.
 *
 * @param keys the busiest first
 * @param problems why nodes could not tell theirs
 */
public record HotKeys(List<Key> keys, List<String> problems) {

    private static final int KEYS_OF_NODE = 10;

    /**
     * A key of one node.
     *
     * @param time how much of a processor core its commands take, from 0 to 1
     * @param bytesPerSecond of their requests and replies
     */
    public record Key(Address node, byte[] name, double time, double bytesPerSecond) {}

    /** Counts the commands of the nodes for some seconds. A session of HOTKEYS that a user has begun goes on, and is read. */
    public static HotKeys measure(Collection<Address> nodes, Access access, int seconds) throws IOException {
        List<String> problems = new ArrayList<>();
        Map<Address, Boolean> begun = new LinkedHashMap<>();
        for (Address node : nodes) {
            try (Connection connection = Connection.open(node, access)) {
                // the session ends by itself if this process does not come back
                connection.call("HOTKEYS", "START", "METRICS", 2, "CPU", "NET", "COUNT", KEYS_OF_NODE, "DURATION", seconds + 10);
                begun.put(node, true);
            } catch (ErrorReply refused) {
                if (refused.says(ErrorText.HOTKEYS_RUNNING)) {
                    begun.put(node, false);
                } else {
                    problems.add(node + ": " + Reason.of(refused));
                }
            } catch (IOException failure) {
                problems.add(node + ": " + Reason.of(failure));
            }
        }
        Deadline.pause(begun.isEmpty() ? 0 : TimeUnit.SECONDS.toMillis(seconds));
        List<Key> keys = new ArrayList<>();
        begun.forEach((node, own) -> {
            try (Connection connection = Connection.open(node, access)) {
                keys.addAll(keys(node, connection.call("HOTKEYS", "GET")));
                if (own) {
                    connection.call("HOTKEYS", "STOP");
                    connection.call("HOTKEYS", "RESET");
                }
            } catch (IOException failure) {
                problems.add(node + ": " + Reason.of(failure));
            }
        });
        double mostTime = keys.stream().mapToDouble(Key::time).max().orElse(0);
        double mostBytes = keys.stream().mapToDouble(Key::bytesPerSecond).max().orElse(0);
        // the sum, because the largest share alone would be the same for the key with most time and the one with most bytes
        keys.sort(Comparator.comparingDouble((Key key) ->
                key.time() / Math.max(mostTime, Double.MIN_NORMAL) + key.bytesPerSecond() / Math.max(mostBytes, 1)).reversed());
        return new HotKeys(List.copyOf(keys), List.copyOf(problems));
    }

    private static List<Key> keys(Address node, Frame reply) {
        if (reply instanceof Frame.Null || reply.items().isEmpty()) {
            return List.of();
        }
        Map<String, Frame> figures = Replies.map(reply.items().getFirst());
        // with SAMPLE, a session counts only one of so many commands
        double perSecond = Math.max(1, number(figures.get("sample-ratio"))) * 1000 / Math.max(1,
                number(figures.get("collection-duration-ms")));
        Map<String, Key> keys = new LinkedHashMap<>();
        sums(figures.get("by-cpu-time-us")).forEach((name, usec) ->
                keys.put(name, new Key(node, bytes(name), usec * perSecond / 1_000_000, 0)));
        sums(figures.get("by-net-bytes")).forEach((name, bytes) -> keys.merge(name, new Key(node, bytes(name), 0, bytes * perSecond),
                (timed, _) -> new Key(node, timed.name(), timed.time(), bytes * perSecond)));
        return List.copyOf(keys.values());
    }

    private static Map<String, Double> sums(@Nullable Frame keys) {
        Map<String, Double> sums = new LinkedHashMap<>();
        if (keys != null) {
            Replies.map(keys).forEach((name, sum) -> sums.put(name, number(sum)));
        }
        return sums;
    }

    private static double number(@Nullable Frame value) {
        return value instanceof Frame.IntegerFrame(long number) ? number : 0;
    }
}
