package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A script that has begun to write runs to its end, whatever happens to the cluster meanwhile. */
final class WholeScripts implements Feature {

    /** Their slots belong to three different shards at first. */
    private static final List<String> KEYS = List.of("{b}of-scripts", "{c}of-scripts", "{a}of-scripts");
    private static final int WRITES = 50;
    private static final String SCRIPT =
            "for i = 1, " + WRITES + " do redis.call('INCR', KEYS[1]) end return redis.call('RPUSH', KEYS[2], ARGV[1])";
    private static final String RUNS = ":runs";

    private final Map<String, Progress> counts = new TreeMap<>();

    WholeScripts() {
        KEYS.forEach(key -> counts.put(key, new Progress("the runs of a script with many writes to " + key)));
    }

    @Override
    public List<Worker> workers() {
        return KEYS.stream().<Worker>map(key -> client -> run(client, key, counts.get(key))).toList();
    }

    private static void run(ClusterClient client, String key, Progress runs) throws IOException {
        Frame reply = client.askFor(key, "EVAL", SCRIPT, "2", key, key + RUNS, Long.toString(runs.next()));
        if (reply.isError()) {
            runs.refused();
        } else {
            runs.confirmAppended(reply);
        }
    }

    @Override
    public boolean needsMoreWork() {
        return counts.values().stream().anyMatch(Progress::hasNoConfirmation);
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        for (String key : KEYS) {
            Frame runs = client.ask("LRANGE", key + RUNS, "0", "-1");
            counts.get(key).check(runs);
            assertThat(client.ask("GET", key).text()).as("the writes of all runs")
                    .isEqualTo(Integer.toString(WRITES * runs.items().size()));
        }
    }
}
