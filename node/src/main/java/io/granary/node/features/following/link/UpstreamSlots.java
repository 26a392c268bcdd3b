package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.network.ByteConnection;
import io.granary.node.network.Login;
import io.granary.resp.Frame;
import io.granary.resp.ProtocolException;
import io.granary.resp.RequestEncoder;
import io.granary.slots.Slot;
import io.granary.slots.SlotTags;
import io.granary.slots.keyspace.CollectionLimit;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.packed.NativeBytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads whole slots from a primary of the upstream, with ordinary commands. One transaction reads the values of all keys of a slot and the
 * end of the replication log, so the values are exactly those at this offset. They come last in the reply, and this class holds one of them
 * at a time, off-heap. Not thread-safe.
 */
final class UpstreamSlots implements AutoCloseable {

    /** The names of the keys of a slot may take this fraction of the heap. */
    private static final int HEAP_PARTS_OF_SLOT = 8;
    private static final int DEPTH_MAX = 4;
    /** A slot with more keys is too large for one transaction. */
    private static final int KEYS_MAX = 100_000;
    /** The number of keys that are requested before the first reply is read. */
    private static final int PIPELINED_KEYS = 2000;
    private static final int VERSION_WITH_EXPIRY_TIMES = 700;
    /** The reason if the slot has other keys than a moment ago. */
    static final String BUSY = "clients add and delete keys";
    /** The line before the bytes of a string. */
    private static final String STRING = "\\$\\d{1,10}";
    private static final byte[] DUMP = bytes("DUMP");
    private static final String ANY_KEY = "granary:probe:attributes";
    private static final SlotTags TAGS = new SlotTags();

    private final ByteConnection connection;
    private final NativeBytes payload;
    /** The keys of the last reply whose values have not been read. */
    private final Deque<Name> unread = new ArrayDeque<>();
    private final byte[] lifetime;
    private final boolean hasExpiryTimes;
    private final boolean readsBlessing;
    private final boolean readsLimit;
    private final List<Integer> databases;
    /** The time of the upstream in the last reply. */
    private long nowMs;
    private String reason = "";

    /**
     * The moment at which a slot was read.
     *
     * @param id the replication ID of the upstream
     * @param offset the end of its log
     */
    record Moment(String id, long offset) {}

    /**
     * A key and its value.
     *
     * @param payload as DUMP returns it; valid until the next value is read
     * @param expiryMs since 1970, or -1
     * @param blessed whether the key is protected from eviction.
     */
    record Value(int database, byte[] key, MemorySegment payload, long expiryMs, boolean blessed, @Nullable CollectionLimit limit) {}

    private record Name(int database, byte[] key) {}

    /** The names of the keys in one database. */
    record Names(int database, List<byte[]> keys) {

        boolean equal(Frame other) {
            HashSet<ByteBuffer> mine = new HashSet<>();
            keys.forEach(key -> mine.add(ByteBuffer.wrap(key)));
            HashSet<ByteBuffer> others = new HashSet<>();
            other.items().forEach(key -> others.add(ByteBuffer.wrap(bytes(key))));
            return mine.equals(others);
        }
    }

    /** One transaction cannot read a whole slot, so it needs a snapshot. */
    static final class TooLarge extends IOException {

        private static final long serialVersionUID = 1L;

        TooLarge(String text) {
            super(text);
        }
    }

    /** A query for all keys of a slot. */
    record SlotQuery(int slot, List<Names> names) {

        /** The sections of INFO that the transaction reads. */
        private List<String> sections() {
            return StandaloneDatabases.isSlotOfServer(slot)
                    ? List.of("keyspace", "replication", "standalone") : List.of("keyspace", "replication");
        }

        private int keys() {
            return names.stream().mapToInt(each -> each.keys().size()).sum();
        }
    }

    /** @param connection a new one, which this object closes */
    UpstreamSlots(ByteConnection connection, FollowPlan plan) throws IOException {
        this.connection = connection;
        connection.limitFrames((int) Math.min(1 << 30, Runtime.getRuntime().maxMemory() / HEAP_PARTS_OF_SLOT), DEPTH_MAX);
        payload = new NativeBytes();
        try {
            Login login = plan.login();
            if (!login.isEmpty()) {
                connection.sendEncoded(login.request());
                next();
            }
            connection.sendEncoded(RequestEncoder.encode("INFO", "server"));
            hasExpiryTimes = UpstreamServers.version(UpstreamServers.parseInfo(next().text()).get("redis_version"))
                    >= VERSION_WITH_EXPIRY_TIMES;
            lifetime = bytes(hasExpiryTimes ? "PEXPIRETIME" : "PTTL");
            connection.sendEncoded(RequestEncoder.encode("INFO", "keyspace"));
            databases = databases(next());
            LeftOut leftOut = new LeftOut(plan.leaveOut());
            readsBlessing = plan.isOfPair() || (!leftOut.hasType("bless") && knows("BLESS", "GET", ANY_KEY));
            readsLimit = plan.isOfPair() || (!leftOut.hasType("limit") && knows("GETLIMIT", ANY_KEY));
        } catch (IOException failure) {
            close();
            throw failure;
        }
    }

