package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transactions whose buffers exceed the reserve of a {@link LimitedNode}. An embedded node does not measure such buffers. */
@Tag("system")
class HugeTransactionTest {

    private static final long MB = 1 << 20;
    private static final String MEGABYTE = "[" + ('"' + "x".repeat(125) + "\",").repeat(8192) + "0]";

    private static Frame exec(LimitedNode node, long freeMb, String requests) throws IOException {
        node.leaveFree(freeMb * MB);
        Stream.of(("MULTI; " + requests).split("; ", -1)).forEach(node::ask);
        return node.ask("EXEC");
    }

    /** The text is a little longer than 64 MB, so its buffer has just doubled. The copy takes memory that was free in the dry run. */
    @Test
    void aReadWithAGrowingBufferFinishesWithinTheFirstLimitThatAdmitsIt(@TempDir Path directory) throws IOException {
        try (LimitedNode node = new LimitedNode(directory, "appendonly=no")) {
            node.start(false);
            node.takeAllSlots();
            node.ask("JSON.SET {k}document $ []");
            IntStream.range(0, 65).forEach(_ -> node.ask("JSON.ARRAPPEND {k}document $ " + MEGABYTE));
            IntStream.range(0, 100).forEach(_ -> node.ask("RPUSH {k}list " + MEGABYTE));

            long freeMb = 300;
            Frame replies;
            do {
                freeMb += 10;
                assertThat(freeMb).as("the transaction needs 293 MB beside the reserve").isLessThan(380);
                assertThat(node.ask("EXISTS {k}copy").text()).isEqualTo("0");
                replies = exec(node, freeMb, "COPY {k}list {k}copy; JSON.GET {k}document");
            } while (replies.isError());

            System.out.println("admitted with " + freeMb + " MB free");
            assertThat(replies.items().stream().filter(Frame::isError)).isEmpty();
            assertThat(replies.items().getLast().text().length()).isEqualTo(65 * (MEGABYTE.length() + 1) + 1);
        }
    }

    @Test
    void theFirstPartOfACursorIsForecastAndLaterPartsAreGrowth(@TempDir Path directory) throws IOException {
        String aggregate = "INCR {k}runs; FT.AGGREGATE {k}jobs * SORTBY 1 @n LOAD 1 $ WITHCURSOR";
        try (LimitedNode node = new LimitedNode(directory, "appendonly=no")) {
            node.start(false);
            node.takeAllSlots();
            node.ask("FT.CREATE {k}jobs ON JSON PREFIX 1 {k} SCHEMA $.n AS n NUMERIC");
            node.ask("JSON.SET {k}short $ {\"n\":1}");
            node.ask("JSON.SET {k}long $ {\"n\":2,\"parts\":[]}");
            IntStream.range(0, 15).forEach(_ -> node.ask("JSON.ARRAPPEND {k}long $.parts " + MEGABYTE));

            assertThat(exec(node, 32, aggregate)).asString().contains("EXECABORT");
            assertThat(node.ask("EXISTS {k}runs").text()).isEqualTo("0");

            String cursor = exec(node, 32, aggregate + " COUNT 1").items().getLast().items().getLast().text();
            assertThat(node.client().cli("FT.INFO", "{k}jobs")).as("a dry run keeps no cursor")
                    .containsPattern("index_total\\D+\\d+\\) \\D*1\\b");

            assertThat(exec(node, 32, "INCR {k}runs; FT.CURSOR READ {k}jobs " + cursor + "; DEL {k}long").items())
                    .extracting(Frame::isError).containsExactly(false, true, true);
            assertThat(node.client().cli("PROBLEMS")).contains("after its first write");
        }
    }

    /** The row fits into the free memory, but not into the part of the Java heap that searches may use. */
    @Test
    void aSearchThatExceedsTheJavaHeapIsRefusedBeforeTheFirstWrite(@TempDir Path directory) throws IOException {
        try (LimitedNode node = new LimitedNode(directory, "appendonly=no")) {
            node.start(false);
            node.takeAllSlots();
            node.ask("FT.CREATE {k}jobs ON JSON PREFIX 1 {k} SCHEMA $.n AS n NUMERIC");
            node.ask("JSON.SET {k}long $ {\"n\":1,\"text\":\"" + "x".repeat(4 << 20) + "\"}");
            String search = "FT.AGGREGATE {k}jobs * LOAD 90"
                    + IntStream.range(0, 30).mapToObj(i -> " $.text AS copy" + i).collect(Collectors.joining()) + " SORTBY 1 @copy0";

            assertThat(exec(node, 370, "INCR {k}runs; " + search)).asString().contains("EXECABORT");
            assertThat(node.ask("EXISTS {k}runs").text()).isEqualTo("0");
        }
    }

    /** These reads create so few objects that no garbage collection frees their native memory in time. */
    @Test
    void repeatedReadsOfLongJsonStringsStayWithinTheLimit(@TempDir Path directory) throws IOException {
        try (LimitedNode node = new LimitedNode(directory, "appendonly=no")) {
            node.start(false);
            node.takeAllSlots();
            for (int length : new int[] {10_000, 1_500_000, 10_000_000}) {
                String document = Collections.nCopies(Math.max(1, 1_500_000 / length), '"' + "x".repeat(length) + '"').toString()
                        .replace(" ", "");
                node.limit(LimitedNode.WIDE_BYTES);
                node.ask("JSON.SET document $ " + document);
                node.leaveFree(64 * MB);
                for (long bytes = 0; bytes < 200 * MB; bytes += document.length()) {
                    assertThat(node.ask("JSON.GET document").text().length()).as("strings of %d bytes", length)
                            .isEqualTo(document.length());
                }
                assertThat(node.excessBytes()).as("strings of %d bytes", length).isNegative();
            }
        }
    }
}
