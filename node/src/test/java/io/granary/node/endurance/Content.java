package io.granary.node.endurance;

import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The data of a node, for comparisons.
 *
 * @param digest of all keys, also of those that have expired but were not deleted yet. It does not contain the times of expiry
 * @param expiries these times, by the database and the key
 */
record Content(String digest, Map<String, Long> expiries) {

    static final Comparator<Content> BY_DIGEST = Comparator.comparing(Content::digest);

    private static final Pattern WITH_KEYS = Pattern.compile("db(\\d+):keys=");
    private static final Pattern WITH_EXPIRIES = Pattern.compile("db(\\d+):keys=\\d+,expires=[1-9]");

    static Content of(int port) {
        try (Connection client = Connection.to(port)) {
            String digest = client.ask("DEBUG", "DIGEST").text();
            Map<String, Long> expiries = new TreeMap<>();
            forEachDatabase(client, WITH_EXPIRIES, (name, keys) -> {
                List<Frame> times = askForEach(client, keys, "PEXPIRETIME");
                for (int i = 0; i < keys.size(); i++) {
                    if (times.get(i) instanceof Frame.IntegerFrame(long time) && time > 0) {
                        expiries.put(name + keys.get(i).text(), time);
                    }
                }
            });
            return new Content(digest, expiries);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Selects each database whose line in INFO matches. The visitor gets a prefix that names the database, and its keys. */
    private static void forEachDatabase(Connection client, Pattern line, BiConsumer<String, List<Frame>> visitor) {
        client.ask("READONLY");
        line.matcher(client.ask("INFO", "keyspace").text()).results().map(found -> found.group(1)).forEach(database -> {
            if (!client.ask("SELECT", database).isError() && client.ask("KEYS", "*") instanceof Frame.Array all) {
                visitor.accept(database + ":", all.items());
            }
        });
    }

    private static List<Frame> askForEach(Connection client, List<Frame> keys, String... command) {
        return client.askAll(keys.stream().map(key -> Stream.concat(Stream.of(command).map(Frame.Bulk::of), Stream.of((Frame.Bulk) key))
                .map(Frame.Bulk::bytes).toList()).toList());
    }

    /** Two equal errors prove nothing. */
    boolean isSameAs(Content other) {
        return isDigest(digest) && equals(other);
    }

    static boolean isDigest(String reply) {
        return reply.matches("\\p{XDigit}{40}");
    }

    /** Names the keys that differ between two nodes, except those that have expired. */
    static String difference(int one, int other) {
        Map<String, String> first = keysOf(one);
        Map<String, String> second = keysOf(other);
        return "these keys differ: " + Stream.concat(first.keySet().stream(), second.keySet().stream()).distinct()
                .filter(key -> !Objects.equals(first.get(key), second.get(key))).toList();
    }

    /** The digest and the expiry of each key. */
    private static Map<String, String> keysOf(int port) {
        try (Connection client = Connection.to(port)) {
            Map<String, String> found = new TreeMap<>();
            forEachDatabase(client, WITH_KEYS, (name, keys) -> {
                List<Frame> digests = askForEach(client, keys, "DEBUG", "DIGEST-VALUE");
                List<Frame> times = askForEach(client, keys, "PEXPIRETIME");
                for (int i = 0; i < keys.size(); i++) {
                    found.put(name + keys.get(i).text(), digests.get(i) + " " + times.get(i));
                }
            });
            return found;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public String toString() {
        return "digest " + digest + " with " + expiries.size() + " expiries of hash " + expiries.hashCode();
    }
}
