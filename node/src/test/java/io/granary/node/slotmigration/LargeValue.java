package io.granary.node.slotmigration;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A value of any size for each type. In the requests, KEY stands for the key, and # for a number that counts them. UNITS is the size
 * of the value divided by the bytes of a unit. Each TEXT is 1,000 random letters.
 */
public enum LargeValue {
    STRING("", 1000, "APPEND KEY TEXT", "SETBIT KEY 2#99999 1"),
    LIST("", 1000, "RPUSH KEY TEXT", "LSET KEY # changed"),
    SET("", 1000, "SADD KEY TEXT", "SADD KEY #"),
    HASH("", 1000, "HSETEX KEY PXAT 32503680000000 FIELDS 1 # TEXT", "HDEL KEY #"),
    SORTED_SET("", 1000, "ZADD KEY # TEXT", "ZPOPMIN KEY"),
    STREAM("XGROUP CREATE KEY readers 0 MKSTREAM", 1000, "XADD KEY #-1 field TEXT; XREADGROUP GROUP readers alice STREAMS KEY >",
            "XACK KEY readers #-1"),
    ARRAY("", 1000, "ARINSERT KEY TEXT", "ARSET KEY # changed"),
    PATH_HASH("", 1000, "PHSET KEY /path/# FIELDS 1 field TEXT", "PHSET KEY /path/# FIELDS 1 field changed"),
    BITMAP("", 1000, "APPEND KEY TEXT", "SETBIT KEY 2#99999 1"),
    JSON("JSON.SET KEY $ []", 1000, "JSON.ARRAPPEND KEY $ \"TEXT\"", "JSON.SET KEY $[#] [0.0123456789,-0.0987654]"),
    VECTOR_SET("", 1000, "VADD KEY VALUES 2 # 1 TEXT EF 4 M 4", "VADD KEY VALUES 2 1 # # EF 4 M 4"),
    BLOOM("BF.RESERVE KEY 0.0426 UNITS", 1, "", "BF.ADD KEY #"),
    CUCKOO("CF.RESERVE KEY UNITS", 1, "", "CF.ADD KEY #"),
    COUNT_MIN("CMS.INITBYDIM KEY UNITS 4", 16, "", "CMS.INCRBY KEY # 1"),
    TOP_K("TOPK.RESERVE KEY 10 UNITS 4 0.9", 32, "", "TOPK.ADD KEY #"),
    T_DIGEST("TDIGEST.CREATE KEY COMPRESSION UNITS", 1000 * 16, "TDIGEST.ADD KEY" + " #".repeat(1000), "TDIGEST.ADD KEY #"),
    TIME_SERIES("TS.CREATE KEY DUPLICATE_POLICY LAST LABELS size large", 1000, "TS.MADD" + IntStream.range(100, 220)
            .mapToObj(i -> " KEY 1#" + i + " " + Math.tan(i)).collect(Collectors.joining()), "TS.ADD KEY # 1");

    private static final int TEXT_BYTES = 1000;
    private static final int PIPELINE = 200;

    private final String creation;
    private final int unitBytes;
    private final String unit;
    private final String change;

    /** @param unit the requests that add so many bytes; empty if the creation allocates all */
    LargeValue(String creation, int unitBytes, String unit, String change) {
        this.creation = creation;
        this.unitBytes = unitBytes;
        this.unit = unit;
        this.change = change;
    }

    /** Creates a value of about so many bytes, with an expiry. */
    public void create(Connection node, String key, int bytes) {
        Random random = new Random(bytes);
        int units = bytes / unitBytes;
        // a t-digest is not merged below six centroids for each unit of its compression
        String size = Integer.toString(this == T_DIGEST ? units * 200 : units);
        ask(node, requests(creation.replace("UNITS", size), key, 0, random));
        for (int from = 0; from < units && !unit.isEmpty(); from += PIPELINE) {
            List<List<byte[]>> requests = new ArrayList<>();
            for (int i = from; i < Math.min(units, from + PIPELINE); i++) {
                requests.addAll(requests(unit, key, i, random));
            }
            ask(node, requests);
        }
        node.ask("CONFIG", "SET", "bitmap-default-roaring", this == BITMAP ? "yes" : "no");
        ask(node, requests(change + "; PEXPIREAT KEY 32503680000000", key, 0, random));
        node.ask("CONFIG", "SET", "bitmap-default-roaring", "no");
    }

    /** Makes a small change, another one for each number. Returns the reply. */
    public Frame change(Connection node, String key, int number) {
        return node.ask(requests(change, key, number, new Random(number)).getFirst());
    }

    private static void ask(Connection node, List<List<byte[]>> requests) {
        if (!requests.isEmpty()) {
            assertThat(node.askAll(requests)).noneMatch(Frame::isError);
        }
    }

    private static List<List<byte[]>> requests(String lines, String key, int number, Random random) {
        return Arrays.stream(lines.replace("#", Integer.toString(number)).split("; ", -1)).filter(line -> !line.isEmpty())
                .map(line -> Arrays.stream(line.split(" ", -1)).map(word -> word.equals("KEY") ? bytes(key) : word(word, random)).toList())
                .toList();
    }

    private static byte[] word(String word, Random random) {
        if (!word.contains("TEXT")) {
            return bytes(word);
        }
        byte[] text = new byte[TEXT_BYTES];
        random.nextBytes(text);
        for (int i = 0; i < text.length; i++) {
            text[i] = (byte) ('a' + (text[i] & 15));
        }
        return bytes(word.replace("TEXT", new String(text, StandardCharsets.US_ASCII)));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
