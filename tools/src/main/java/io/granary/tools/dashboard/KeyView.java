package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Shows the value of a key, a part at a time. */
record KeyView(Access access, Supplier<Picture> picture) implements Route {

    /**
     * @param name the bytes of the key in base64
     * @param length this and the next ones are those of the {@link Part}
     */
    record Document(
            String name, String text, String type, String encoding, long ttlMs, long memory, int slot, int database, String node,
            long length, @Nullable String content, int cut, List<String> columns, List<List<String>> rows, String after) {}

    @Override
    public Document answer(Map<String, String> parameters) throws IOException {
        byte[] key = Base64.getUrlDecoder().decode(parameters.getOrDefault("name", ""));
        int slot = Slot.of(key);
        NodePicture owner = picture.get().owners().stream().filter(node -> node.slots().contains(slot)).findFirst()
                .orElseThrow(() -> new IOException("slot " + slot + " has no owner that answers"));
        try (Connection connection = Connection.open(owner.address(), access)) {
            int database = Integer.parseInt(parameters.getOrDefault("database", "0"));
            if (database > 0) {
                connection.call("SELECT", database);
            }
            List<Frame> about = connection.callAll(List.of(new Object[] {"TYPE", key}, new Object[] {"PTTL", key},
                    new Object[] {"MEMORY", "USAGE", key}, new Object[] {"OBJECT", "ENCODING", key}));
            String type = ErrorReply.check(about.getFirst()).text();
            if (type.equals("none")) {
                throw new IOException("the key has expired, or was deleted");
            }
            long memory = ValueReader.number(about.get(2));
            Part part = new ValueReader(connection, key, memory, parameters.getOrDefault("after", "")).read(type);
            return new Document(KeySearch.encoded(new Frame.Bulk(key)), ReadableText.of(key, false), type,
                    about.get(3) instanceof Frame.Bulk encoding ? encoding.text() : "", ValueReader.number(about.get(1)), memory, slot,
                    database, owner.address().toString(), part.length(), part.content(), part.cut(), part.columns(), part.rows(),
                    part.after());
        }
    }
}
