package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** With {@code cluster-promise} no acknowledged write is lost: docs/operating/setup.md. */
final class AcknowledgedWrites implements Feature {

    private static final int KEYS = 3;

    private final List<Progress> keys = IntStream.range(0, KEYS).mapToObj(i -> new Progress("key:" + i)).toList();

    @Override
    public List<Worker> workers() {
        return keys.stream().<Worker>map(key -> client -> write(client, key)).toList();
    }

    /** Checks the old value, because the new one would hide its loss. */
    private static void write(ClusterClient client, Progress key) throws IOException {
        long old = number(client.ask("SET", key.name(), Long.toString(key.next()), "GET"));
        assertThat(old).as("the old value of %s", key.name()).isBetween(key.confirmed(), key.sent() - 1);
        key.confirm();
    }

    private static long number(Frame reply) {
        return reply instanceof Frame.Null ? 0 : Long.parseLong(reply.text());
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        for (Progress key : keys) {
            key.check(number(client.ask("GET", key.name())));
        }
    }
}
