package io.granary.modules.timeseries;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.SlotSet;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.transcript.InProcess;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A label query needs heap for its reply, and not for its input. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("system")
class SeriesGroupsTest {

    private static final long NOW_MS = 1_700_000_000_000L;
    private static final int SERIES = 200;
    private static final int SAMPLES = 300;
    private static final int NAMES = 4000;

    /** Less than the rows of the series, and than an object for each name. */
    private static final long SMALL_HEAP_BYTES = 256 << 10;

    private final InProcess server = WithModules.server(false, NOW_MS);

    /** The sums in the order of the keys. */
    private final double[] sums = new double[SAMPLES];

    @BeforeAll
    void fill() {
        Random random = new Random(1);
        for (int series = 100; series < 100 + SERIES; series++) {
            server.prepare("TS.CREATE s%d LABELS kind load site %d".formatted(series, series % 3));
            StringBuilder request = new StringBuilder("TS.MADD");
            for (int i = random.nextInt(5); i < SAMPLES; i += 1 + random.nextInt(1 + series % 2)) {
                double value = i == 7 || random.nextInt(20) == 0 ? Double.NaN : random.nextGaussian();
                sums[i] += Double.isNaN(value) ? 0 : value;
                request.append(" s").append(series).append(' ').append(i).append(' ').append(value);
            }
            server.prepare(request.toString());
        }
        server.prepare("TS.CREATE empty LABELS kind load site 0");
        IntStream.range(0, NAMES).forEach(i -> server.prepare("TS.CREATE name:" + i + " LABELS kind name"));
    }

    @AfterAll
    void close() {
        server.close();
    }

    /** @param scoped whether the search applies its scope, which version 0.7.0 does not */
    private Frame ask(String line, long heapBytes, boolean scoped) {
        Request request = new Request();
        request.begin(Arena.ofAuto().allocateFrom(line));
        int offset = 0;
        for (String word : line.split(" ", -1)) {
            request.add(offset, word.length());
            offset += word.length() + 1;
        }
        LabelQuery query = new LabelQuery(LabelQuery.Kind.valueOf(request.toText(0).substring("TS.".length())), request);
        LabelQuery.Client client = new LabelQuery.Client(0, NOW_MS, NameFilter.ALL, server.call().keyTouch());
        try (RowMemory memory = new RowMemory(new HeapShare(heapBytes));
                ReplyBuffer buffer = new ReplyBuffer(UnpooledByteBufAllocator.DEFAULT)) {
            query.reply(new ReplyWriter(buffer), new LabelQuery.Searches(1, scope -> {
                List<byte[]> pieces = new ArrayList<>();
                query.search(server.keyspace(), SlotSet.ALL, SeriesScope.of(scoped ? scope.text() : ""), client, () -> { }, piece -> {
                    memory.take(piece.length);
                    pieces.add(piece);
                });
                return pieces;
            }), NameFilter.ALL, memory);
            List<ByteBuf> chunks = new ArrayList<>();
            buffer.drain(chunks::add);
            return Frame.of(chunks);
        }
    }

    @Test
    void aSumAddsItsSeriesInTheOrderOfTheirKeys() {
        Frame group = ask("TS.MRANGE - + FILTER kind=load GROUPBY kind REDUCE sum", SMALL_HEAP_BYTES, true).items().getFirst();
        assertThat(group.items().getLast().items()).map(row -> Double.valueOf(row.items().getLast().text()))
                .isEqualTo(IntStream.range(0, SAMPLES).mapToObj(i -> i == 7 ? Double.NaN : sums[i]).toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "TS.MRANGE - + WITHLABELS FILTER kind=load GROUPBY site REDUCE avg",
        "TS.MRANGE 5 250 FILTER kind=load GROUPBY site REDUCE std.s",
        "TS.MREVRANGE - + COUNT 200 FILTER kind=load GROUPBY kind REDUCE range",
        "TS.MRANGE - + AGGREGATION twa 2 EMPTY FILTER kind=load GROUPBY site REDUCE countnan"})
    void stepsGiveTheReplyOfASingleMerge(String request) {
        assertThat(ask(request, SMALL_HEAP_BYTES, true).toString()).isEqualTo(ask(request, 1 << 30, false).toString());
    }

    @Test
    void aListOfKeysNeedsNoObjectForEachKey() {
        assertThat(ask("TS.QUERYINDEX kind=name", SMALL_HEAP_BYTES, true).items()).map(Frame::text)
                .isEqualTo(IntStream.range(0, NAMES).mapToObj(i -> "name:" + i).sorted().toList());
    }
}
