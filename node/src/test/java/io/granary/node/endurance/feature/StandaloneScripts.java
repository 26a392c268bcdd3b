package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/** A connection to the standalone port knows each script that it has loaded, as ioredis expects, also at the next owner. */
final class StandaloneScripts extends StandaloneFeature {

    private static final String KEY = "runs";
    /** A client loads a further script behind so many calls, on average. */
    private static final int CALLS = 20;

    private final Progress runs = new Progress("the runs of scripts");
    private final List<String> loaded = new ArrayList<>();
    private ClusterClient connected;

    StandaloneScripts(int port) {
        super(port);
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::call);
    }

    private void call(ClusterClient client) throws IOException {
        if (client != connected) {
            loaded.clear();
            connected = client;
        }
        if (loaded.isEmpty() || ThreadLocalRandom.current().nextInt(CALLS) == 0) {
            load(client);
            return;
        }
        String script = loaded.get(ThreadLocalRandom.current().nextInt(loaded.size()));
        Frame reply = ask(client, 0, "EVALSHA", script, "1", KEY, Long.toString(runs.next()));
        if (reply.isError()) {
            assertThat(reply.text()).doesNotStartWith("NOSCRIPT");
            runs.refused();
        } else {
            runs.confirmAppended(reply);
        }
    }

    private void load(ClusterClient client) throws IOException {
        Frame reply = ask(client, 0, "SCRIPT", "LOAD", "return redis.call('RPUSH', KEYS[1], ARGV[1]) -- " + loaded.size());
        if (!reply.isError()) {
            loaded.add(reply.text());
        }
    }

    @Override
    public boolean needsMoreWork() {
        return runs.hasNoConfirmation();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        runs.check(ask(client, 0, "LRANGE", KEY, "0", "-1"));
    }
}
