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
    private static final String SCRIPT = "for i = 2, " + WRITES + " do redis.call('INCR', KEYS[1]) end return redis.call('INCR', KEYS[1])";

    private final Map<String, Count> counts = new TreeMap<>();

    WholeScripts() {
        KEYS.forEach(key -> counts.put(key, new Count("the runs of a script with many writes to " + key)));
    }

    /** The last release may end a script between two writes. */
    @Override
    public boolean worksDuringUpgrades() {
        return false;
    }

    @Override
    public List<Worker> workers() {
        return KEYS.stream().<Worker>map(key -> client -> run(client, key, counts.get(key))).toList();
    }

    private static void run(ClusterClient client, String key, Count runs) throws IOException {
        runs.sending();
        Frame reply = client.askFor(key, "EVAL", SCRIPT, "1", key);
        if (reply.isError()) {
            runs.refused();
        } else {
            runs.confirm(wholeRuns(reply));
        }
    }

    private static long wholeRuns(Frame count) {
        long writes = count instanceof Frame.Null ? 0 : Long.parseLong(count.text());
        assertThat(writes % WRITES).as("the writes of a script that has not run to its end").isZero();
        return writes / WRITES;
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        for (String key : KEYS) {
            counts.get(key).check(wholeRuns(client.ask("GET", key)));
        }
    }
}
