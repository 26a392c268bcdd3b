package io.granary.tools.importing;

import io.granary.resp.Frame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * The names of the keys that an import has begun to move, in a set at the server. A name leaves the set in the transaction that deletes its
 * key. So a key on both sides is one key only if the set has its name. Otherwise a client may have created it anew after the first one had
 * moved, as happens with counters, and equal values prove nothing.
 *
 * <p>If the server refuses the set, the import still works. Only the keys of an interrupted batch then need {@code --replace}.
 */
final class UnfinishedKeys {

    private static final byte[] SET = "__granary:importing".getBytes(StandardCharsets.US_ASCII);

    private final Connection server;
    /** Whether this user may remove names. Otherwise the set has no meaning. */
    private final boolean allowed;

    /** @param server its selected database has the set */
    UnfinishedKeys(Connection server) throws IOException {
        this.server = server;
        allowed = !ask(removal(List.of(SET))).isError();
    }

    static boolean isTheSet(byte[] key) {
        return Arrays.equals(key, SET);
    }

    /** Notes keys that the cluster does not have, before they are sent. */
    void add(List<byte[]> keys) throws IOException {
        if (allowed && !keys.isEmpty()) {
            ask(request("SADD", keys));
        }
    }

    /** Forgets keys that the cluster has refused. */
    void remove(List<byte[]> keys) throws IOException {
        if (allowed && !keys.isEmpty()) {
            ask(removal(keys));
        }
    }

    boolean contains(byte[] key) throws IOException {
        return allowed && ask(request("SISMEMBER", List.of(key))) instanceof IntegerFrame(long found) && found == 1;
    }

    /** The requests for the transaction that deletes these keys. */
    List<Object[]> finishing(List<byte[]> keys) {
        return allowed ? List.<Object[]>of(removal(keys)) : List.of();
    }

    /** All keys of the database have moved, or were refused. */
    void clear() throws IOException {
        if (allowed) {
            ask(new Object[] {"DEL", SET});
        }
    }

    private static Object[] removal(List<byte[]> keys) {
        return request("SREM", keys);
    }

    private static Object[] request(String command, List<byte[]> keys) {
        return Stream.concat(Stream.of(command, SET), keys.stream()).toArray();
    }

    private Frame ask(Object[] request) throws IOException {
        return server.callAll(List.<Object[]>of(request)).getFirst();
    }
}
