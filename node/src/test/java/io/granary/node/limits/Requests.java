package io.granary.node.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Makes requests of a given size, and tells whether they have worked. */
final class Requests {

    static final int KB = 1 << 10;
    static final int MB = 1 << 20;

    /** The refusal of a limit that has no error. */
    static final String WITHOUT_EFFECT = "without effect";

    private Requests() {}

    /** The words of a text, and then further arguments. */
    static String[] words(String text, Stream<String> further) {
        return Stream.concat(Stream.of(text.split(" ", -1)), further).toArray(String[]::new);
    }

    static String[] words(String text, String... further) {
        return words(text, Stream.of(further));
    }

    static String text(long bytes) {
        return "x".repeat(Math.toIntExact(bytes));
    }

    static Stream<String> each(long count, IntFunction<String> text) {
        return IntStream.range(0, Math.toIntExact(count)).mapToObj(text);
    }

    /** Different names of up to 500 KB that have so many bytes together, if each counts with an overhead. */
    static Stream<String> names(long bytes, int overheadBytes) {
        long count = Math.ceilDiv(bytes, 500 * KB);
        return each(count, i -> "%05d".formatted(i) + text((bytes + i) / count - overheadBytes - 5));
    }

    /** Sends a request. Returns its error, or an empty text. */
    static String error(Connection client, String... request) {
        return client.request(request).frame() instanceof Frame.ErrorFrame error ? error.message() : "";
    }

    /** Sends a request that must work. */
    static Frame reply(Connection client, String... request) {
        Frame reply = client.request(request).frame();
        assertThat(reply).isNotInstanceOf(Frame.ErrorFrame.class);
        return reply;
    }

    /** Sends many requests in pipelines. Returns the first error, or an empty text. */
    static String firstError(Connection client, long count, IntFunction<String[]> request) {
        List<String> errors = new ArrayList<>();
        for (int from = 0; from < count && errors.isEmpty(); from += 1000) {
            int to = (int) Math.min(count, from + 1000L);
            IntStream.range(from, to).mapToObj(request).forEach(client::request);
            for (int i = from; i < to; i++) {
                if (client.frame() instanceof Frame.ErrorFrame error) {
                    errors.add(error.message());
                }
            }
        }
        return errors.isEmpty() ? "" : errors.getFirst();
    }

    /** Makes a cluster of the client's node alone. */
    static void takeAllSlots(Connection client) {
        reply(client, words("CLUSTER ADDSLOTSRANGE 0 16383"));
        await().until(() -> client.cli("CLUSTER", "INFO").contains("cluster_state:ok"));
    }

    static String unless(boolean worked) {
        return worked ? "" : WITHOUT_EFFECT;
    }
}
