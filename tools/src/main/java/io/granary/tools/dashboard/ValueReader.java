package io.granary.tools.dashboard;

import com.google.common.collect.Lists;
import io.granary.resp.Frame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.Replies;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads a part of the value of one key, with the commands of its type. */
final class ValueReader {

    private static final int STRING_BYTES_SHOWN = 64 * 1024;
    private static final int ELEMENTS_SHOWN = 100;
    /** A node cannot send a part of an element, so fewer elements are asked for where they are large. */
    private static final int ANSWER_BYTES = 4 * 1024 * 1024;
    /** To send a larger element or document, a node would delay its clients. */
    private static final int PREVIEW_MB_MAX = 64;
    private static final int ELEMENT_CHARACTERS_SHOWN = 10_000;
    private static final int VECTOR_NUMBERS_SHOWN = 100_000;
    private static final int FIELDS_SHOWN = 10;
    private static final String BEGIN = "0";

    private static final class TooLargeException extends IOException {
        private static final long serialVersionUID = 1;

        private final long length;

        TooLargeException(long length) {
            this.length = length;
        }
    }

    private final Connection connection;
    private final byte[] key;
    private final long memory;
    private final Map<String, String> parameters;
    private final String after;
    private boolean shortened;

    /**
     * @param memory the bytes that the value takes
     * @param parameters {@code after} is where the last part has ended; {@code from} and {@code to} are the range of a time series
     */
    ValueReader(Connection connection, byte[] key, long memory, Map<String, String> parameters) {
        this.connection = connection;
        this.key = key;
        this.memory = memory;
        this.parameters = parameters;
        this.after = parameters.getOrDefault("after", "");
    }

    /** @param type the reply to TYPE */
    Part read(String type) throws IOException {
        connection.truncateStrings(STRING_BYTES_SHOWN);
        try {
            Part part = ofType(type);
            return !shortened ? part
                    : part.withNotice(String.format(Locale.ROOT, "Long elements end after %,d characters.", ELEMENT_CHARACTERS_SHOWN));
        } catch (TooLargeException tooLarge) {
            return Part.nothing(tooLarge.length, "There is no preview, because the node would have to send more than " + PREVIEW_MB_MAX
                    + " MB at once.");
        } catch (ErrorReply refused) {
            return Part.nothing(-1, "The node does not show the value: " + refused.getMessage());
        }
    }

    private Part ofType(String type) throws IOException {
        return switch (type) {
            case "string" -> string();
            case "list" -> byIndex("LLEN", List.of("Index", "Element"), "LRANGE");
            case "zset" -> byIndex("ZCARD", List.of("Rank", "Score", "Member"), "ZRANGE");
            case "set" -> set();
            case "hash" -> hash();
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
            case "TSDB-TYPE" -> new SeriesReader(connection, key)
                    .read(parameters.getOrDefault("from", ""), parameters.getOrDefault("to", ""), after, ELEMENTS_SHOWN);
            default -> Part.nothing(-1, "The dashboard cannot show values of the type " + type + ".");
        };
    }

    private Part json() throws IOException {
        requirePreview(-1);
        int bytesShown = memory <= ANSWER_BYTES ? ANSWER_BYTES : STRING_BYTES_SHOWN;
        connection.truncateStrings(bytesShown);
        Frame json = connection.call("JSON.GET", key);
        return text(-1, json, json.text().length() == bytesShown ? bytesShown : 0);
    }

    private Part string() throws IOException {
        long length = number(connection.call("STRLEN", key));
        return text(length, connection.call("GETRANGE", key, 0, STRING_BYTES_SHOWN - 1),
                length > STRING_BYTES_SHOWN ? STRING_BYTES_SHOWN : 0);
    }

    private static Part text(long length, Frame value, int cut) {
        String text = ReadableText.value(value);
        // indenting resolves the escapes of JSON, which may stand for invisible characters
        return Part.text(length, cut > 0 ? text : ReadableText.value(JsonText.indented(text)), cut);
    }

    private void requirePreview(long length) throws TooLargeException {
        if (memory / Math.max(1, length) > PREVIEW_MB_MAX * 1024L * 1024) {
            throw new TooLargeException(length);
        }
    }

    /** How many elements to ask for, so that the answer stays small. */
    private long count(long length) throws TooLargeException {
        requirePreview(length);
        return fitting(length);
    }

