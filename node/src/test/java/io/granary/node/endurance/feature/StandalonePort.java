package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;

/** Behind one address is a server without cluster mode, which runs each request and each transaction once. */
final class StandalonePort extends StandaloneFeature {

    private static final int DATABASE = 3;

    private final Progress pairs = new Progress("the transactions on two keys");
    private final Progress pushes = new Progress("the requests without a transaction");

    StandalonePort(int port) {
        super(port);
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::add, this::push);
    }

    private void push(ClusterClient client) throws IOException {
        Frame reply = ask(client, 0, "RPUSH", "pushes", Long.toString(pushes.next()));
        if (reply.isError()) {
            pushes.refused();
        } else {
            pushes.confirmAppended(reply);
        }
    }

    /** Sends the requests of a transaction one by one, so that a change can come between them. */
    private void add(ClusterClient client) throws IOException {
        assertThat(ask(client, DATABASE, "MULTI").text()).isEqualTo("OK");
        String element = Long.toString(pairs.next());
        String one = ask(client, DATABASE, "RPUSH", "one", element).text();
        String other = ask(client, DATABASE, "RPUSH", "other", element).text();
        Frame result = ask(client, DATABASE, "EXEC");
        if (result instanceof Frame.Array array) {
            assertThat(List.of(one, other)).containsOnly("QUEUED");
            assertThat(array.items().getFirst()).isEqualTo(array.items().getLast());
            pairs.confirmAppended(array.items().getFirst());
        } else {
            assertThat(result.isError()).as("%s", result).isTrue();
            pairs.refused();
        }
    }

    @Override
    public boolean needsMoreWork() {
        return pairs.hasNoConfirmation() || pushes.hasNoConfirmation();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        pushes.check(ask(client, 0, "LRANGE", "pushes", "0", "-1"));
        pairs.check(ask(client, DATABASE, "LRANGE", "one", "0", "-1"));
        pairs.check(ask(client, DATABASE, "LRANGE", "other", "0", "-1"));
    }
}
