package io.granary.node.endurance.feature;

import java.io.IOException;
import java.util.List;

/**
 * An error that drivers answer with another attempt says that the request has not run, so each request runs once:
 * docs/operating/troubleshooting.md.
 */
final class RepeatedRequests implements Feature {

    private static final String KEY = "count";

    private final Progress count = new Progress("the requests");

    @Override
    public List<Worker> workers() {
        return List.of(this::push);
    }

    private void push(ClusterClient client) throws IOException {
        count.confirmAppended(client.ask("RPUSH", KEY, Long.toString(count.next())));
    }

    @Override
    public boolean needsMoreWork() {
        return count.hasNoConfirmation();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        count.check(client.ask("LRANGE", KEY, "0", "-1"));
    }
}
