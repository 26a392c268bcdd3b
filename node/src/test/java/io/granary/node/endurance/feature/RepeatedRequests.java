package io.granary.node.endurance.feature;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;

/** An error that drivers answer with another attempt says that the request has not run, so each request runs once: docs/operating/troubleshooting.md. */
final class RepeatedRequests implements Feature {

    private static final String KEY = "count";

    private final Count count = new Count("the requests");

    @Override
    public List<Worker> workers() {
        return List.of(this::increment);
    }

    private void increment(ClusterClient client) throws IOException {
        count.sending();
        count.confirm(Long.parseLong(client.ask("INCR", KEY).text()));
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        Frame value = client.ask("GET", KEY);
        count.check(value instanceof Frame.Null ? 0 : Long.parseLong(value.text()));
    }
}
