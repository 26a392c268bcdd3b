package io.granary.node.endurance;

import io.granary.resp.Frame;
import io.granary.slots.transcript.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The data of a node, for comparisons.
 *
 * @param digest of all keys, also of those that have expired but were not deleted yet. It does not contain the times of expiry
 * @param expiries these times, for the keys of database 0
 */
record Content(String digest, Map<String, Long> expiries) {

    static final Comparator<Content> BY_DIGEST = Comparator.comparing(Content::digest);

    private static final byte[] PEXPIRETIME = "PEXPIRETIME".getBytes(StandardCharsets.US_ASCII);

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
        client.ask("READONLY");
        List<Frame> keys = client.ask("KEYS", "*") instanceof Frame.Array all ? all.items() : List.of();
        List<Frame> times = client.askAll(keys.stream().map(key -> List.of(PEXPIRETIME, ((Frame.Bulk) key).bytes())).toList());
        Map<String, Long> expiries = new TreeMap<>();
        for (int i = 0; i < keys.size(); i++) {
            if (times.get(i) instanceof Frame.IntegerFrame(long time) && time > 0) {
                expiries.put(keys.get(i).text(), time);
            }
        }
        return expiries;
    }

    /** Two equal errors prove nothing. */
    boolean isSameAs(Content other) {
        return isDigest(digest) && equals(other);
    }

    static boolean isDigest(String reply) {
        return reply.matches("\\p{XDigit}{40}");
    }

    String differenceFrom(Content other) {
        return "the digests are " + digest + " and " + other.digest + ", and these expiries differ: "
                + Stream.concat(expiries.entrySet().stream(), other.expiries.entrySet().stream())
                        .filter(each -> !expiries.entrySet().contains(each) || !other.expiries.entrySet().contains(each)).toList();
    }

    @Override
    public String toString() {
        return "digest " + digest + " with " + expiries.size() + " expiries of hash " + expiries.hashCode();
    }
}
