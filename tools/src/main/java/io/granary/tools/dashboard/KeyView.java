package io.granary.tools.dashboard;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.NodeDatabase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Shows the value of a key, a part at a time. */
record KeyView(Access access, Supplier<Picture> picture) implements Route {

    private static final String GONE = "the key has expired, or was deleted";

    /** @param others the keys with the same name in other databases, if the request has named no database */
    record Document(
            @JsonUnwrapped Key key, String encoding, long ttlMs, long memory, int slot, String node, List<Key> others,
            @JsonUnwrapped Part part) {}

    @Override
    public Document answer(Map<String, String> parameters) throws IOException {
        byte[] name = Key.decoded(parameters.getOrDefault("name", ""));
        String number = parameters.get("database");
        if (number != null) {
            return read(name, new NodeDatabase(Integer.parseInt(parameters.getOrDefault("server", "0")), Integer.parseInt(number)),
                    List.of(), parameters);
        }
        // HOTKEYS does not report the database of a key
        List<String> problems = new ArrayList<>(picture.get().missingKeys());
        List<Key> keys = KeyLookup.named(name, picture.get(), access, problems::add);
        if (keys.isEmpty()) {
            throw new IOException(problems.isEmpty() ? GONE : "the key was not found; " + String.join("; ", problems));
        }
        return read(name, new NodeDatabase(keys.getFirst().server(), keys.getFirst().database()), keys.subList(1, keys.size()), parameters);
    }

    private Document read(byte[] name, NodeDatabase database, List<Key> others, Map<String, String> parameters) throws IOException {
        int slot = database.slotOf(name);
        NodePicture owner = picture.get().owners().stream().filter(node -> node.slots().contains(slot)).findFirst()
                .orElseThrow(() -> new IOException("slot " + slot + " has no owner that answers"));
        try (Connection connection = database.connect(owner.address(), access)) {
            List<Frame> about = connection.callAll(List.of(new Object[] {"TYPE", name}, new Object[] {"PTTL", name},
                    new Object[] {"MEMORY", "USAGE", name}, new Object[] {"OBJECT", "ENCODING", name}));
            String type = ErrorReply.check(about.getFirst()).text();
            if (type.equals("none")) {
                throw new IOException(GONE);
            }
            if (!parameters.getOrDefault("type", type).equals(type)) {
                throw new IOException("the key was replaced by one of another type");
            }
            long memory = ValueReader.number(about.get(2));
            return new Document(Key.of(name, type, database), about.get(3) instanceof Frame.Bulk encoding ? encoding.text() : "",
                    ValueReader.number(about.get(1)), memory, slot, owner.address().toString(), others,
                    new ValueReader(connection, name, memory, parameters).read(type));
        }
    }
}
