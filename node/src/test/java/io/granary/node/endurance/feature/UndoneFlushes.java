package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An operator flushes a primary, and undoes that. If the node reports that all keys are back, they stay as confirmed writes do:
 * docs/operating/administration.md. No other feature may use the cluster.
 */
final class UndoneFlushes implements Feature {

    private static final String TAG = "{undone}";
    /** More than an undo writes in one step. */
    private static final List<String> KEYS = IntStream.range(0, 60).mapToObj(i -> TAG + i).toList();
    private static final int REST_MS_MAX = 400;

    private boolean promised;

    @Override
    public List<Worker> workers() {
        return List.of(client -> {
            write(client);
            flushAndUndo(client);
            Pause.ms(ThreadLocalRandom.current().nextInt(REST_MS_MAX));
        });
    }

    /** Counts the keys in a transaction that also writes, because a primary that was replaced may still answer a read. */
    private void write(ClusterClient client) throws IOException {
        List<Frame> replies = client.transaction(0, TAG, Stream.concat(Stream.of("EXISTS"), KEYS.stream()).toArray(String[]::new),
                Stream.concat(Stream.of("MSET"), KEYS.stream().flatMap(key -> Stream.of(key, "value"))).toArray(String[]::new));
        if (promised) {
            assertThat(Integer.parseInt(replies.getFirst().text())).as("the keys that an undo has brought back").isEqualTo(KEYS.size());
        }
    }

    private void flushAndUndo(ClusterClient client) throws IOException {
        int port = client.lastOwnerOf(TAG);
        promised = false;
        if (client.askNode(port, "FLUSHALL").isError() || client.askNode(port, "UNDO", "FLUSHALL", "MOVED").isError()) {
            return;
        }
        Frame status = client.askNode(port, "UNDO", "STATUS");
        for (int attempt = 0; field(status, "running").equals("1"); attempt++) {
            Pause.afterAttempt(attempt);
            status = client.askNode(port, "UNDO", "STATUS");
        }
        promised = field(status, "problem").isEmpty() && field(status, "restored").equals(Integer.toString(KEYS.size()));
        ClusterClient.noteMoment(ClusterClient.slotOf(TAG), promised ? "all keys are back" : "an undo has not brought all keys back");
    }

    /** A node that loads data answers with an error. */
    private static String field(Frame status, String name) throws IOException {
        if (status.isError()) {
            throw new IOException(status.text());
        }
        List<String> words = status.items().stream().map(Frame::text).toList();
        return words.get(words.indexOf(name) + 1);
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        write(client);
        flushAndUndo(client);
        assertThat(promised).as("an undo without faults brings all keys back").isTrue();
        write(client);
    }
}