    private long fitting(long length) {
        return Math.clamp(ANSWER_BYTES * Math.max(1, length) / Math.max(1, memory), 1, ELEMENTS_SHOWN);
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

    private List<Frame> scan(String command, long length) throws IOException {
        return connection.call(command, key, after.isEmpty() ? BEGIN : after, "COUNT", count(length)).items();
    }

    private Part set() throws IOException {
        long length = number(connection.call("SCARD", key));
        List<Frame> reply = scan("SSCAN", length);
        return Part.table(length, List.of("Member"), reply.get(1).items().stream().map(member -> List.of(shown(member))).toList(),
                next(reply));
    }

    private Part hash() throws IOException {
        long length = number(connection.call("HLEN", key));
        List<Frame> reply = scan("HSCAN", length);
        List<List<Frame>> pairs = Lists.partition(reply.get(1).items(), 2);
        return Part.table(length, List.of("Field", "Value"), pairs.stream().map(pair -> pair.stream().map(this::shown).toList()).toList(),
                next(reply)).withTtls(ttlsMs(pairs.stream().map(pair -> bytes(pair.getFirst())).toList()));
    }

    /** Empty if no field expires, as on a server that does not know HPTTL. */
    private List<Long> ttlsMs(List<byte[]> fields) throws IOException {
        List<Object> command = new ArrayList<>(List.of("HPTTL", key, "FIELDS", fields.size()));
        command.addAll(fields);
        List<Long> ttls = new ArrayList<>();
        if (!fields.isEmpty() && connection.callAll(List.<Object[]>of(command.toArray())).getFirst() instanceof Frame.Array reply) {
            reply.items().forEach(ttl -> ttls.add(number(ttl)));
        }
        return ttls.stream().anyMatch(ttl -> ttl >= 0) ? ttls : List.of();
    }

    /** The cursor of a reply to a SCAN command; empty at the end. */
    private static String next(List<Frame> reply) {
        String cursor = reply.getFirst().text();
        return cursor.equals(BEGIN) ? "" : cursor;
    }

    private Part stream() throws IOException {
        long length = number(connection.call("XLEN", key));
        // unlike one long string, the many fields of an entry cannot be truncated while they are read
        if (length > 0 && memory / length > ANSWER_BYTES) {
            return Part.nothing(length, "There is no preview, because the average entry takes more than " + (ANSWER_BYTES >> 20) + " MB.");
        }
        long count = count(length);
        List<List<String>> rows = new ArrayList<>();
        for (Frame entry : connection.call("XRANGE", key, after.isEmpty() ? "-" : "(" + after, "+", "COUNT", count).items()) {
            rows.add(List.of(entry.items().getFirst().text(), pairs(entry.items().get(1).items())));
        }
        return Part.table(length, List.of("ID", "Fields"), rows, rows.size() == count ? rows.getLast().getFirst() : "");
    }

    /** Names and values that follow each other, a line for each pair. */
    private String pairs(List<Frame> words) {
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

    /** The elements of a vector set with their attributes and vectors. */
    private Part vectors() throws IOException {
        long length = number(connection.call("VCARD", key));
        long dimensions = number(connection.call("VDIM", key));
        long count = Math.clamp(VECTOR_NUMBERS_SHOWN / Math.max(1, dimensions), 1, count(length));
        byte[] start = after.isEmpty() ? new byte[] {'-'} : after.getBytes(StandardCharsets.ISO_8859_1);
        List<Frame> elements = connection.call("VRANGE", key, start, "+", count).items();
        List<Frame> attributes = forEach("VGETATTR", elements);
        List<Frame> vectors = forEach("VEMB", elements);
        List<List<String>> rows = new ArrayList<>();
        for (int i = 0; i < elements.size(); i++) {
            rows.add(List.of(shown(elements.get(i)), attributes.get(i) instanceof Frame.Bulk json ? shown(json) : "",
                    vectors.get(i) instanceof Frame.Array(List<Frame> numbers) ? vector(numbers) : ""));
        }
        return Part.table(length, List.of("Element", "Attributes", "Vector (" + dimensions + " dimensions)"), rows,
                rows.size() < count ? "" : "(" + elements.getLast().text());
    }

    private List<Frame> forEach(String command, List<Frame> elements) throws IOException {
        return connection.callAll(elements.stream().map(element -> new Object[] {command, key, bytes(element)}).toList());
    }

    /** A vector set stores 32-bit floats at most, so further digits say nothing. */
    private static String vector(List<Frame> numbers) {
        return numbers.stream().map(number -> Float.toString((float) new Frame.DoubleFrame(number.text()).value()))
                .collect(Collectors.joining(", "));
    }

    /** The paths of a path hash, each with some of its fields. */
    private Part paths() throws IOException {
        long length = number(connection.call("PHPATHCOUNT", key));
        List<Frame> reply = connection.call("PHPATHSCAN", key, after.isEmpty() ? BEGIN : after, "COUNT", fitting(length)).items();
        List<Frame> paths = reply.get(1).items();
        List<Frame> fields = connection.callAll(paths.stream()
                .map(path -> new Object[] {"PHSCAN", key, bytes(path), BEGIN, "COUNT", FIELDS_SHOWN}).toList());
        List<List<String>> rows = new ArrayList<>();
        for (int i = 0; i < paths.size(); i++) {
            List<Frame> found = fields.get(i).items();
            rows.add(List.of(shown(paths.get(i)), pairs(found.get(1).items()) + (next(found).isEmpty() ? "" : "\n…")));
        }
        return Part.table(length, List.of("Path", "Fields"), rows, next(reply));
    }

    /** What a command tells about a value that has no elements to show. */
    private Part figures(String command) throws IOException {
        return Part.table(-1, List.of("Property", "Value"), properties(connection.call(command, key)), "");
    }

    /** A row for each name and value of a reply. */
    static List<List<String>> properties(Frame reply) {
        return Replies.map(reply).entrySet().stream().map(each -> List.of(each.getKey(), ReadableText.line(each.getValue()))).toList();
    }

    static long number(@Nullable Frame reply) {
        return reply instanceof IntegerFrame(long value) ? value : -1;
    }

    private static byte[] bytes(Frame string) {
        return ((Frame.Bulk) string).bytes();
    }

    private String shown(Frame element) {
        String text = ReadableText.value(element);
        shortened |= text.length() > ELEMENT_CHARACTERS_SHOWN;
        return ReadableText.shortened(text, ELEMENT_CHARACTERS_SHOWN);
    }
}