    /**
     * Whether the upstream has a command that reads an attribute. It rejects an unknown command before it checks the user or the key.
     *
     * @throws TooLarge if the user may not run the command. A snapshot has the attributes, whatever the user may read
     */
    private boolean knows(String... request) throws IOException {
        connection.sendEncoded(RequestEncoder.encode(request));
        if (!(next() instanceof Frame.ErrorFrame error)) {
            return true;
        }
        if (error.code().equals("NOPERM")) {
            throw new TooLarge("a slot has moved, and the user may not read its attributes with " + request[0]);
        }
        return !error.message().startsWith("ERR unknown");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] bytes(Frame frame) {
        return frame instanceof Frame.Bulk bulk ? bulk.bytes() : bytes(frame.text());
    }

    /** The databases with keys, and the first one. */
    private static List<Integer> databases(Frame keyspace) {
        List<Integer> databases = new ArrayList<>(List.of(0));
        UpstreamServers.parseInfo(keyspace.text()).keySet().stream().filter(name -> name.matches("db[1-9]\\d{0,6}"))
                .forEach(name -> databases.add(Integer.parseInt(name.substring(2))));
        return databases;
    }

    private Frame next() throws IOException {
        try {
            return connection.frame();
        } catch (ProtocolException malformed) {
            throw new TooLarge("the names of the keys of a slot are too long: " + malformed.getMessage());
        }
    }

    /**
     * Queries all keys of some slots. If they have many keys, this queries only the first of these slots. The replies arrive in the order
     * of the queries: see {@link #readReply}.
     */
    List<SlotQuery> query(List<Integer> slots) throws IOException {
        ByteArrayOutputStream names = new ByteArrayOutputStream();
        for (int slot : slots) {
            for (int database : databases) {
                select(database, names);
                names.writeBytes(namesOf(slot));
            }
        }
        connection.sendEncoded(names.toByteArray());
        List<SlotQuery> queries = new ArrayList<>();
        int keys = 0;
        for (int slot : slots) {
            List<Names> found = new ArrayList<>();
            for (int database : databases) {
                requireSelected();
                found.add(new Names(database, require(next()).items().stream().map(UpstreamSlots::bytes).toList()));
            }
            SlotQuery query = new SlotQuery(slot, found);
            if (query.keys() > KEYS_MAX) {
                throw new TooLarge("slot " + slot + " has more than " + KEYS_MAX + " keys");
            }
            if (found.getFirst().keys().stream().anyMatch(key -> Slot.of(key) != slot)) {
                throw withStandaloneServer(slot);
            }
            keys += query.keys();
            if (queries.isEmpty() || keys <= PIPELINED_KEYS) {
                queries.add(query);
            }
        }
        for (SlotQuery query : queries) {
            connection.sendEncoded(values(query));
        }
        return queries;
    }

    /** GETKEYSINSLOT names the keys of a standalone server, but no request of this connection reaches them. */
    private static TooLarge withStandaloneServer(int slot) {
        return new TooLarge("slot " + slot + " has the keys of a standalone server");
    }

    /** Whether INFO shows keys of the standalone server in a slot. */
    private static boolean hasStandaloneKeys(int slot, Frame info) {
        Map<String, String> facts = UpstreamServers.parseInfo(info.text());
        return IntStream.range(0, StandaloneDatabases.SERVERS).filter(server -> StandaloneDatabases.slotOfServer(server) == slot)
                .mapToObj(server -> server == 0 ? "keys=" + facts.get("standalone_keys") : facts.get("standalone" + (server + 1)))
                .anyMatch(parts -> parts != null && parts.matches(".*keys=[1-9].*"));
    }

    private static byte[] namesOf(int slot) {
        return RequestEncoder.encode("CLUSTER", "GETKEYSINSLOT", Integer.toString(slot), Integer.toString(KEYS_MAX + 1));
    }

    /** A cluster with one database may not allow SELECT. */
    private void select(int database, ByteArrayOutputStream out) {
        if (databases.size() > 1) {
            out.writeBytes(RequestEncoder.encode("SELECT", Integer.toString(database)));
        }
    }

    private void requireSelected() throws IOException {
        if (databases.size() > 1) {
            require(next());
        }
    }

