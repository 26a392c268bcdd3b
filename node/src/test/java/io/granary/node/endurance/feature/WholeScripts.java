package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;

/** A script that has begun to write runs to its end, whatever happens to the cluster meanwhile. */
final class WholeScripts implements Feature {

    private static final String KEY = "of-scripts";
    private static final int WRITES = 50;
    private static final String SCRIPT = "for i = 2, " + WRITES + " do redis.call('INCR', KEYS[1]) end return redis.call('INCR', KEYS[1])";

    private final Count runs = new Count("the runs of a script with many writes");

    /** The last release may end a script between two writes. */
    @Override
    public boolean worksDuringUpgrades() {
        return false;
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::run);
    }

    private void run(ClusterClient client) throws IOException {
        runs.sending();
        Frame reply = client.askFor(KEY, "EVAL", SCRIPT, "1", KEY);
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
        runs.check(wholeRuns(client.ask("GET", KEY)));
    }
}
