package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds keys by a pattern on all primaries, one after the other, with SCAN. An answer has the keys that were found within a
 * moment, and the place at which the next request goes on. Pauses between the commands leave the nodes to their clients.
 */
record KeySearch(Access access, Supplier<Picture> picture) implements Route {

    private static final int KEYS_PER_ANSWER = 100;
    private static final int KEYS_PER_SCAN = 500;
    private static final long ANSWER_NS = 700_000_000L;
    private static final long PAUSE_MS = 5;
    private static final String BEGIN = "0";

    /** @param name the bytes of the key in base64 */
    record Key(String name, String text, String type, int database) {}

    /** Where a search goes on: in a database of a node, at a cursor of SCAN. */
    private record Place(String node, int database, String cursor) {

        /** Reads {@code node:database:cursor}; an empty text is the beginning. */
        static Place parse(String text) {
            String[] parts = text.split(":", 3);
            return parts.length < 3 ? new Place("", 0, BEGIN) : new Place(parts[0], Integer.parseInt(parts[1]), parts[2]);
        }

        @Override
        public String toString() {
            return node + ":" + database + ":" + cursor;
        }
    }

    /**
     * @param after where to go on; empty if all nodes have been searched
     * @param notice the nodes whose keys are missing because they do not answer
     */
    record Document(List<Key> keys, String after, String notice) {}

    @Override
    public Document answer(Map<String, String> parameters) throws IOException {
        Place place = Place.parse(parameters.getOrDefault("after", ""));
        List<Key> keys = new ArrayList<>();
        long endNs = System.nanoTime() + ANSWER_NS;
        Optional<NodePicture> node = nodeFrom(place.node(), true);
        while (node.isPresent()) {
            // a node that has left is replaced by the next one
            Place at = node.get().id().equals(place.node()) ? place : new Place(node.get().id(), 0, BEGIN);
            Optional<NodePicture> next = nodeFrom(node.get().id(), false);
            try (Connection connection = Connection.open(node.get().address(), access)) {
                List<Integer> databases = databases(node.get(), at.database());
                for (int database : databases) {
                    String cursor = database == at.database() ? at.cursor() : BEGIN;
                    if (database > 0) {
                        connection.call("SELECT", database);
                    }
                    boolean enough;
                    do {
                        List<Frame> reply = connection.call(scan(cursor, parameters)).items();
                        cursor = reply.getFirst().text();
                        Map<String, byte[]> found = new LinkedHashMap<>();
                        reply.get(1).items().forEach(key -> found.put(encoded(key), ((Frame.Bulk) key).bytes()));
                        keys.addAll(withTypes(connection, found, database));
                        Deadline.pause(PAUSE_MS);
                        enough = keys.size() >= KEYS_PER_ANSWER || System.nanoTime() >= endNs;
                    } while (!cursor.equals(BEGIN) && !enough);
                    boolean end = cursor.equals(BEGIN);
                    if (enough && !(end && next.isEmpty() && databases.getLast() == database)) {
                        return new Document(keys, new Place(node.get().id(), end ? database + 1 : database, cursor).toString(), notice());
                    }
                }
            }
            node = next;
        }
        return new Document(keys, "", notice());
    }

    /** The databases of a node that have keys, from one on. */
    private static List<Integer> databases(NodePicture node, int first) {
        return Stream.concat(Stream.of(0), Databases.withKeys(node.sample().info()).stream())
                .distinct().filter(database -> database >= first).sorted().toList();
    }

    private String notice() {
        return picture.get().nodes().stream().filter(node -> node.problem() != null && !node.slots().isEmpty())
                .map(node -> "the keys of " + node.address() + " are missing, because it does not answer")
                .collect(Collectors.joining("; "));
    }

    /** The nodes are searched in the order of their IDs, so that the search can go on although others joined or left. */
    private Optional<NodePicture> nodeFrom(String id, boolean inclusive) {
        return picture.get().owners().stream().sorted(Comparator.comparing(NodePicture::id))
                .filter(node -> node.id().compareTo(id) > (inclusive ? -1 : 0)).findFirst();
    }

    private static Object[] scan(String cursor, Map<String, String> parameters) {
        List<Object> command = new ArrayList<>(List.of(
                "SCAN", cursor, "MATCH", parameters.getOrDefault("match", "*"), "COUNT", KEYS_PER_SCAN));
        String type = parameters.getOrDefault("type", "");
        if (!type.isEmpty()) {
            command.addAll(List.of("TYPE", type));
        }
        return command.toArray();
    }

    /** The keys with their types. A key that was deleted meanwhile is left out. */
    private static List<Key> withTypes(Connection connection, Map<String, byte[]> names, int database) throws IOException {
        List<Frame> types = connection.callAll(names.values().stream().map(name -> new Object[] {"TYPE", name}).toList());
        List<Key> keys = new ArrayList<>();
        int next = 0;
        for (Map.Entry<String, byte[]> name : names.entrySet()) {
            String type = types.get(next++).text();
            if (!type.equals("none")) {
                keys.add(new Key(name.getKey(), ReadableText.of(name.getValue(), false), type, database));
            }
        }
        return keys;
    }

    static String encoded(Frame key) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(key instanceof Frame.Bulk(byte[] bytes)
                ? bytes : key.text().getBytes(StandardCharsets.ISO_8859_1));
    }
}
