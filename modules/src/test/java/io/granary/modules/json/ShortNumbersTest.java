package io.granary.modules.json;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Arrays of floats take four bytes for each number, and no client sees a difference. */
@Tag("seeded")
class ShortNumbersTest {

    private static final int DIMENSION = 1536;
    private static final int HEADER_BYTES = 9;
    private static final int ROUNDS = 300;
    private static final long SEED = Seeds.first();

    private final InProcess server = WithModules.server(false, 0);
    private final Random random = new Random(SEED);

    @AfterEach
    void close() {
        server.close();
    }

    private Frame ask(String... request) {
        Frame reply = server.ask(Stream.of(request).map(word -> word.getBytes(StandardCharsets.UTF_8)).toList());
        assertThat(reply.isError()).as("%s, seed %d", reply, SEED).isFalse();
        return reply;
    }

    private float component() {
        return (float) (random.nextGaussian() * 0.03);
    }

    private static String array(List<String> numbers) {
        return "[" + String.join(",", numbers) + "]";
    }

    private long bytes(String array) {
        ask("JSON.SET", "k", "$", array);
        assertThat(ask("JSON.GET", "k").text()).isEqualTo(array);
        return Long.parseLong(ask("JSON.DEBUG", "MEMORY", "k").text());
    }

    @Test
    @Tag("system")
    void aNumberOfAVectorTakesFourBytes() {
        List<Float> vector = IntStream.range(0, DIMENSION).mapToObj(_ -> component()).toList();
        assertThat(bytes(array(vector.stream().map(number -> plain(Float.toString(number))).toList())))
                .as("floats as Java prints them").isEqualTo(DIMENSION * 4 + HEADER_BYTES);
        assertThat(bytes(array(vector.stream().map(number -> plain(Double.toString(number))).toList())))
                .as("floats that were converted to doubles").isEqualTo(DIMENSION * 4 + HEADER_BYTES);
    }

    /** The text of the server for a number that Java writes with an exponent. */
    private String plain(String number) {
        ask("JSON.SET", "number", "$", number);
        return ask("JSON.GET", "number").text();
    }

    @Test
    @Tag("system")
    void eachNumberKeepsItsText() {
        List<Function<Random, String>> kinds = List.of(
                from -> Float.toString((float) from.nextGaussian()),
                from -> Double.toString((float) from.nextGaussian()),
                from -> from.nextInt(1000) / 100.0 + "",
                from -> Float.toString(Float.intBitsToFloat(from.nextInt() & 0x3FFFFFFF)),
                from -> from.nextInt(200_000_000) + "e-" + from.nextInt(20),
                from -> from.nextInt(3) + ".0",
                _ -> "-0.0",
                from -> from.nextDouble() + "");
        for (int round = 0; round < ROUNDS; round++) {
            List<Function<Random, String>> some = kinds.subList(0, 1 + random.nextInt(kinds.size()));
            List<String> numbers = IntStream.range(0, 1 + random.nextInt(30))
                    .mapToObj(_ -> plain(some.get(random.nextInt(some.size())).apply(random))).toList();
            bytes(array(numbers));
            int index = random.nextInt(numbers.size());
            assertThat(ask("JSON.GET", "k", "$[" + index + "]").text()).isEqualTo("[" + numbers.get(index) + "]");
            assertThat(ask("JSON.GET", "k", "$[" + index + ":]").text()).isEqualTo(array(numbers.subList(index, numbers.size())));
            assertThat(ask("JSON.ARRINDEX", "k", "$", numbers.getFirst()).items().getFirst().text()).as("%s", numbers).isEqualTo("0");
            assertThat(ask("JSON.GET", "k", "$[?(@ == $[" + index + "])]").text()).contains(numbers.get(index));
            assertThat(ask("JSON.RESP", "k").items()).hasSize(numbers.size() + 1);
        }
    }

    @Test
    void otherValuesBesideAVectorChangeInPlace() {
        String vector = array(IntStream.range(0, DIMENSION).mapToObj(_ -> plain(Float.toString(component()))).toList());
        ask("JSON.SET", "k", "$", "{\"n\":1,\"v\":" + vector + ",\"t\":\"a\"}");
        long before = Long.parseLong(ask("JSON.DEBUG", "MEMORY", "k").text());
        ask("JSON.NUMINCRBY", "k", "$.n", "1");
        ask("JSON.SET", "k", "$.t", "\"b\"");
        assertThat(ask("JSON.DEBUG", "MEMORY", "k").text()).isEqualTo("" + before);
        assertThat(ask("JSON.GET", "k").text()).isEqualTo("{\"n\":2,\"v\":" + vector + ",\"t\":\"b\"}");
        ask("JSON.SET", "k", "$.v[0]", "\"text\"");
        assertThat(ask("JSON.GET", "k", "$.v[0]").text()).isEqualTo("[\"text\"]");
        ask("JSON.SET", "k", "$.v", vector);
        assertThat(ask("JSON.DEBUG", "MEMORY", "k").text()).isEqualTo("" + before);
    }

    @Test
    void arraysInArraysKeepTheirNumbers() {
        String rows = IntStream.range(0, 200)
                .mapToObj(_ -> array(IntStream.range(0, 10).mapToObj(_ -> plain(Float.toString(component()))).toList()))
                .collect(Collectors.joining(",", "[", "]"));
        bytes(rows);
        assertThat(ask("JSON.GET", "k", "$[*][3]").text().split(",")).hasSize(200);
        ask("JSON.DEL", "k", "$[*][0]");
        assertThat(ask("JSON.ARRLEN", "k", "$[7]").items().getFirst().text()).isEqualTo("9");
    }
}
