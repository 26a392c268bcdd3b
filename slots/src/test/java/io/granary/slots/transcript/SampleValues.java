package io.granary.slots.transcript;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Tier;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * One value of every type and size, each with its own key: the requests in {@code sample-values.txt} and the files beside it, and a large
 * value for each type with many elements. Tests send them on every way that data can take, and compare what arrives.
 */
public final class SampleValues {

    /** So many elements take more than the 8 KB of a packed value. */
    private static final int LARGE = Tier.size(1000, 2000);
    private static final int BITMAP_WORDS = 250;
    /** More than the capacity of the first filter. */
    private static final int BLOOM_ITEMS = 2000;
    private static final String BLESSED = " blessed";
    private static final String LIMITED = " limited";

    private SampleValues() {}

    public static List<List<byte[]>> requests() {
        return requests("/sample-values.txt");
    }

    private static List<List<byte[]>> requests(String name) {
        try (InputStream file = SampleValues.class.getResourceAsStream(name)) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8).lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#")).map(CommandLine::split).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // -- creating the values

    /** Creates the values that Redis 7.0 has, too, with this prefix before their keys. */
    public static void fill(Connection connection, String prefix) {
        send(connection, prefix, requests());
        for (String request : List.of("SADD %sset:large member:%d", "RPUSH %slist:large element:%d",
                "HSET %shash:large field:%d value", "ZADD %ssortedset:large %d.5 member:%<d",
                "XADD %sstream:large 1-* name value:%d")) {
            connection.askAll(IntStream.range(0, LARGE)
                    .mapToObj(i -> CommandLine.split(request.formatted(prefix, i))).toList());
        }
        connection.ask("PEXPIREAT", prefix + "set:large", "32503680000000");
        fillGroups(connection, prefix);
    }

    /** Consumer groups with many and with few pending entries, one of which is deleted from the stream. */
    private static void fillGroups(Connection connection, String prefix) {
        for (String request : List.of(
                "XGROUP CREATE %sstream:short readers 1-1 ENTRIESREAD 1", "XGROUP CREATE %sstream:short 17 0",
                "XREADGROUP GROUP readers alice COUNT 1 STREAMS %sstream:short >", "XGROUP CREATECONSUMER %sstream:short 17 12",
                "XCLAIM %sstream:short readers bob 0 6-1 FORCE JUSTID TIME 1700000000000 RETRYCOUNT 300",
                "XGROUP CREATE %sstream:empty idle $", "XGROUP CREATE %sstream:new idle 0 MKSTREAM",
                "XGROUP CREATE %sstream:large readers 0",
                "XREADGROUP GROUP readers alice COUNT " + LARGE * 3 / 4 + " STREAMS %sstream:large >",
                "XREADGROUP GROUP readers bob STREAMS %sstream:large >")) {
            Frame reply = connection.ask(CommandLine.split(request.formatted(prefix)));
            assertThat(reply.isError()).as("%s: %s", request, reply).isFalse();
        }
    }

    /** Creates the values of types that Redis has since version 8. */
    public static void fillTypesOfRedis8(Connection connection, String prefix) {
        connection.ask("CONFIG", "SET", "bitmap-default-roaring", "yes");
        send(connection, prefix, requests("/sample-values-redis-8.txt"));
        // each request packs a whole container again, so a few requests set many bits
        connection.askAll(IntStream.range(0, BITMAP_WORDS).mapToObj(i -> CommandLine.split(
                "BITFIELD %sbitmap:large SET u63 %d %d".formatted(prefix, i * 800, (i * 0x9E3779B97F4A7C15L) >>> 1))).toList());
        connection.ask("PEXPIREAT", prefix + "bitmap:large", "32503680000000");
        connection.ask("CONFIG", "SET", "bitmap-default-roaring", "no");
        connection.askAll(IntStream.range(0, LARGE).mapToObj(i -> CommandLine.split(
                "JSON.ARRAPPEND %sjson:large $.items [%d,%d.5,null]".formatted(prefix, i, i))).toList());
        connection.ask("PEXPIREAT", prefix + "json:large", "32503680000000");
        connection.askAll(IntStream.range(0, LARGE).mapToObj(i -> CommandLine.split(
                "SADDEX %sset:expiring:large PXAT %d MEMBERS 1 member:%d".formatted(prefix, 32503680000000L + i, i))).toList());
        connection.ask("SPERSIST", prefix + "set:expiring:large", "MEMBERS", "1", "member:7");
        connection.askAll(IntStream.range(0, LARGE).mapToObj(i -> CommandLine.split(
                "ZADDEX %ssortedset:expiring:large PXAT %d MEMBERS 1 %d.5 member:%d".formatted(prefix, 32503680000000L + i, -i, i)))
                .toList());
        connection.ask("ZPERSIST", prefix + "sortedset:expiring:large", "MEMBERS", "1", "member:7");
        connection.askAll(IntStream.range(0, BLOOM_ITEMS).mapToObj(i -> CommandLine.split(
                "BF.ADD %sbloom:large item:%d".formatted(prefix, i))).toList());
        connection.askAll(IntStream.range(0, LARGE).mapToObj(i -> CommandLine.split(
                "ARINSERT %sarray:large element:%d".formatted(prefix, i))).toList());
        connection.ask("PEXPIREAT", prefix + "array:large", "32503680000000");
        connection.askAll(IntStream.range(0, LARGE).mapToObj(i -> CommandLine.split(
                "VADD %svectorset:large VALUES 3 %d %d 1 element:%d EF 10 M 4".formatted(prefix, i, i % 7, i))).toList());
        connection.ask("PEXPIREAT", prefix + "vectorset:large", "32503680000000");
        connection.askAll(IntStream.range(0, LARGE).mapToObj(i -> CommandLine.split(
                "PHSET %spathhash:large /path/%d FIELDS 2 one %d two value".formatted(prefix, i / 10, i))).toList());
        for (String blessed : List.of("array:large", "array:ring", "json:scalar", "bloom:short")) {
            assertThat(connection.ask("BLESS", "SET", prefix + blessed, "NO-EVICT").text()).isEqualTo("1");
        }
        for (String limited : List.of("set:expiring:large", "set:expiring:short", "sortedset:expiring:large")) {
            assertThat(connection.ask("LIMIT", prefix + limited, "MAXLEN", "9999").text()).isEqualTo("OK");
        }
    }

