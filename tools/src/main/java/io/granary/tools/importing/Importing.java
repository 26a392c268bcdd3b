package io.granary.tools.importing;

import io.granary.node.commands.PayloadDigest;
import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.packed.NativeBytes;
import io.granary.tools.backup.PartSender;
import io.granary.tools.backup.Refusals;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.Payloads;
import io.granary.tools.cluster.DataSample;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Demand;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.MemoryLimit;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.TargetMemory;
import io.granary.tools.following.UncopiedState;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.MemorySegment;
import java.nio.channels.Channels;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One import. The comment of the package shows the steps of a batch. A key that the cluster refuses stays where it is, and the others
 * follow. For one thread.
 */
public final class Importing implements AutoCloseable {

    /** How often a batch is sent again if slots move, or clients of the server change its keys. */
    private static final int ATTEMPTS_MAX = 20;
    private static final long RETRY_MS = 100;
    /** How many values are requested at once. The server holds up to twice as many until they are read. */
    private static final int REQUESTED = 8;
    /** A payload is compressed with LZF, so a longer one may contain a value that has to travel in parts. */
    private static final int SHORT_PAYLOAD_BYTES = 32 << 10;
    private static final String BUSY = "BUSYKEY";
    /** The errors of a node that does not own the slot of a key now. */
    private static final Set<String> MOVING = Set.of("MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN");

    private final Source source;
    private final Target target;
    private final Access access;
    private final Style style;
    private final MemoryCheck memory;
    private final Refusals refusals = new Refusals();
    /** Compares values; null until there are some to compare. */
    private @Nullable PayloadDigest digest;
    private final Map<Target.Place, TargetMemory> guards = new HashMap<>();
    private long imported;
    private long withoutDatabase;

    /**
     * How keys are sent.
     *
     * @param copy whether the source keeps its keys
     * @param replace whether to overwrite existing keys of the cluster
     * @param pipeline how many keys are sent at once
     * @param standaloneServer the standalone server inside the cluster that gets the keys, counted from 0; {@link #TO_CLUSTER} if they
     *     become keys of the cluster
     */
    public record Style(boolean copy, boolean replace, int pipeline, int standaloneServer) {}

    public static final int TO_CLUSTER = Target.CLUSTER;

    /** @param access the user, password and TLS settings for the nodes of the cluster */
    public Importing(Address server, Access sourceAccess, Survey survey, Access access, Style style, MemoryCheck memory)
            throws IOException {
        this.memory = memory;
        this.access = access;
        this.style = style;
        source = new Source(server, sourceAccess, style.copy);
        target = new Target(survey, access, style.standaloneServer);
    }

    /** The reply of the server to INFO. */
    public InfoText info() {
        return source.info();
    }

    /** Whether the user may read only a part of the server's data, so that an import would miss the rest. */
    public boolean missesData() throws IOException {
        return source.hidesData();
    }

    /** How many keys the server has in all databases. */
    public long size() {
        return Databases.keys(info());
    }

    /** Fails if the keys certainly do not fit into the memory of the cluster. */
    public void requireRoom() throws IOException {
        if (memory.applies() && size() > 0) {
            Demand demand = memory.newDemand();
            demand.spread(target.survey(), style.standaloneServer + 1, MemoryLimit.plainDataBytes(info()));
            memory.requireRoom(demand, DataSample.certainShare(source.connection(), info()),
                    () -> DataSample.leastCompressedBytes(source.connection(), info()) / MemoryLimit.plainDataBytes(info()),
                    style.copy || style.replace);
        }
    }

    /** The keys that the cluster has refused. */
    public Refusals refusals() {
        return refusals;
    }

    /**
     * Copies the libraries of functions to all primaries.
     *
     * @param problems receives the reasons why libraries were not copied
     * @return the names of the libraries
     */
    public List<String> copyFunctions(Consumer<String> problems) throws IOException {
        try (Links cluster = new Links(access)) {
            FunctionCopy functions = new FunctionCopy(source.connection(), cluster, style.replace);
            functions.run(target.survey().primaries().stream().map(NodeReport::address).toList());
            functions.problems().forEach(problems);
            return functions.copied();
        }
    }

