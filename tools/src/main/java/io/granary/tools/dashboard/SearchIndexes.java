package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.Replies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The search indexes. Each primary knows all of them, and the documents of the whole cluster. */
record SearchIndexes(Access access, Supplier<Picture> picture) implements Route {

    private static final double BYTES_PER_MB = 1024 * 1024;

    /**
     * @param keys the type of the keys and their prefixes
     * @param fields the names of the fields with their types
     * @param indexed the share of the keys that is in the index already, from 0 to 1
     * @param failures documents that are not in the index because a value does not fit a field
     */
    record Index(String name, String keys, String fields, long documents, double memory, double indexed, long failures) {}

    @Override
    public List<Index> answer(Map<String, String> parameters) throws IOException {
        for (NodePicture owner : picture.get().owners()) {
            try (Connection connection = Connection.open(owner.address(), access)) {
                List<Index> indexes = new ArrayList<>();
                for (Frame name : connection.call("FT._LIST").items()) {
                    indexes.add(index(name, Replies.map(connection.call("FT.INFO", ((Frame.Bulk) name).bytes()))));
                }
                indexes.sort(Comparator.comparing(Index::name));
                return Collections.unmodifiableList(indexes);
            } catch (ErrorReply _) {
                // a server without searches, or an index that was deleted meanwhile
            }
        }
        return List.of();
    }

    private static Index index(Frame name, Map<String, Frame> info) {
        Map<String, Frame> definition = Replies.map(info.getOrDefault("index_definition", new Frame.Array(List.of())));
        List<String> fields = new ArrayList<>();
        for (Frame field : info.getOrDefault("attributes", new Frame.Array(List.of())).items()) {
            Map<String, Frame> facts = Replies.map(field);
            fields.add(text(facts, "attribute") + " " + text(facts, "type"));
        }
        return new Index(ReadableText.of(name), text(definition, "key_type") + " " + text(definition, "prefixes"),
                String.join(", ", fields), Math.round(number(info, "num_docs")), number(info, "total_index_memory_sz_mb") * BYTES_PER_MB,
                number(info, "percent_indexed"), Math.round(number(info, "hash_indexing_failures")));
    }

    private static String text(Map<String, Frame> facts, String name) {
        Frame value = facts.get(name);
        return value == null ? "" : ReadableText.line(value);
    }

    private static double number(Map<String, Frame> facts, String name) {
        String text = text(facts, name);
        return text.isEmpty() ? 0 : Double.parseDouble(text);
    }
}
