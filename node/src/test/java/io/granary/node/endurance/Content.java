package io.granary.node.endurance;

import io.granary.resp.Frame;
import io.granary.slots.transcript.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The data of a node, for comparisons.
 *
 * @param digest of all keys, also of those that have expired but were not deleted yet. It does not contain the times of expiry
 * @param expiries these times, for the keys of database 0
 */
record Content(String digest, Map<String, Long> expiries) {

    static final Comparator<Content> BY_DIGEST = Comparator.comparing(Content::digest);

    static Content of(int port) {
        try (Connection client = Connection.to(port)) {
            String digest = client.ask("DEBUG", "DIGEST").text();
            boolean expires = Health.numbers(client.ask("INFO", "keyspace").text(), "db0:keys=\\d+,expires=").anyMatch(keys -> keys > 0);
            return new Content(digest, expires ? expiries(client) : Map.of());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static Map<String, Long> expiries(Connection client) {
        List<Frame> keys = keys(client);
        List<Frame> times = askForEach(client, keys, "PEXPIRETIME");
        Map<String, Long> expiries = new TreeMap<>();
        for (int i = 0; i < keys.size(); i++) {
            if (times.get(i) instanceof Frame.IntegerFrame(long time) && time > 0) {
                expiries.put(keys.get(i).text(), time);
            }
        }
        return expiries;
    }

    private static List<Frame> keys(Connection client) {
        client.ask("READONLY");
        return client.ask("KEYS", "*") instanceof Frame.Array all ? all.items() : List.of();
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

    /** Names the keys of database 0 that differ between two nodes, except those that have expired. */
    static String difference(int one, int other) {
        Map<String, String> first = keysOf(one);
        Map<String, String> second = keysOf(other);
        return "these keys differ: " + Stream.concat(first.keySet().stream(), second.keySet().stream()).distinct()
                .filter(key -> !Objects.equals(first.get(key), second.get(key))).toList();
    }

    /** The digest and the expiry of each key. */
    private static Map<String, String> keysOf(int port) {
        try (Connection client = Connection.to(port)) {
            List<Frame> keys = keys(client);
            List<Frame> digests = askForEach(client, keys, "DEBUG", "DIGEST-VALUE");
            List<Frame> times = askForEach(client, keys, "PEXPIRETIME");
            return IntStream.range(0, keys.size()).boxed()
                    .collect(Collectors.toMap(i -> keys.get(i).text(), i -> digests.get(i) + " " + times.get(i)));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public String toString() {
        return "digest " + digest + " with " + expiries.size() + " expiries of hash " + expiries.hashCode();
    }
}
