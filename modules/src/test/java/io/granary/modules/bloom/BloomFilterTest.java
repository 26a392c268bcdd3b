package io.granary.modules.bloom;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Bloom filters have the bits that RedisBloom sets, and the error rate that the client has asked for. */
class BloomFilterTest {

    private static final int ITEMS_AT_ONCE = 1000;

    private final InProcess server = WithModules.server(false, 0);

    @AfterEach
    void close() {
        server.close();
    }

    private Frame ask(List<byte[]> request) {
        Frame reply = server.ask(request);
        assertThat(reply.isError()).as("%s", reply).isFalse();
        return reply;
    }

    /** Sends a command with many items. Returns for how many of them the reply is 1. */
    private long count(String command, List<byte[]> items) {
        long count = 0;
        for (int from = 0; from < items.size(); from += ITEMS_AT_ONCE) {
            List<byte[]> request = new ArrayList<>(List.of(ascii(command), ascii("k")));
            request.addAll(items.subList(from, Math.min(items.size(), from + ITEMS_AT_ONCE)));
            count += ask(request).items().stream().filter(item -> item.text().equals("1")).count();
        }
        return count;
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private void addNumbered(int count) {
        List<byte[]> items = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            items.add(ascii("item:" + i));
        }
        count("BF.MADD", items);
    }

    /** The beginning of the SHA-256 of all chunks that BF.SCANDUMP returns. */
    private String digest() throws NoSuchAlgorithmException {
        MessageDigest digest = MessageDigest.getInstance("SHA-256");
        String iterator = "0";
        do {
            List<Frame> chunk = server.ask("BF.SCANDUMP k " + iterator).items();
            digest.update(chunk.get(1).text().getBytes(StandardCharsets.ISO_8859_1));
            iterator = chunk.get(0).text();
        } while (!iterator.equals("0"));
        return HexFormat.of().formatHex(digest.digest()).substring(0, 32);
    }

    /** The digests are from RedisBloom (sb.c and bloom.c), which has got the items {@code item:0}, {@code item:1} and so on. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "0.01 100 | 1 | 8f513fad95ac8af11ed958721188008c",
        "0.01 100 | 100000 | fdb514a9d3966fc874fbc6db9bfdec86",
        "0.01 1000 NONSCALING | 900 | 9dd8eb7b1001391c2208bcbe590a2bbe",
        "0.001 1000000 | 20000 | 0d7f38767bf5546c475a2daf9c2c976f",
        "0.01 1 EXPANSION 1 | 300 | 909efae1757ad783da8569cbd4bb7d18",
        "0.25 3 EXPANSION 32768 | 50 | 28e633069265d89292301695da80fd2a",
        "1e-300 1000 | 1000 | 45e25cfdfac1e00817324a5e240bbafc"
    })
    @Tag("system")
    void theSameItemsSetTheSameBitsAsInRedis(String options, int items, String digest) throws NoSuchAlgorithmException {
        assertThat(server.ask("BF.RESERVE k " + options).text()).isEqualTo("OK");
        addNumbered(items);
        assertThat(digest()).isEqualTo(digest);
    }

    /** Old versions of RedisBloom made filters whose number of bits is a power of two, and used hashes of 32 bits. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "00000000000000000100000000000000020000000001000000000000000800000000000000000000000000007b14ae47e17a743fe9862fb2350e26400800"
                + "0000b9000000000000000b | 5000 | 8ed906b32c6ef4fb167387e46e27e53b",
        "00000000000000000100000004000000020000000001000000000000000800000000000000000000000000007b14ae47e17a743fe9862fb2350e26400800"
                + "0000b9000000000000000b | 5000 | c25a5d254db4817d2cf34a3a4672ea62",
        "00000000000000000100000001000000020000009000000000000000800400000000000000000000000000007b14ae47e17a743fe9862fb2350e26400800"
                + "0000640000000000000000 | 5000 | a4ff6303cd87d6ee7b20e3badec9b3ee",
        "0000000000000000010000000400000002000000080000000000000040000000000000000000000000000000000000000000c03f42a2e08bf54f11400400"
                + "0000010000000000000003 | 100 | b8bf71d03767ae36a4f25a8324865ad1"
    })
    @Tag("system")
    void filtersOfOldVersionsGrowAsInRedis(String header, int items, String digest) throws NoSuchAlgorithmException {
        ask(List.of(ascii("BF.LOADCHUNK"), ascii("k"), ascii("1"), HexFormat.of().parseHex(header)));
        addNumbered(items);
        assertThat(digest()).isEqualTo(digest);
    }

    /** @param most the highest share of false positives. In RedisBloom, small filters have more of them than in theory */
    @ParameterizedTest
    @CsvSource({"0.01, 5000, 20000, 0.01", "0.1, 20000, 20000, 0.1", "0.001, 100, 40000, 0.002"})
    @Tag("seeded")
    @Tag("system")
    void noItemIsEverMissingAndFewOthersAreFound(double error, int capacity, int items, double most) {
        for (long seed : Seeds.of(1, 10)) {
            Random random = new Random(seed);
            server.ask("DEL k");
            server.ask("BF.RESERVE k " + error + " " + capacity);
            List<byte[]> added = items(random, items);
            long counted = count("BF.MADD", added);
            assertThat(count("BF.MEXISTS", added)).as("items that are found, seed %d", seed).isEqualTo(items);
            assertThat(server.ask("BF.CARD k").text()).isEqualTo(Long.toString(counted));

            double rate = count("BF.MEXISTS", items(random, 100_000)) / 100_000.0;
            assertThat(rate).as("error rate, seed %d", seed).isBetween(error / 20, most);
        }
    }