    /**
     * Copies search indexes with their synonyms and aliases, and dictionaries.
     *
     * @param names those of aliases and dictionaries, because Redis does not list them
     * @param problems receives the reasons why something was not copied
     * @return the names of the indexes
     */
    public List<String> copyIndexes(List<String> names, Consumer<String> problems) throws IOException {
        IndexCopy indexes = new IndexCopy(source.connection(), target, style.replace, names);
        indexes.run(!info().text("granary_version").isEmpty());
        indexes.problems().forEach(problems);
        return indexes.copied();
    }

    /** What the operator has to do about the users and scripts of the server. */
    public List<String> warnings() throws IOException {
        return UncopiedState.warnings(source.connection(), target.line(target.place(new byte[0], 0)).connection());
    }

    /** How many keys stay at the server because the cluster does not have their databases. */
    public long withoutDatabase() {
        return withoutDatabase;
    }

    /**
     * Sends all keys, and reports the number of keys sent so far to {@code progress}. Returns the total number.
     *
     * @param problems receives a text for each database that the cluster does not have
     */
    public long run(LongConsumer progress, Consumer<String> problems) throws IOException {
        for (Map.Entry<Integer, Long> database : source.databases().entrySet()) {
            int index = database.getKey();
            try {
                target.line(target.place(new byte[0], index));
            } catch (NoDatabaseException refused) {
                withoutDatabase += database.getValue();
                problems.accept(database.getValue() + " keys of database " + index
                        + " stay at the server: the cluster has no such database ("
                        + refused.getMessage() + "; see cluster-databases and --standalone-server)");
                continue;
            }
            source.select(index);
            do {
                sendPage(source.nextKeys(), index, progress);
            } while (!source.isScanned());
            UnfinishedKeys unfinished = source.unfinished();
            if (unfinished != null) {
                unfinished.clear();
            }
        }
        return imported;
    }

    private void sendPage(List<byte[]> keys, int database, LongConsumer progress) throws IOException {
        Map<Target.Place, List<byte[]>> batches = new LinkedHashMap<>();
        for (byte[] key : keys) {
            Target.Place place = target.place(key, database);
            List<byte[]> batch = batches.computeIfAbsent(place, _ -> new ArrayList<>());
            batch.add(key);
            if (batch.size() == style.pipeline) {
                send(batches.remove(place), database);
                progress.accept(imported);
            }
        }
        for (List<byte[]> batch : batches.values()) {
            send(batch, database);
            progress.accept(imported);
        }
    }

    // ---- a batch

    private TargetMemory guard(Target.Place place) throws IOException {
        TargetMemory guard = guards.get(place);
        if (guard == null) {
            guard = memory.guard(place.node(), target.line(place).connection());
            guards.put(place, guard);
        }
        return guard;
    }

    private void send(List<byte[]> keys, int database) throws IOException {
        Batch batch = new Batch(keys, database, Set.of());
        batch.send();
        if (batch.moved) {
            target.refresh();
        }
        // one by one, so that a key that changes all the time does not hold up the others
        for (byte[] key : batch.left) {
            Batch one = new Batch(List.of(key), database, batch.placed);
            one.sendWhenItFits();
            for (int i = 1; i < ATTEMPTS_MAX && !one.left.isEmpty(); i++) {
                Deadline.pause(RETRY_MS);
                target.refresh();
                one.sendWhenItFits();
            }
            if (!one.left.isEmpty()) {
                one.withdraw();
                refusals.add(key, one.moved ? "its slot moves all the time" : "clients of the server change it all the time");
            }
        }
    }

    /** Some keys that had the same owner when the batch was made. */
    private final class Batch {

        private final List<byte[]> keys;
        private final int database;
        /** The keys that the cluster has from this server. */
        private final Set<byte[]> placed = Collections.newSetFromMap(new IdentityHashMap<>());
        /** The keys that have to be sent again. */
        private final List<byte[]> left = new ArrayList<>();
        /** Whether some of them belong to another node now. */
        private boolean moved;
        /** For the values that were sent, except the last {@link #unanswered} ones. */
        private final List<Frame> replies = new ArrayList<>();
        private int unanswered;
        /** The error for a key that did not fit; null if all did. */
        private @Nullable Frame full;

