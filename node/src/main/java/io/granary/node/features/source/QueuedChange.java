package io.granary.node.features.source;

import static io.granary.node.config.Latin1.bytes;

import io.granary.resp.Frame;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
import io.granary.sources.Row;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A change as it stands in the queue of a source: a request of Redis's protocol with the version, the kind of the value, and the value.
 *
 * @param row the new value; null if the key was deleted
 * @param writable false if the key has a value that the source cannot have, such as a list
 */
record QueuedChange(long version, @Nullable Row row, boolean writable) {

    private static final String DELETED = "deleted";
    private static final String STRING = "string";
    private static final String HASH = "hash";
    private static final String OTHER = "other";
    /** Where the version ends at the latest. */
    private static final int VERSION_BYTES_MAX = 48;

    byte[] encode() {
        List<byte[]> words = new ArrayList<>();
        words.add(bytes(Long.toString(version)));
        switch (row) {
            case null -> words.add(bytes(writable ? DELETED : OTHER));
            case Row.Text(byte[] value) -> {
                words.add(bytes(STRING));
                words.add(value);
            }
            case Row.Fields(Map<String, byte[]> fields) -> {
                words.add(bytes(HASH));
                fields.forEach((field, value) -> {
                    words.add(field.getBytes(StandardCharsets.UTF_8));
                    words.add(value);
                });
            }
        }
        return RequestEncoder.encode(words.toArray(byte[][]::new));
    }

    /** The version of a change that is an argument of a request; 0 if a client has damaged it. */
    static long version(Request request, int argument) {
        int length = Math.min(request.length(argument), VERSION_BYTES_MAX);
        return version(request.bytes().asSlice(request.offset(argument), length).toArray(ValueLayout.JAVA_BYTE));
    }

    /** The version of an encoded change; 0 if a client has damaged it. */
    static long version(byte[] entry) {
        String head = new String(entry, 0, Math.min(entry.length, VERSION_BYTES_MAX), StandardCharsets.ISO_8859_1);
        List<String> lines = head.lines().toList();
        try {
            return lines.size() > 2 ? Long.parseLong(lines.get(2)) : 0;
        } catch (NumberFormatException _) {
            return 0;
        }
    }

    /** @throws IllegalStateException if a client has damaged the entry */
    static QueuedChange decode(byte[] entry) {
        List<Frame> words = Frame.of(entry).items();
        long version = Long.parseLong(words.getFirst().text());
        return switch (words.get(1).text()) {
            case DELETED -> new QueuedChange(version, null, true);
            case STRING -> new QueuedChange(version, new Row.Text(((Frame.Bulk) words.get(2)).bytes()), true);
            case HASH -> new QueuedChange(version, fields(words.subList(2, words.size())), true);
            default -> new QueuedChange(version, null, false);
        };
    }

    private static Row.Fields fields(List<Frame> pairs) {
        Map<String, byte[]> fields = new LinkedHashMap<>();
        for (int i = 0; i + 1 < pairs.size(); i += 2) {
            fields.put(new String(((Frame.Bulk) pairs.get(i)).bytes(), StandardCharsets.UTF_8), ((Frame.Bulk) pairs.get(i + 1)).bytes());
        }
        return new Row.Fields(fields);
    }
}