    /** Random items. Two of them are almost certainly different. */
    private static List<byte[]> items(Random random, int count) {
        List<byte[]> items = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] item = new byte[10 + random.nextInt(20)];
            random.nextBytes(item);
            items.add(item);
        }
        return items;
    }

    /** A replica gets the items before the failure, and then has the same filters. */
    @Test
    void aChainGrowsOnlyBelowMaxmemory() {
        server.record();
        server.ask("SETRANGE other 100000 x");
        server.ask("BF.RESERVE k 0.01 1 EXPANSION 32768");
        server.effects();
        server.configure("maxmemory", Long.toString(server.keyspace().usedMemory() + 10_000));
        List<Frame> replies = server.ask("BF.MADD k a b a").items();
        assertThat(replies).extracting(Frame::isError).containsExactly(false, true, false);
        assertThat(replies.get(1).text()).isEqualTo("ERR problem inserting into filter");
        assertThat(server.effects()).containsExactly(List.of("BF.MADD", "k", "a"));

        server.configure("maxmemory-policy", "allkeys-lru");
        assertThat(server.ask("BF.ADD k b").text()).isEqualTo("1");
        assertThat(server.ask("BF.INFO k FILTERS").items().getFirst().text()).isEqualTo("2");
    }

    /** Redis replicates the request of a client even if the filter is full. */
    @Test
    void aFullFilterIsNoErrorInTheStreamOfAPrimary() {
        server.ask("BF.INSERT k CAPACITY 1 NONSCALING ITEMS a");
        assertThat(server.ask("BF.ADD k b").isError()).isTrue();
        server.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
        assertThat(server.ask("BF.ADD k b").isError()).isFalse();
        assertThat(server.ask("BF.CARD k").text()).isEqualTo("1");
    }

    @Test
    @Tag("system")
    void chunksMakeTheSameFilters() throws NoSuchAlgorithmException {
        addNumbered(30_000);
        String digest = digest();
        List<List<byte[]>> chunks = new ArrayList<>();
        String iterator = "0";
        do {
            List<Frame> chunk = server.ask("BF.SCANDUMP k " + iterator).items();
            iterator = chunk.get(0).text();
            chunks.add(List.of(ascii("BF.LOADCHUNK"), ascii("k"), ascii(iterator),
                    chunk.get(1).text().getBytes(StandardCharsets.ISO_8859_1)));
        } while (!iterator.equals("0"));
        server.ask("DEL k");
        // The last reply has no data.
        chunks.subList(0, chunks.size() - 1).forEach(this::ask);
        assertThat(digest()).isEqualTo(digest);
    }
}