        /** @param placed keys that an earlier batch has sent, although the server still has them */
        Batch(List<byte[]> keys, int database, Set<byte[]> placed) {
            this.keys = keys;
            this.database = database;
            this.placed.addAll(placed);
        }

        void sendWhenItFits() throws IOException {
            for (send(); full != null; send()) {
                guard(target.place(keys.getFirst(), database)).awaitMemory(full);
            }
        }

        /** Sends the keys, or sends them again. */
        void send() throws IOException {
            left.clear();
            replies.clear();
            moved = false;
            full = null;
            Target.Place place = target.place(keys.getFirst(), database);
            Target.Line line = target.line(place);
            // the server deletes a key that has arrived, so an evicted key would exist nowhere
            TargetMemory guard = guard(place);
            guard.beforeBatch(guard.needsSizes() ? source.sizes(keys).stream().mapToLong(Long::longValue).sum() : 0);
            List<byte[]> absent = noteNewKeys(line);
            List<byte[]> sent = new ArrayList<>();
            List<byte[]> gone = new ArrayList<>();
            List<Source.Lifetime> lifetimes = source.watch(keys);
            int requested = 0;
            for (int i = 0; i < keys.size(); i++) {
                if (requested < keys.size() && requested <= i + REQUESTED) {
                    int more = Math.min(keys.size(), requested + REQUESTED);
                    source.payloads().request(keys.subList(requested, more));
                    requested = more;
                }
                (pass(keys.get(i), lifetimes.get(i), place) ? sent : gone).add(keys.get(i));
            }
            readReplies(line);
            List<byte[]> arrived = new ArrayList<>();
            List<byte[]> present = new ArrayList<>();
            List<byte[]> unfit = new ArrayList<>();
            for (int i = 0; i < replies.size(); i++) {
                if (guard.isRefusal(replies.get(i))) {
                    full = replies.get(i);
                    unfit.add(sent.get(i));
                    left.add(sent.get(i));
                } else if (!(replies.get(i) instanceof ErrorFrame refusal)) {
                    arrived.add(sent.get(i));
                } else if (refusal.code().equals(BUSY)) {
                    present.add(sent.get(i));
                } else {
                    refused(sent.get(i), refusal);
                }
            }
            // an interrupted import may have sent them
            arrived.addAll(same(present, place));
            refusals.notes(line.connection(), source.notes(arrived));
            // clients of the server have deleted these keys since they were sent
            withdraw(gone);
            if (source.remove(arrived)) {
                imported += arrived.size();
            } else {
                placed.addAll(arrived);
                left.addAll(arrived);
            }
            UnfinishedKeys unfinished = source.unfinished();
            if (unfinished != null) {
                unfinished.remove(unfit.stream().filter(absent::contains).toList());
            }
        }

        private List<byte[]> noteNewKeys(Target.Line line) throws IOException {
            UnfinishedKeys unfinished = source.unfinished();
            if (unfinished == null) {
                return List.of();
            }
            List<Frame> found = line.connection().callAll(keys.stream().map(key -> new Object[] {"EXISTS", key}).toList());
            List<byte[]> absent = IntStream.range(0, keys.size()).filter(i -> found.get(i).text().equals("0")).mapToObj(keys::get).toList();
            unfinished.add(absent);
            return absent;
        }

        /** Deletes the keys from the cluster again, because the server keeps them. */
        void withdraw() throws IOException {
            withdraw(keys);
        }

        private void withdraw(List<byte[]> some) throws IOException {
            for (byte[] key : some) {
                if (placed.remove(key)) {
                    target.line(target.place(key, database)).connection().call("DEL", key);
                }
            }
        }

        /** Passes on a value. Returns false if the key is gone, or its value is too long. */
        private boolean pass(byte[] key, Source.Lifetime lifetime, Target.Place place) throws IOException {
            long length = source.payloads().next();
            if (length == Payloads.NONE) {
                return false;
            }
            Target.Line line = target.line(place);
            if (length > SHORT_PAYLOAD_BYTES && memory.compresses(place.node())) {
                try (NativeBytes bytes = new NativeBytes()) {
                    source.payloads().copy(length, Channels.newOutputStream(bytes.asChannel()));
                    MemorySegment payload = bytes.segment().asSlice(0, length);
                    readReplies(line);
                    return passInParts(key, lifetime, payload, place) || passWhole(key, lifetime, payload, length, line);
                }
            }
            boolean passed = passWhole(key, lifetime, new Payload(source.payloads(), length), length, line);
            if (!passed) {
                source.payloads().copy(length, OutputStream.nullOutputStream());
            }
            return passed;
        }

