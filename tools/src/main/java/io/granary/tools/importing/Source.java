package io.granary.tools.importing;

import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.client.Identity;
import io.granary.tools.client.Payloads;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.MemoryLimit;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The server whose keys are imported. For one thread. */
final class Source implements AutoCloseable {

    private static final String SCANNED_AT_ONCE = "1000";
    private static final long NO_EXPIRY = -1;
    /** The first version of Redis that can delete large values in the background. */
    private static final int UNLINK_SINCE = 4;
    /** The default number of databases. */
    private static final int PROBED_DATABASES = 16;

    private final Connection connection;
    private final Payloads payloads;
    private final InfoText info;
    /** Null if the server keeps its keys. */
    private final @Nullable UnfinishedKeys unfinished;
    private boolean knowsBless = true;
    private boolean knowsLimits = true;
    private String cursor = "0";

    /** @param keepsKeys whether the server keeps the keys that were sent */
    Source(Address server, Access access, boolean keepsKeys) throws IOException {
        connection = Connection.open(server, access);
        try {
            info = InfoText.parse(connection.text("INFO"));
            unfinished = keepsKeys ? null : new UnfinishedKeys(connection);
            payloads = new Payloads(server.expecting(new Identity.RunId(info.text("run_id"))), access);
        } catch (IOException | RuntimeException failure) {
            connection.close();
            throw failure;
        }
    }

    /** The connection for other commands. */
    Connection connection() {
        return connection;
    }

    Payloads payloads() {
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
        payloads.select(database);
        cursor = "0";
    }

    /** The next keys of the database. The last call for a database returns true from {@link #isScanned} afterwards. */
    List<byte[]> nextKeys() throws IOException {
        List<Frame> page = connection.call("SCAN", cursor, "COUNT", SCANNED_AT_ONCE).items();
        cursor = page.getFirst().text();
        List<byte[]> keys = new ArrayList<>();
        page.getLast().items().forEach(key -> keys.add(key.text().getBytes(StandardCharsets.ISO_8859_1)));
        keys.removeIf(UnfinishedKeys::isTheSet);
        return keys;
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

    /** How long a key still had to live at a moment. */
    record Lifetime(long leftMs, long atNanos) {

        boolean isLimited() {
            return leftMs >= 0;
        }
    }

    /** Reads the lifetimes of keys. From now on, the server notices if one of the keys changes. */
    List<Lifetime> watch(List<byte[]> keys) throws IOException {
        List<Object[]> commands = new ArrayList<>();
        if (unfinished != null) {
            List<Object> watch = new ArrayList<>(List.of("WATCH"));
            watch.addAll(keys);
            commands.add(watch.toArray());
        }
        keys.forEach(key -> commands.add(new Object[] {"PTTL", key}));
        List<Frame> replies = connection.callAll(commands);
        long now = System.nanoTime();
        List<Lifetime> lifetimes = new ArrayList<>();
        for (Frame reply : replies) {
            if (ErrorReply.check(reply) instanceof IntegerFrame(long leftMs)) {
                lifetimes.add(new Lifetime(leftMs < 0 ? NO_EXPIRY : leftMs, now));
            }
        }
        return lifetimes;
    }

    /** The commands that give the keys what their payloads lack: protection from eviction (BLESS), and limits (LIMIT). */
    List<Object[]> notes(List<byte[]> keys) throws IOException {
        List<Object[]> notes = new ArrayList<>();
        if (knowsBless) {
            List<Frame> replies = connection.callAll(keys.stream().map(key -> new Object[] {"BLESS", "GET", key}).toList());
            knowsBless = replies.stream().noneMatch(Source::isUnknown);
            for (int i = 0; i < replies.size(); i++) {
                if (replies.get(i) instanceof Frame.Array(List<Frame> flags) && !flags.isEmpty()) {
                    notes.add(new Object[] {"BLESS", "SET", keys.get(i), flags.getFirst().text()});
                }
            }
        }
        if (knowsLimits) {
            List<Frame> replies = connection.callAll(keys.stream().map(key -> new Object[] {"GETLIMIT", key}).toList());
            knowsLimits = replies.stream().noneMatch(Source::isUnknown);
            for (int i = 0; i < replies.size(); i++) {
                if (replies.get(i) instanceof Frame.Array(List<Frame> limit) && limit.size() == 2) {
                    notes.add(new Object[] {"LIMIT", keys.get(i), limit.getFirst().text(), limit.getLast().text()});
                }
            }
        }
        return notes;
    }

    private static boolean isUnknown(Frame reply) {
        return reply instanceof ErrorFrame error && (ErrorText.UNKNOWN_COMMAND.isIn(error.message()) || error.code().equals("NOPERM"));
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
