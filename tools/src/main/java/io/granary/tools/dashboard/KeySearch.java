package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.NodeDatabase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Finds keys by their name or by a pattern in all databases of all primaries, one after the other, with SCAN. An answer has the keys that
 * were found within a moment, and the place at which the next request goes on. Pauses between the commands leave the nodes to their
 * clients.
 */
record KeySearch(Access access, Supplier<Picture> picture) implements Route {

    private static final int KEYS_PER_ANSWER = 100;
    private static final int KEYS_PER_SCAN = 500;
    private static final long ANSWER_MS = 700;
    private static final long PAUSE_MS = 5;
    private static final String BEGIN = "0";

    /** Where a search goes on: in a database of a node, at a cursor of SCAN. */
    private record Place(String node, NodeDatabase database, String cursor) {

        static final Place START = new Place("", NodeDatabase.FIRST, BEGIN);

        /** Reads {@code node:server:database:cursor}; an empty text is the beginning. */
        static Place parse(String text) {
            String[] parts = text.split(":", 4);
            return parts.length < 4 ? START
                    : new Place(parts[0], new NodeDatabase(Integer.parseInt(parts[1]), Integer.parseInt(parts[2])), parts[3]);
        }

        @Override
        public String toString() {
            return node + ":" + database.server() + ":" + database.number() + ":" + cursor;
        }
    }

    /**
     * @param after where to go on; empty if all nodes have been searched
     * @param problems the reasons why keys are missing
     */
    record Document(Set<Key> keys, String after, List<String> problems) {}

    @Override
    public Document answer(Map<String, String> parameters) throws IOException {
        Picture now = picture.get();
        Place from = Place.parse(parameters.getOrDefault("after", ""));
        SearchText text = new SearchText(parameters.getOrDefault("match", "*"));
        String type = parameters.getOrDefault("type", "");
        List<String> problems = new ArrayList<>(now.missingKeys());
        Set<Key> keys = new LinkedHashSet<>();
        if (from.equals(Place.START)) {
            // as a pattern, a name such as list[0] does not match itself
            KeyLookup.named(text.name(), now, access, problems::add).stream()
                    .filter(key -> type.isEmpty() || key.type().equals(type)).forEach(keys::add);
        }
        Deadline deadline = Deadline.inMs(ANSWER_MS);
        boolean enough = false;
        for (NodePicture node : nodesFrom(from.node(), now)) {
            Place first = node.id().equals(from.node()) ? from : Place.START;
            for (NodeDatabase database : NodeDatabase.withKeys(node.address(), access, problems::add)) {
                if (database.compareTo(first.database()) < 0) {
                    continue;
                }
                String cursor = database.equals(first.database()) ? first.cursor() : BEGIN;
                try (Connection connection = database.connect(node.address(), access)) {
                    do {
                        if (enough) {
                            return new Document(keys, new Place(node.id(), database, cursor).toString(), problems);
                        }
                        List<Frame> reply = connection.call(scan(cursor, text, type)).items();
                        cursor = reply.getFirst().text();
                        keys.addAll(withTypes(connection, reply.get(1).items(), database));
                        Deadline.pause(PAUSE_MS);
                        enough = keys.size() >= KEYS_PER_ANSWER || deadline.passed();
                    } while (!cursor.equals(BEGIN));
                }
            }
        }
        return new Document(keys, "", problems);
    }

    /** The nodes are searched in the order of their IDs, so that the search can go on although others joined or left. */
    private static List<NodePicture> nodesFrom(String id, Picture picture) {
        return picture.owners().stream().filter(node -> node.id().compareTo(id) >= 0).sorted(Comparator.comparing(NodePicture::id))
                .toList();
    }

    private static Object[] scan(String cursor, SearchText text, String type) {
        List<Object> command = new ArrayList<>(List.of("SCAN", cursor, "MATCH", text.pattern(), "COUNT", KEYS_PER_SCAN));
        if (!type.isEmpty()) {
            command.addAll(List.of("TYPE", type));
        }
        return command.toArray();
    }

    /** The keys with their types. A key that was deleted meanwhile, or whose slot has moved away, is left out. */
    private static List<Key> withTypes(Connection connection, List<Frame> found, NodeDatabase database) throws IOException {
        List<byte[]> names = found.stream().map(name -> ((Frame.Bulk) name).bytes()).toList();
        List<Frame> types = connection.callAll(names.stream().map(name -> new Object[] {"TYPE", name}).toList());
        List<Key> keys = new ArrayList<>();
        for (int i = 0; i < names.size(); i++) {
            String type = switch (types.get(i)) {
                case Frame.ErrorFrame error -> error.code().equals("MOVED") ? "none" : "unknown";
                case Frame reply -> reply.text();
            };
            if (!type.equals("none")) {
                keys.add(Key.of(names.get(i), type, database));
            }
        }
        return keys;
    }
}