    /** Creates Cuckoo filters, Count-Min sketches, Top-K lists, t-digests and time series, which older releases lack. */
    public static void fillSketches(Connection connection, String prefix) {
        send(connection, prefix, requests("/sample-sketches.txt"));
        Frame reply = connection.ask(CommandLine.split("TDIGEST.ADD " + prefix + "tdigest:large "
                + IntStream.range(0, LARGE).mapToObj(Integer::toString).collect(Collectors.joining(" "))));
        assertThat(reply.text()).isEqualTo("OK");
        assertThat(connection.askAll(IntStream.range(0, 2 * LARGE).mapToObj(i -> CommandLine.split(
                "TS.ADD %stimeseries:large %d %s".formatted(prefix, i, Math.tan(i)))).toList())).noneMatch(Frame::isError);
        for (String request : List.of("TS.CREATE %s{timeseries}:raw", "TS.CREATE %s{timeseries}:means",
                "TS.CREATERULE %s{timeseries}:raw %<s{timeseries}:means AGGREGATION twa 10",
                "TS.MADD %s{timeseries}:raw 1 1 %<s{timeseries}:raw 12 2.5")) {
            assertThat(connection.ask(CommandLine.split(request.formatted(prefix))).isError()).as(request).isFalse();
        }
    }

    private static void send(Connection connection, String prefix, List<List<byte[]>> samples) {
        for (List<byte[]> sample : samples) {
            List<byte[]> request = new ArrayList<>(sample);
            String key = prefix + new String(sample.get(1), StandardCharsets.ISO_8859_1);
            request.set(1, key.getBytes(StandardCharsets.ISO_8859_1));
            Frame reply = connection.ask(request);
            assertThat(reply.isError()).as("%s: %s", key, reply).isFalse();
        }
    }

    // -- comparing them

    /** The digests of all keys of the selected database. They are equal on servers with the same values. */
    public static Map<String, String> digests(Connection connection) {
        Map<String, String> digests = new TreeMap<>();
        for (Frame key : connection.ask("KEYS", "*").items()) {
            digests.put(key.text(), digest(connection, key.text()));
        }
        return digests;
    }

    /** The DEBUG digest, type, consumer groups, protection, limit and expiry of a key. */
    public static String digest(Connection connection, String key) {
        return connection.ask("DEBUG", "DIGEST-VALUE", key).items().getFirst().text() + " " + connection.ask("TYPE", key).text()
                + groups(connection, key) + notes(connection, key) + " " + connection.ask("PEXPIRETIME", key).text();
    }

    /** A digest of a key that was sent on a way on which its protection and its limit are lost. */
    public static String withoutNotes(String digest) {
        return digest.replace(BLESSED, "").replace(LIMITED, "");
    }

    /** The consumer groups of a stream, without the details that servers report differently. Empty for other types. */
    private static String groups(Connection connection, String key) {
        Frame groups = connection.ask("XINFO", "GROUPS", key);
        if (groups.isError()) {
            return "";
        }
        // Redis 7.0 does not send its replicas the number of entries that a group has read.
        StringBuilder shown = new StringBuilder(String.valueOf(groups).replaceAll("Bulk\\[\"entries-read\"].*?]]]", ""));
        for (String group : List.of("readers", "17", "idle")) {
            if (connection.ask("XPENDING", key, group, "-", "+", "10000") instanceof Frame.Array pending) {
                for (Frame entry : pending.items()) {
                    List<Frame> facts = ((Frame.Array) entry).items();
                    shown.append(' ').append(facts.get(0).text()).append(facts.get(1).text()).append(facts.get(3).text());
                }
            }
        }
        return shown.length() < 1000 ? shown.toString() : Integer.toHexString(shown.toString().hashCode());
    }

    /** Words for a key that is protected from eviction, or that has a limit. */
    private static String notes(Connection connection, String key) {
        return (connection.ask("BLESS", "GET", key).toString().contains("NO-EVICT") ? BLESSED : "")
                + (connection.ask("GETLIMIT", key).toString().contains("9999") ? LIMITED : "");
    }
}
