package io.granary.modules.search.rows;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.modules.search.rows.Aggregation.Outcome;
import io.granary.modules.search.schema.Words;
import io.granary.resp.Frame;
import io.granary.resp.FrameDecoder;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.HeapShare;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AggregationTest {

    private static final int MEGABYTE = 1 << 20;

    private final HeapShare heap = new HeapShare(MEGABYTE);
    private final RandomGenerator random = new Random(1);
    private final ReplyBuffer buffer = new ReplyBuffer(UnpooledByteBufAllocator.DEFAULT);
    private final ReplyWriter reply = new ReplyWriter(buffer);

    @AfterEach
    void close() {
        buffer.close();
    }

    private Aggregation aggregation(Documents documents, String steps) {
        Words words = new Words(steps.isEmpty() ? List.of() : List.of(steps.split(" ")));
        List<Step> parsed = new ArrayList<>();
        while (words.hasNext()) {
            Step step = StepParser.take(words);
            assertThat(step).as(steps).isNotNull();
            parsed.add(step);
        }
        return new Aggregation(parsed, documents, new AggregateReply(false), heap, random);
    }

    private String ask(Documents documents, String steps) throws IOException {
        try (Aggregation aggregation = aggregation(documents, steps)) {
            assertThat(part(aggregation, Long.MAX_VALUE)).isEqualTo(Outcome.LAST);
        }
        assertThat(heap.taken()).isZero();
        return written();
    }

    /** Writes a part in as many steps as it needs. */
    private Outcome part(Aggregation aggregation, long rows) {
        Outcome outcome = aggregation.write(reply, rows, random, 0);
        while (outcome == Outcome.PAUSED) {
            assertThat(buffer.size()).isZero();
            outcome = aggregation.write(reply, rows, random, 0);
        }
        return outcome;
    }

    private String written() throws IOException {
        FrameDecoder decoder = new FrameDecoder();
        buffer.drain(bytes -> {
            decoder.feed(bytes);
            bytes.release();
        });
        return text(decoder.next());
    }

    private static String text(Frame frame) {
        return switch (frame) {
            case Frame.Array array -> array.items().stream().map(AggregationTest::text).collect(Collectors.joining(" ", "[", "]"));
            case Frame.MapFrame map -> map.pairs().stream().map(pair -> text(pair.key()) + ": " + text(pair.value()))
                    .collect(Collectors.joining(", ", "{", "}"));
            case Frame.Null _ -> "null";
            default -> frame.text();
        };
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', quoteCharacter = '`', value = {
        // LOAD
        "LIMIT 0 2 ~ [2 [] []]",
        "LOAD 2 @name price LIMIT 3 2 ~ [5 [name saw] [name melon price 3]]",
        "LOAD 4 @name AS n @__key LIMIT 0 1 ~ [1 [n apple __key thing:0]]",
        "LOAD * LIMIT 0 1 ~ [1 [kind Fruit name apple price 2 colour red]]",
        "LOAD * APPLY upper(@colour) AS colour LIMIT 0 1 ~ [1 [colour RED kind Fruit name apple price 2]]",
        // APPLY and FILTER load SORTABLE fields
        "FILTER exists(@price) APPLY @price*2 AS double LIMIT 3 1 ~ [4 [price 3 double 6]]",
        "FILTER @kind=='tool' FILTER exists(@price) LOAD 1 @name ~ [2 [kind tool price 20 name hammer] [kind tool price 90 name drill]]",
        // SORTBY keeps ten rows or those of LIMIT; rows without the field come last; the latest of equal rows comes first with DESC
        "LOAD 1 @name SORTBY 1 @price MAX 2 ~ [6 [name apple price 2] [name pear price 3]]",
        "LOAD 1 @name SORTBY 2 @price DESC LIMIT 1 3 ~ [6 [name hammer price 20] [name melon price 3] [name pear price 3]]",
        "SORTBY 4 @kind DESC @price ASC LIMIT 2 2 ~ [6 [kind tool] [kind fruit price 2]]",
        "SORTBY 1 @price LIMIT 0 0 ~ [6]",
        "LIMIT 0 0 ~ [6]",
        "FILTER @kind=='tool' LIMIT 0 0 ~ [3]",
        // GROUPBY
        "GROUPBY 1 @kind REDUCE COUNT 0 AS n REDUCE SUM 1 @price AS s ~ [2 [kind fruit n 3 s 8] [kind tool n 3 s 110]]",
        "GROUPBY 1 @price REDUCE COUNT 0 SORTBY 2 @price DESC MAX 2 ~ [5 [price 90 __generated_aliascount 1] [price 20 "
                + "__generated_aliascount 1]]",
        "FILTER @kind=='tool' GROUPBY 1 @price ~ [3 [price 20] [price null] [price 90]]",
        "GROUPBY 0 REDUCE MIN 1 @price AS l REDUCE MAX 1 @price AS h REDUCE AVG 1 @price AS a ~ [1 [l 2 h 90 a 23.6]]",
        "GROUPBY 0 REDUCE STDDEV 1 @price AS s REDUCE QUANTILE 2 @price 0.5 AS m ~ [1 [s 37.8721533584 m 3]]",
        "GROUPBY 0 REDUCE SUM 1 @name AS s REDUCE AVG 1 @name AS a REDUCE STDDEV 1 @name AS d ~ [1 [s 0 a 0 d 0]]",
        "GROUPBY 0 REDUCE MIN 1 @name AS l REDUCE MAX 1 @name AS h ~ [1 [l inf h -inf]]",
        "GROUPBY 0 REDUCE TOLIST 1 @price AS l REDUCE COUNT_DISTINCT 1 @price AS n ~ [1 [l [2 3 20 90] n 4]]",
        "GROUPBY 0 REDUCE FIRST_VALUE 1 @name REDUCE FIRST_VALUE 4 @name BY @price DESC "
                + "~ [1 [__generated_aliasfirst_valuename apple __generated_aliasfirst_valuename,by,price,desc drill]]",
        "GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @kind 10 AS s ~ [1 [s [fruit fruit tool tool fruit tool]]]",
        "FILTER 0 GROUPBY 0 REDUCE COUNT 0 AS n ~ [0]",
        "APPLY split('a,b') AS letter GROUPBY 1 @letter REDUCE COUNT 0 AS n ~ [2 [letter a n 6] [letter b n 6]]",
        "GROUPBY 2 @kind @price GROUPBY 1 @kind REDUCE COUNT 0 AS n APPLY @n+1 AS m ~ [2 [kind fruit n 2 m 3] [kind tool n 3 m 4]]"
    })
    void theStepsRunInTheirOrder(String steps, String expected) throws IOException {
        assertThat(ask(Shop.open(), steps)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '~', quoteCharacter = '`', value = {
        "APPLY @name AS x ~ Property `name` not loaded nor in pipeline",
        "FILTER @colour ~ Property `colour` not loaded nor in pipeline",
        "GROUPBY 1 @colour ~ No such property `colour`",
        "GROUPBY 1 @kind REDUCE SUM 1 @x ~ Property is not present in document or pipeline: `x`",
        "GROUPBY 1 @kind SORTBY 1 @price ~ Property `price` not loaded nor in schema",
        "GROUPBY 1 @kind LOAD 1 @name ~ LOAD cannot come after GROUPBY",
        "GROUPBY 1 @kind REDUCE COUNT 0 AS kind ~ Property `kind` specified more than once",
        "GROUPBY 0 REDUCE MEDIAN 1 @price ~ No such reducer: MEDIAN",
        "GROUPBY 0 REDUCE SUM 0 ~ `Bad arguments for SUM: `",
        "GROUPBY 0 REDUCE QUANTILE 2 @price 2 ~ Bad arguments for QUANTILE: @price 2",
        "GROUPBY 0 REDUCE FIRST_VALUE 3 @price OF @kind ~ Bad arguments for FIRST_VALUE: @price OF @kind",
        "LIMIT 1 ~ LIMIT requires two arguments",
        "LIMIT 0 -1 ~ LIMIT needs two numeric arguments"
    })
    void aStepThatCannotRunIsRefused(String steps, String expected) {
        assertThatThrownBy(() -> aggregation(Shop.open(), steps)).isInstanceOf(CommandException.class).hasMessage(expected);
    }

    @Test
    void resp3NamesTheParts() throws IOException {
        reply.resp3(true);
        assertThat(ask(Shop.open(), "LOAD 1 @name LIMIT 5 3")).isEqualTo("{attributes: [], format: STRING, "
                + "results: [{extra_attributes: {name: drill}, values: []}], total_results: 6, warning: []}");
        assertThat(ask(Shop.open(), "FILTER 0"))
                .isEqualTo("{attributes: [], format: STRING, results: [], total_results: 0, warning: []}");
    }

    @Test
    @Tag("system")
    void aReplyThatNeedsManyStepsIsWhole() throws IOException {
        String rows = ask(Shop.ofSize(20_000), "LOAD 1 @name");
        assertThat(rows).startsWith("[20000 [name n0] [name n1] ").endsWith(" [name n19999]]");
        assertThat(rows.split("name")).hasSize(20_001);
        assertThat(ask(Shop.ofSize(20_000), "SORTBY 1 @price MAX 2 LOAD 1 @name"))
                .isEqualTo("[20000 [price 1 name n19999] [price 2 name n19998]]");
        assertThat(ask(Shop.ofSize(20_000), "GROUPBY 1 @kind REDUCE COUNT 0 AS n LIMIT 9 1")).isEqualTo("[10 [kind 9 n 2000]]");
    }

    @Test
    void aCursorReturnsPartAfterPart() throws IOException {
        try (Aggregation aggregation = aggregation(Shop.open(), "LOAD 1 @name")) {
            assertThat(part(aggregation, 4)).isEqualTo(Outcome.PART);
            assertThat(written()).isEqualTo("[4 [name apple] [name pear] [name hammer] [name saw]]");
            assertThat(part(aggregation, 2)).isEqualTo(Outcome.PART);
            assertThat(written()).isEqualTo("[2 [name melon] [name drill]]");
            assertThat(part(aggregation, 2)).isEqualTo(Outcome.LAST);
            assertThat(written()).isEqualTo("[0]");
        }
        try (Aggregation aggregation = aggregation(Shop.open(), "SORTBY 1 @price")) {
            assertThat(part(aggregation, 5)).isEqualTo(Outcome.PART);
            assertThat(written()).startsWith("[6 [price 2]");
            assertThat(part(aggregation, 5)).isEqualTo(Outcome.LAST);
            assertThat(written()).isEqualTo("[0 []]");
        }
        try (Aggregation aggregation = aggregation(Shop.open(), "GROUPBY 1 @kind FILTER @kind=='fruit'")) {
            assertThat(part(aggregation, 1)).isEqualTo(Outcome.PART);
            assertThat(written()).endsWith(" [kind fruit]]");
            assertThat(part(aggregation, 1)).isEqualTo(Outcome.LAST);
            assertThat(written()).isEqualTo("[0]");
        }
    }

    @Test
    @Tag("system")
    void stepsThatCollectRowsHaveALimit() throws IOException {
        for (String steps : List.of("GROUPBY 1 @name", "SORTBY 1 @name MAX 0", "GROUPBY 0 REDUCE TOLIST 1 @name",
                "GROUPBY 0 REDUCE COUNT_DISTINCT 1 @name", "GROUPBY 0 REDUCE QUANTILE 2 @price 0.5")) {
            try (Aggregation aggregation = aggregation(Shop.ofSize(200_000), steps)) {
                assertThatThrownBy(() -> part(aggregation, Long.MAX_VALUE)).as(steps).hasMessage(heap.refusal());
            }
            assertThat(heap.taken()).isZero();
        }
        assertThat(ask(Shop.ofSize(200_000), "SORTBY 1 @price LIMIT 0 1")).isEqualTo("[200000 [price 1]]");
    }

    @Test
    void aRequestWhoseTimeIsOverReturnsWhatItHas() throws IOException {
        reply.resp3(true);
        try (Aggregation aggregation = aggregation(Shop.ofSize(2000), "GROUPBY 0 REDUCE COUNT 0 AS n")) {
            assertThat(aggregation.write(reply, 1, random, 0)).isEqualTo(Outcome.PAUSED);
            aggregation.timeOut();
            assertThat(aggregation.write(reply, 10, random, 0)).isEqualTo(Outcome.LAST);
            assertThat(written()).contains("{n: 500}").endsWith("warning: [Timeout limit was reached]}");
        }
    }
}
