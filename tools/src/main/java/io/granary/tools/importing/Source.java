package io.granary.tools.importing;

import io.granary.node.config.Latin1;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.Identity;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.MemoryLimit;
import io.granary.tools.loader.LoadedKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The server whose keys are imported. For one thread. */
final class Source implements AutoCloseable {

    private static final String SCANNED_AT_ONCE = "1000";
    /** The first version of Redis that can delete large values in the background. */
    private static final int UNLINK_SINCE = 4;
    /** The default number of databases. */
    private static final int PROBED_DATABASES = 16;

    private final Connection connection;
    /** Reads the values, while the other connection watches their keys. */
    private final Connection payloads;
    private final InfoText info;
    /** Null if the server keeps its keys. */
    private final @Nullable UnfinishedKeys unfinished;
    private String cursor = "0";

    /** @param keepsKeys whether the server keeps the keys that were sent */
    Source(Address server, Access access, boolean keepsKeys) throws IOException {
        connection = Connection.open(server, access);
        try {
            info = InfoText.parse(connection.text("INFO"));
            unfinished = keepsKeys ? null : new UnfinishedKeys(connection);
            payloads = Connection.open(server.expecting(new Identity.RunId(info.text("run_id"))), access);
        } catch (IOException | RuntimeException failure) {
            connection.close();
            throw failure;
        }
    }

    /** The connection for other commands. */
    Connection connection() {
        return connection;
    }

    Connection payloads() {
        return payloads;
    }

    InfoText info() {
        return info;
    }

    /** Null if the server keeps its keys. */
    @Nullable UnfinishedKeys unfinished() {
        return unfinished;
    }

    /**
     * Whether the server hides keys, libraries or indexes from the user. Granary omits them from its lists without an error, so this asks
     * in each database for a random name, which only a pattern for all keys matches.
     */
    boolean hidesData() throws IOException {
        if (info.text("granary_version").isEmpty()) {
            return false;
        }
        Object[] probe = {"PTTL", UUID.randomUUID().toString()};
        List<Object[]> commands = new ArrayList<>();
        for (int database = PROBED_DATABASES - 1; database >= 0; database--) {
            commands.add(new Object[] {"SELECT", database});
            commands.add(probe);
        }
        return connection.callAll(commands).stream().anyMatch(reply -> reply instanceof ErrorFrame error && error.code().equals("NOPERM"));
    }

    /** The databases that have keys, with the numbers of keys. */
    SortedMap<Integer, Long> databases() {
        SortedMap<Integer, Long> databases = new TreeMap<>();
        Databases.withKeys(info).forEach(database -> databases.put(database, Databases.keys(info, database)));
        return databases;
    }

    /** Begins to read the keys of a database. */
    void select(int database) throws IOException {
        connection.call("SELECT", database);
        payloads.call("SELECT", database);
        cursor = "0";
    }

    /** The next keys of the database. The last call for a database returns true from {@link #isScanned} afterwards. */
    List<String> nextKeys() throws IOException {
        List<Frame> page = connection.call("SCAN", cursor, "COUNT", SCANNED_AT_ONCE).items();
        cursor = page.getFirst().text();
        return page.getLast().items().stream().map(Frame::text).filter(key -> !UnfinishedKeys.isTheSet(Latin1.bytes(key))).distinct()
                .toList();
    }

    boolean isScanned() {
        return cursor.equals("0");
    }

    /** The uncompressed memory of each key. A server that does not tell it gives all keys the same share of its data. */
    List<Long> sizes(List<byte[]> keys) throws IOException {
        double expansion = Math.max(1, (double) MemoryLimit.plainDataBytes(info) / Math.max(1, MemoryLimit.dataBytes(info)));
        long mean = MemoryLimit.plainDataBytes(info) / Math.max(1, Databases.keys(info));
        return connection.callAll(keys.stream().map(key -> new Object[] {"MEMORY", "USAGE", key}).toList()).stream()
                .map(reply -> reply instanceof IntegerFrame(long bytes) ? (long) (bytes * expansion) : reply.isError() ? mean : 0)
                .toList();
    }

    /**
     * Reads the lifetimes of keys. From now on, the server notices if one of the keys changes.
     *
     * @param clockMs the time of the target, by which the keys expire
     */
    List<LoadedKey> watch(List<String> names, LongSupplier clockMs) throws IOException {
        List<LoadedKey> keys = names.stream().map(name -> new LoadedKey(Latin1.bytes(name))).toList();
        List<Object[]> commands = new ArrayList<>();
        if (unfinished != null && !keys.isEmpty()) {
            commands.add(Stream.concat(Stream.of("WATCH"), keys.stream().map(LoadedKey::name)).toArray());
        }
        keys.forEach(key -> commands.add(new Object[] {"PTTL", key.name()}));
        List<Frame> replies = connection.callAll(commands);
        long nowMs = clockMs.getAsLong();
        int first = replies.size() - keys.size();
        for (int i = 0; i < replies.size(); i++) {
            if (ErrorReply.check(replies.get(i)) instanceof IntegerFrame(long leftMs) && leftMs >= 0) {
                keys.get(i - first).expireAt(nowMs + leftMs);
            }
        }
        return keys;
    }

    /** Runs commands whose first argument is a key, and watches each key directly after its command. */
    List<Frame> callAndWatch(List<Object[]> commands) throws IOException {
        if (unfinished == null) {
            return connection.callAll(commands);
        }
        List<Object[]> pairs = new ArrayList<>();
        for (Object[] command : commands) {
            pairs.add(command);
            pairs.add(new Object[] {"WATCH", command[1]});
        }
        List<Frame> all = connection.callAll(pairs);
        List<Frame> replies = new ArrayList<>();
        for (int i = 0; i < all.size(); i += 2) {
            replies.add(all.get(i));
            ErrorReply.check(all.get(i + 1));
        }
        return replies;
    }

    /** Deletes keys that have arrived, unless one of those that are watched has changed. Returns whether it has deleted them. */
    boolean remove(List<byte[]> keys) throws IOException {
        if (unfinished == null) {
            return true;
        }
        if (keys.isEmpty()) {
            connection.call("UNWATCH");
            return true;
        }
        String version = info.text("redis_version");
        boolean unlinks = version.matches("\\d{1,4}\\..*") && Integer.parseInt(version.substring(0, version.indexOf('.'))) >= UNLINK_SINCE;
        List<Object> removal = new ArrayList<>(List.of(unlinks ? "UNLINK" : "DEL"));
        removal.addAll(keys);
        List<Object[]> transaction = new ArrayList<>(List.of(new Object[] {"MULTI"}, removal.toArray()));
        transaction.addAll(unfinished.finishing(keys));
        transaction.add(new Object[] {"EXEC"});
        List<Frame> replies = connection.callAll(transaction);
        for (Frame reply : replies) {
            ErrorReply.check(reply);
        }
        return replies.getLast() instanceof Frame.Array;
    }

    @Override
    public void close() throws IOException {
        payloads.close();
        connection.close();
    }
}
