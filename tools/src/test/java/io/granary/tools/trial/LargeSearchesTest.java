package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.trial.ProcessMachine;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Programs;
import io.granary.tools.docs.TestDistribution;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Searches in a cluster of two processes. Their heap is so small that the fields of all documents do not fit into the reply of a node. */
@Tag("system")
class LargeSearchesTest {

    private static final String ORIGIN = "\0\0\0\0";

    @TempDir
    private Path folder;

    private RedisServer start(String... directives) throws IOException {
        Path launcher = Files.createTempFile(folder, "server", "");
        Files.writeString(launcher, "#!/bin/sh\nGRANARY_HEAP=64m exec '" + TestDistribution.built() + "/bin/granary-server' \"$@\"\n");
        return start(Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------")), directives);
    }

    private static RedisServer start(Path launcher, String... directives) {
        return RedisServer.run(launcher.toString(),
                Stream.concat(Stream.of("--cluster-enabled", "yes"), Stream.of(directives)).toArray(String[]::new));
    }

    /** Makes a cluster with an index. Document {@code i} has the number {@code i}, and is the farther from the origin, the higher it is. */
    private static void fill(RedisServer first, RedisServer second, int documents, int fillerBytes) {
        first.ask("CLUSTER", "ADDSLOTSRANGE", "0", "8191");
        second.ask("CLUSTER", "ADDSLOTSRANGE", "8192", "16383");
        first.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(second.port()));
        await().until(() -> Stream.of(first, second).allMatch(node ->
                node.ask("CLUSTER", "INFO").text().contains("cluster_state:ok") && !node.ask("PING").isError()));
        assertThat(ask(first, "FT.CREATE docs PREFIX 1 doc: SCHEMA n NUMERIC SORTABLE words TEXT "
                + "place VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2").text()).isEqualTo("OK");
        for (int from = 0; from < documents; from += 100) {
            List<List<byte[]>> writes = IntStream.range(from, from + 100).mapToObj(i -> List.of(
                    bytes("HSET"), bytes("doc:" + i), bytes("n"), bytes("" + i), bytes("filler"), bytes(i + "x".repeat(fillerBytes)),
                    bytes("place"), ByteBuffer.allocate(Float.BYTES).order(ByteOrder.LITTLE_ENDIAN).putFloat(i).array())).toList();
            // each node refuses the keys of the other one
            first.connection().askAll(writes);
            second.connection().askAll(writes);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private static Frame ask(RedisServer node, String request) {
        return node.ask(words(request));
    }

    /** An underscore in brackets stands for a blank within a word. */
    private static String[] words(String request) {
        return Stream.of(request.split(" ", -1)).map(word -> word.contains("[") ? word.replace('_', ' ') : word).toArray(String[]::new);
    }

    /** The numbers at the beginning of all fillers in a reply. */
    private static List<Integer> fillers(Frame reply) {
        assertThat(reply).isNotInstanceOf(Frame.ErrorFrame.class);
        if (reply instanceof Frame.Array(var items)) {
            return items.stream().flatMap(item -> fillers(item).stream()).toList();
        }
        return reply instanceof Frame.Bulk bulk && bulk.text().endsWith("xx")
                ? List.of(Integer.parseInt(bulk.text().substring(0, bulk.text().indexOf('x')))) : List.of();
    }

    private static List<Integer> range(int from, int to) {
        return IntStream.range(from, to).boxed().toList();
    }

    private static void findsPages(RedisServer node, int documents) {
        String parameters = " PARAMS 2 v " + ORIGIN + " DIALECT 2";
        String lastPage = " LIMIT " + (documents - 10) + " 10";
        List<Integer> last = range(documents - 10, documents);
        assertThat(fillers(ask(node, "FT.SEARCH docs * SORTBY n" + lastPage))).isEqualTo(last);
        assertThat(fillers(ask(node, "FT.SEARCH docs *=>[KNN_" + documents + "_@place_$v] SORTBY n" + parameters)))
                .isEqualTo(range(0, 10));
        assertThat(fillers(ask(node, "FT.AGGREGATE docs * LOAD 1 @filler SORTBY 1 @n" + lastPage))).isEqualTo(last);
        assertThat(fillers(ask(node, "FT.HYBRID docs SEARCH none VSIM @place $v KNN 2 K " + documents + " COMBINE RRF 2 WINDOW " + documents
                + " LOAD *" + lastPage + parameters))).isEqualTo(last);
    }

    @Test
    void pagesArriveAndNoSearchEndsANode() throws IOException {
        int documents = 3000;
        try (RedisServer first = start(); RedisServer second = start()) {
            fill(first, second, documents, 5000);
            findsPages(first, documents);
            assertThat(fillers(ask(first, "FT.SEARCH docs * SORTBY n LIMIT 0 " + documents))).isEqualTo(range(0, documents));

            Frame part = ask(first, "FT.AGGREGATE docs * LOAD 1 @filler SORTBY 1 @n MAX " + documents + " WITHCURSOR COUNT 700");
            List<Integer> read = new ArrayList<>(fillers(part));
            first.ask("DEL", "doc:" + (documents - 1));
            second.ask("DEL", "doc:" + (documents - 1));
            while (!part.items().getLast().text().equals("0")) {
                part = ask(first, "FT.CURSOR READ docs " + part.items().getLast().text());
                read.addAll(fillers(part));
            }
            assertThat(read).isEqualTo(range(0, documents - 1));

            List<CompletableFuture<Frame>> atOnce =
                    IntStream.range(0, 30).mapToObj(_ -> later(first, "FT.AGGREGATE docs @n:[0_1200] LOAD * LIMIT 900 100")).toList();
            assertThat(atOnce).map(CompletableFuture::join)
                    .allMatch(reply -> reply.isError() ? reply.text().startsWith("OOM") : fillers(reply).size() == 100);

            String words = "a b ".repeat(3_900_000);
            for (RedisServer node : List.of(first, second)) {
                node.ask("HSET", "doc:0", "words", words, "other", words, "third", words);
            }
            assertThat(fillers(ask(first, "FT.AGGREGATE docs @n:[1_1] LOAD 1 @filler"))).containsExactly(1);
            assertThat(ask(first, "FT.INFO docs").toString()).contains("OOM the Java heap has no room");
        }
    }

    private static CompletableFuture<Frame> later(RedisServer node, String request) {
        return CompletableFuture.supplyAsync(() -> {
            try (Connection client = Connection.to(node.port())) {
                return client.ask(words(request));
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }, Thread::startVirtualThread);
    }

    @Test
    void pagesArriveFromANodeOfTheLastRelease() throws IOException {
        try (RedisServer present = start(); RedisServer released = start(Programs.lastRelease().resolve("bin/granary-server"))) {
            fill(present, released, 1200, 10);
            findsPages(present, 1200);
            findsPages(released, 1200);
        }
    }

    /** The pause stands for an index that is so large that its node reads the keys for longer than the timeout of a search allows. */
    @Test
    @Tag("soak")
    void aSearchWaitsUntilAnIndexHasReadAllKeys() throws IOException, InterruptedException {
        try (RedisServer first = start(); RedisServer second = start("--io-threads", "1")) {
            fill(first, second, 200_000, 2);
            long process = Long.parseLong(second.ask("INFO", "server").text().replaceAll("(?s).*\\sprocess_id:(\\d+).*", "$1"));
            assertThat(ask(first, "FT.CREATE again PREFIX 1 doc: SCHEMA filler TEXT").text()).isEqualTo("OK");
            CompletableFuture<Frame> found = later(first, "FT.SEARCH again * LIMIT 0 0");
            // with one event loop, the node has begun to count its wait when it shows the blocked request
            await().pollInterval(Duration.ofMillis(5)).until(() -> second.ask("INFO", "clients").text().contains("blocked_clients:1"));
            // the node gives up its wait after 13.5 s, and the search has failed after 15 s. So the time for the signal belongs to the
            // pause
            long continuedNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(13_600);
            ProcessMachine.signal(process, "STOP");
            try {
                TimeUnit.NANOSECONDS.sleep(continuedNanos - System.nanoTime());
                assertThat(found).isNotDone();
            } finally {
                ProcessMachine.signal(process, "CONT");
            }
            assertThat(found.join()).isEqualTo(new Frame.Array(List.of(new Frame.IntegerFrame(200_000))));
        }
    }
}