        /** Returns false unless the value is a long list or stream. */
        private boolean passInParts(byte[] key, Source.Lifetime lifetime, MemorySegment payload, Target.Place place) throws IOException {
            try (RdbValue value = DumpPayload.readInParts(payload)) {
                Target.Line line = target.line(place);
                PartSender parts = new PartSender(line.connection(), guard(place));
                if (!RestoreParts.suits(value) || !parts.isAccepted()) {
                    return false;
                }
                long expiryMs = lifetime.isLimited() ? line.expiryMs(lifetime) : -1;
                replies.add(parts.send(key, value, expiryMs, style.replace || placed.contains(key)));
                return true;
            } catch (RdbException _) {
                // the node gives the reason
                return false;
            }
        }

        private void readReplies(Target.Line line) throws IOException {
            replies.addAll(line.connection().answers(unanswered));
            unanswered = 0;
        }

        private boolean passWhole(byte[] key, Source.Lifetime lifetime, Object payload, long length, Target.Line line) throws IOException {
            if (length > line.bulkBytesMax()) {
                refusals.add(key, "its value is longer than proto-max-bulk-len; raise it, and repeat the command");
                return false;
            }
            List<Object> words = new ArrayList<>(List.of("RESTORE", key, lifetime.isLimited() ? line.expiryMs(lifetime) : 0, payload));
            if (lifetime.isLimited()) {
                words.add("ABSTTL");
            }
            if (style.replace || placed.contains(key)) {
                words.add("REPLACE");
            }
            line.connection().queue(words.toArray());
            unanswered++;
            return true;
        }

        private void refused(byte[] key, ErrorFrame refusal) throws IOException {
            if (MOVING.contains(refusal.code())) {
                left.add(key);
                moved = true;
                return;
            }
            try {
                refusals.value(key, refusal.message());
            } catch (IOException ofAll) {
                throw new IOException(ofAll.getMessage() + ". " + imported + " keys have arrived; the same command continues", ofAll);
            }
        }
    }

    /** A value on its way from the server to a node. */
    private record Payload(Payloads source, long length) implements Connection.Streamed {

        @Override
        public void writeTo(OutputStream out) throws IOException {
            source.copy(length, out);
        }
    }

    /** Returns the keys that the cluster has from an earlier import, with their present values. The others are refused. */
    private List<byte[]> same(List<byte[]> keys, Target.Place place) throws IOException {
        UnfinishedKeys unfinished = source.unfinished();
        List<byte[]> same = new ArrayList<>();
        for (int from = 0; from < keys.size(); from += REQUESTED) {
            List<byte[]> some = keys.subList(from, Math.min(keys.size(), from + REQUESTED));
            source.payloads().request(some);
            target.payloads(place).request(some);
            for (byte[] key : some) {
                if (!isNextSame(target.payloads(place))) {
                    refusals.add(key, "the cluster has another value; --replace overwrites it");
                } else if (unfinished != null && !unfinished.contains(key)) {
                    refusals.add(key, "the cluster has an equal value, but the key may be a new one; --replace overwrites it");
                } else {
                    same.add(key);
                }
            }
        }
        return same;
    }

    private boolean isNextSame(Payloads there) throws IOException {
        PayloadDigest digests = digest == null ? new PayloadDigest() : digest;
        digest = digests;
        try (NativeBytes theirs = new NativeBytes(); NativeBytes ours = new NativeBytes()) {
            boolean isThere = there.read(theirs);
            boolean isHere = source.payloads().read(ours);
            return isThere && isHere && digests.of(theirs.segment(), theirs.length()).equals(digests.of(ours.segment(), ours.length()));
        } catch (RdbException _) {
            // a type that this version does not know
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        if (digest != null) {
            digest.close();
        }
        target.close();
        source.close();
    }
}