    private static Frame require(Frame answer) throws IOException {
        if (answer.isError()) {
            throw new IOException(answer.text());
        }
        return answer;
    }

    private byte[] values(SlotQuery query) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(RequestEncoder.encode("MULTI"));
        // fails if the server does not own the slot, or if the slot is moving
        out.writeBytes(RequestEncoder.encode("EXISTS", "{" + TAGS.of(query.slot) + "}"));
        for (Names names : query.names) {
            select(names.database(), out);
            out.writeBytes(namesOf(query.slot));
        }
        for (String request : query.sections()) {
            out.writeBytes(RequestEncoder.encode("INFO", request));
        }
        out.writeBytes(RequestEncoder.encode("TIME"));
        for (Names names : query.names) {
            for (byte[] key : names.keys()) {
                select(names.database(), out);
                out.writeBytes(RequestEncoder.encode(lifetime, key));
                if (readsBlessing) {
                    out.writeBytes(RequestEncoder.encode(bytes("BLESS"), bytes("GET"), key));
                }
                if (readsLimit) {
                    out.writeBytes(RequestEncoder.encode(bytes("GETLIMIT"), key));
                }
                out.writeBytes(RequestEncoder.encode(DUMP, key));
            }
        }
        out.writeBytes(RequestEncoder.encode("EXEC"));
        return out.toByteArray();
    }

    /**
     * Reads the reply to a query up to its {@linkplain #nextValue values}. Returns null if the slot has moved or is moving, or if its keys
     * have changed since the query.
     */
    @Nullable Moment readReply(SlotQuery query) throws IOException {
        while (!unread.isEmpty()) {
            nextValue();
        }
        int selects = databases.size() > 1 ? 1 : 0;
        int queued = 3 + query.sections().size() + query.names.size() * (selects + 1)
                + query.keys() * (selects + 2 + (readsBlessing ? 1 : 0) + (readsLimit ? 1 : 0));
        for (int i = 0; i < queued; i++) {
            Frame reply = next();
            if (reply.isError()) {
                reason = reply.text();
            }
        }
        if (connection.line().startsWith("-")) {
            return null;
        }
        require(next());
        boolean same = true;
        for (Names names : query.names) {
            requireSelected();
            same &= names.equal(require(next()));
            names.keys().forEach(key -> unread.add(new Name(names.database(), key)));
        }
        List<Integer> withKeys = databases(require(next()));
        Map<String, String> replication = UpstreamServers.parseInfo(require(next()).text());
        if (!withKeys.equals(databases) || !"master".equals(replication.get("role"))) {
            throw new IOException("the source has changed");
        }
        if (StandaloneDatabases.isSlotOfServer(query.slot) && hasStandaloneKeys(query.slot, require(next()))) {
            throw withStandaloneServer(query.slot);
        }
        List<Frame> time = require(next()).items();
        nowMs = Long.parseLong(time.get(0).text()) * 1000 + Long.parseLong(time.get(1).text()) / 1000;
        if (!same) {
            reason = BUSY;
            return null;
        }
        return new Moment(
                String.valueOf(replication.get("master_replid")), Long.parseLong(String.valueOf(replication.get("master_repl_offset"))));
    }

    /** The next value of the last reply, database by database. Returns null after the last one. */
    @Nullable Value nextValue() throws IOException {
        for (Name name = unread.poll(); name != null; name = unread.poll()) {
            requireSelected();
            long lifetimeMs = Long.parseLong(require(next()).text());
            boolean blessed = readsBlessing && !note().isEmpty();
            List<Frame> limit = readsLimit ? note() : List.of();
            String line = connection.line();
            if (line.matches(STRING)) {
                connection.readString(Long.parseLong(line.substring(1)), payload);
                return new Value(name.database(), name.key(), payload.segment().asSlice(0, payload.length()),
                        lifetimeMs < 0 || hasExpiryTimes ? lifetimeMs : nowMs + lifetimeMs, blessed,
                        limit.isEmpty() ? null : new CollectionLimit(limit.getFirst().text().equals("MAXBYTES"),
                                Long.parseLong(limit.getLast().text())));
            }
            // the key may have expired
            if (!line.equals("$-1")) {
                throw new IOException("the source answers DUMP with '" + line + "'");
            }
        }
        return null;
    }

    /** The reply to BLESS GET or GETLIMIT. A key that has expired gets an error. */
    private List<Frame> note() throws IOException {
        return next() instanceof Frame.Array array ? array.items() : List.of();
    }

    /** Why the last slot could not be read. */
    String reason() {
        return reason;
    }

    @Override
    public void close() {
        payload.close();
        connection.close();
    }
}
