package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.tools.client.Connection;
import io.granary.tools.client.Replies;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Reads a part of the value of one key, with the commands of its type. */
final class ValueReader {

    private static final int STRING_BYTES_SHOWN = 64 * 1024;
    private static final int ELEMENTS_SHOWN = 100;
    /** A node cannot send a part of an element, so fewer elements are asked for where they are large. */
    private static final long ANSWER_BYTES = 4 * 1024 * 1024;
    private static final int ELEMENT_CHARACTERS_SHOWN = 10_000;
    private static final int FIELDS_SHOWN = 10;
    private static final String BEGIN = "0";

    private final Connection connection;
    private final byte[] key;
    private final long memory;
    private final String after;

    /**
     * @param memory the bytes that the value takes
     * @param after where the last part has ended; empty for the first part
     */
    ValueReader(Connection connection, byte[] key, long memory, String after) {
        this.connection = connection;
        this.key = key;
        this.memory = memory;
        this.after = after;
    }

    /** @param type the reply to TYPE */
    Part read(String type) throws IOException {
        return switch (type) {
            case "string" -> string();
            case "list" -> byIndex("LLEN", List.of("Index", "Element"), "LRANGE");
            case "zset" -> byIndex("ZCARD", List.of("Rank", "Score", "Member"), "ZRANGE");
            case "set" -> byCursor("SCARD", List.of("Member"), "SSCAN");
            case "hash" -> byCursor("HLEN", List.of("Field", "Value"), "HSCAN");
            case "stream" -> stream();
            case "ReJSON-RL" -> json();
            case "array" -> array();
            case "vectorset" -> vectors();
            case "pathhash" -> paths();
            case "MBbloom--" -> figures("BF.INFO");
            case "MBbloomCF" -> figures("CF.INFO");
            case "CMSk-TYPE" -> figures("CMS.INFO");
            case "TopK-TYPE" -> figures("TOPK.INFO");
            case "TDIS-TYPE" -> figures("TDIGEST.INFO");
            case "TSDB-TYPE" -> figures("TS.INFO");
            default -> Part.text(-1, "The dashboard cannot show values of the type " + type + ".", 0);
        };
    }

    private Part json() throws IOException {
        if (memory > ANSWER_BYTES) {
            throw new IOException("the document is too large to show: " + memory + " bytes");
        }
        return Part.text(-1, JsonText.indented(text(connection.call("JSON.GET", key))), 0);
    }

    private Part string() throws IOException {
        long length = number(connection.call("STRLEN", key));
        String text = text(connection.call("GETRANGE", key, 0, STRING_BYTES_SHOWN - 1));
        boolean cut = length > STRING_BYTES_SHOWN;
        return Part.text(length, cut ? text : JsonText.indented(text), cut ? STRING_BYTES_SHOWN : 0);
    }

    private static String text(Frame value) {
        return ReadableText.of(value.text().getBytes(StandardCharsets.ISO_8859_1), true);
    }

    /** How many elements to ask for, so that the answer stays small. */
    private long count(long length) throws IOException {
        long count = fitting(length);
        if (count == 0) {
            throw new IOException("the elements are too large to show: " + memory + " bytes in " + length
                    + (length == 1 ? " element" : " elements"));
        }
        return count;
    }

    private long fitting(long length) {
        return Math.min(ELEMENTS_SHOWN, ANSWER_BYTES * Math.max(1, length) / Math.max(1, memory));
    }

    private Part byIndex(String lengthCommand, List<String> columns, String command) throws IOException {
        long length = number(connection.call(lengthCommand, key));
        long first = after.isEmpty() ? 0 : Long.parseLong(after);
        long last = first + count(length) - 1;
        boolean scores = command.equals("ZRANGE");
        List<Frame> items = connection.call(scores ? new Object[] {command, key, first, last, "WITHSCORES"}
                : new Object[] {command, key, first, last}).items();
        List<List<String>> rows = new ArrayList<>();
        for (int i = 0; i < items.size(); i += scores ? 2 : 1) {
            String index = Long.toString(first + rows.size());
            String element = shown(items.get(i));
            rows.add(scores ? List.of(index, items.get(i + 1).text(), element) : List.of(index, element));
        }
        return Part.table(length, columns, rows, last + 1 < length ? Long.toString(last + 1) : "");
    }

    private Part byCursor(String lengthCommand, List<String> columns, String command) throws IOException {
        long length = number(connection.call(lengthCommand, key));
        List<Frame> reply = connection.call(command, key, after.isEmpty() ? BEGIN : after, "COUNT", count(length)).items();
        List<Frame> items = reply.get(1).items();
        List<List<String>> rows = new ArrayList<>();
        for (int i = 0; i + columns.size() <= items.size(); i += columns.size()) {
            rows.add(items.subList(i, i + columns.size()).stream().map(ValueReader::shown).toList());
        }
        return Part.table(length, columns, rows, next(reply));
    }

    /** The cursor of a reply to a SCAN command; empty at the end. */
    private static String next(List<Frame> reply) {
        String cursor = reply.getFirst().text();
        return cursor.equals(BEGIN) ? "" : cursor;
    }

    private Part stream() throws IOException {
        long length = number(connection.call("XLEN", key));
        long count = count(length);
        List<List<String>> rows = new ArrayList<>();
        for (Frame entry : connection.call("XRANGE", key, after.isEmpty() ? "-" : "(" + after, "+", "COUNT", count).items()) {
            rows.add(List.of(entry.items().getFirst().text(), pairs(entry.items().get(1).items())));
        }
        return Part.table(length, List.of("ID", "Fields"), rows, rows.size() == count ? rows.getLast().getFirst() : "");
    }

    /** Names and values that follow each other, a line for each pair. */
    private static String pairs(List<Frame> words) {
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i + 1 < words.size(); i += 2) {
            lines.append(lines.isEmpty() ? "" : "\n").append(shown(words.get(i))).append(": ").append(shown(words.get(i + 1)));
        }
        return lines.toString();
    }

    /** The elements of an array with their indexes, without the empty ones. */
    private Part array() throws IOException {
        long length = number(connection.call("ARCOUNT", key));
        long count = count(length);
        List<Frame> items = connection.call(
                "ARSCAN", key, after.isEmpty() ? BEGIN : after, connection.text("ARLEN", key), "LIMIT", count).items();
        List<List<String>> rows = new ArrayList<>();
        items.forEach(item -> rows.add(List.of(item.items().getFirst().text(), shown(item.items().getLast()))));
        return Part.table(length, List.of("Index", "Element"), rows,
                rows.size() < count ? "" : Long.toUnsignedString(Long.parseUnsignedLong(rows.getLast().getFirst()) + 1));
    }

    /** The elements of a vector set with their attributes. The vectors themselves are numbers that tell nothing to people. */
    private Part vectors() throws IOException {
        long length = number(connection.call("VCARD", key));
        long count = count(length);
        byte[] start = after.isEmpty() ? new byte[] {'-'} : after.getBytes(StandardCharsets.ISO_8859_1);
        List<Frame> elements = connection.call("VRANGE", key, start, "+", count).items();
        List<Frame> attributes = connection.callAll(
                elements.stream().map(element -> new Object[] {"VGETATTR", key, ((Frame.Bulk) element).bytes()}).toList());
        List<List<String>> rows = new ArrayList<>();
        for (int i = 0; i < elements.size(); i++) {
            rows.add(List.of(shown(elements.get(i)), attributes.get(i) instanceof Frame.Bulk json ? shown(json) : ""));
        }
        String dimensions = "Element (" + connection.text("VDIM", key) + " dimensions)";
        return Part.table(length, List.of(dimensions, "Attributes"), rows, rows.size() < count ? "" : "(" + elements.getLast().text());
    }

    /** The paths of a path hash, each with some of its fields. */
    private Part paths() throws IOException {
        long length = number(connection.call("PHPATHCOUNT", key));
        List<Frame> reply = connection.call("PHPATHSCAN", key, after.isEmpty() ? BEGIN : after, "COUNT", Math.max(1, fitting(length)))
                .items();
        List<Frame> paths = reply.get(1).items();
        List<Frame> fields = connection.callAll(paths.stream()
                .map(path -> new Object[] {"PHSCAN", key, ((Frame.Bulk) path).bytes(), BEGIN, "COUNT", FIELDS_SHOWN}).toList());
        List<List<String>> rows = new ArrayList<>();
        for (int i = 0; i < paths.size(); i++) {
            List<Frame> found = fields.get(i).items();
            rows.add(List.of(shown(paths.get(i)), pairs(found.get(1).items()) + (next(found).isEmpty() ? "" : "\n…")));
        }
        return Part.table(length, List.of("Path", "Fields"), rows, next(reply));
    }

    /** What a command tells about a value that has no elements to show. */
    private Part figures(String command) throws IOException {
        List<List<String>> rows = new ArrayList<>();
        Replies.map(connection.call(command, key)).forEach((name, value) -> rows.add(List.of(name, ReadableText.line(value))));
        return Part.table(-1, List.of("Property", "Value"), rows, "");
    }

    static long number(Frame reply) {
        return reply instanceof IntegerFrame(long value) ? value : -1;
    }

    private static String shown(Frame element) {
        return ReadableText.shortened(ReadableText.of(element), ELEMENT_CHARACTERS_SHOWN);
    }
}
