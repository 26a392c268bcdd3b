package io.granary.tools.importing;

import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.node.config.Latin1;
import io.granary.persistence.rdb.RdbValue;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.loader.KeyLoader;
import io.granary.tools.loader.LoadedKey;
import io.granary.tools.loader.Refusals;
import io.granary.tools.loader.SeriesLinks;
import io.granary.tools.loader.SideState;
import io.granary.tools.loader.TargetDatabase;
import io.granary.tools.loader.TargetNodes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Moves batches of keys from a server to their owners. The comment of the package shows the steps of a batch. A key that the cluster
 * refuses stays where it is, and the others follow. For one thread.
 */
final class KeyMover implements KeyLoader.Listener, AutoCloseable {

    /** How often a group is sent again if slots move, or clients of the server change its keys. */
    private static final int ATTEMPTS_MAX = 20;
    private static final long RETRY_MS = 100;
    /** The errors of a node that does not own the slot of a key now. */
    private static final Set<String> MOVING = Set.of("MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN");
    private static final String SLOT_MOVES = "its slot moves all the time";
    private static final String KEY_CHANGES = "clients of the server change it all the time";

    private final Source source;
    private final GroupFinder finder;
    private final ValueReader values;
    private final TargetNodes nodes;
    private final KeyLoader loader;
    private final Importing.Style style;
    private final Refusals refusals;
    private final Map<Address, TargetClock> clocks = new HashMap<>();
    /** The keys that the cluster has from this import, although the server still has them. */
    private final Set<String> placed = new HashSet<>();
    private long imported;

    // what has become of the keys of the present attempt
    private final Set<String> arrived = new HashSet<>();
    /** The keys that the cluster had before with an equal value, and that the server keeps. They are never withdrawn. */
    private final Set<String> earlierCopies = new HashSet<>();
    /** The keys that need another attempt, with the reason. */
    private final Map<String, String> unsettled = new HashMap<>();
    /** The keys that stay at the server, with the reason. */
    private final Map<String, String> refused = new HashMap<>();

    /** Keys that have to be sent again. */
    private record Retry(List<String> keys, String reason) {}

    KeyMover(Source source, GroupFinder finder, TargetNodes nodes, MemoryCheck memory, Importing.Style style, Refusals refusals) {
        this.source = source;
        this.finder = finder;
        this.nodes = nodes;
        this.style = style;
        this.refusals = refusals;
        values = new ValueReader(source.payloads());
        loader = new KeyLoader(nodes, memory, false, this);
    }

    long imported() {
        return imported;
    }

    /** Precedes the keys of each database. */
    void beginDatabase() {
        values.beginDatabase();
    }

    /** Moves some keys that have the same owner. */
    void move(List<String> keys, TargetDatabase database) throws IOException {
        List<Retry> retries = attempt(keys, database);
        if (retries.stream().anyMatch(retry -> retry.reason.equals(SLOT_MOVES))) {
            nodes.refresh();
        }
        // one by one, so that a key that changes all the time does not hold up the others
        for (Retry first : retries) {
            List<Retry> left = attempt(first.keys, database);
            for (int i = 1; i < ATTEMPTS_MAX && !left.isEmpty(); i++) {
                Deadline.pause(RETRY_MS);
                nodes.refresh();
                left = attempt(left.stream().flatMap(retry -> retry.keys.stream()).toList(), database);
            }
            left.forEach(retry -> retry.keys.forEach(key -> refusals.add(Latin1.bytes(key), retry.reason)));
        }
        withdraw(database);
    }

    /** Deletes the copies of the keys that the server keeps, or that its clients have deleted since. */
    private void withdraw(TargetDatabase database) throws IOException {
        for (String key : placed) {
            askOwner(database, Latin1.bytes(key), node -> node.call("DEL", Latin1.bytes(key)));
        }
        placed.clear();
    }

    private List<Retry> attempt(List<String> names, TargetDatabase database) throws IOException {
        arrived.clear();
        earlierCopies.clear();
        unsettled.clear();
        refused.clear();
        byte[] any = Latin1.bytes(names.getFirst());
        GroupFinder.Groups found = finder.watch(names, clock(database, any)::nowMs);
        if (!style.leftOut().contains(SideState.RULES)) {
            found.crossing().forEach(key -> refused.put(key, "it has a compaction rule with a key of another slot"));
        }
        List<KeyGroup> movable = found.groups().stream().filter(group -> !refused.containsKey(group.keys().getFirst().text())).toList();
        List<LoadedKey> keys = movable.stream().flatMap(group -> group.keys().stream()).toList();
        prepare(keys, database, any);
        try {
            values.read(movable, new Passing(database));
            loader.flush();
        } catch (IOException failure) {
            // The target may be full. The loader is of no further use, but the single keys that have arrived are complete.
            try {
                remove(movable.stream().filter(group -> group.rules().isEmpty() && arrived.containsAll(group.names())).toList());
                UnfinishedKeys unfinished = source.unfinished();
                if (unfinished != null) {
                    unfinished.remove(absent(keys, database, any));
                }
            } catch (IOException also) {
                failure.addSuppressed(also);
            }
            throw failure;
        }
        verifyRules(movable, database, any);
        return settle(found.groups());
    }

    private TargetClock clock(TargetDatabase database, byte[] key) throws IOException {
        Address owner = nodes.owner(database, key).address();
        TargetClock clock = clocks.get(owner);
        if (clock == null) {
            clock = askOwner(database, key, TargetClock::of);
            clocks.put(owner, clock);
        }
        return clock;
    }

    private void prepare(List<LoadedKey> keys, TargetDatabase database, byte[] any) throws IOException {
        UnfinishedKeys unfinished = source.unfinished();
        if (unfinished != null) {
            unfinished.add(absent(keys, database, any));
        }
        keys.forEach(key -> key.replaces(style.replace() || placed.contains(key.text())));
        if (loader.needsSizes(database, any)) {
            List<Long> sizes = source.sizes(keys.stream().map(LoadedKey::name).toList());
            IntStream.range(0, keys.size()).forEach(i -> keys.get(i).memoryBytes(sizes.get(i)));
        }
    }

    /** The keys that their owner does not have. */
    private List<byte[]> absent(List<LoadedKey> keys, TargetDatabase database, byte[] any) throws IOException {
        List<Frame> found = nodes.connection(database, any).callAll(keys.stream().map(key -> new Object[] {"EXISTS", key.name()}).toList());
        return IntStream.range(0, keys.size()).filter(i -> found.get(i).text().equals("0")).mapToObj(i -> keys.get(i).name()).toList();
    }

    /** Reads the rules back from the target. It shows only those whose keys refer to each other. */
    private void verifyRules(List<KeyGroup> groups, TargetDatabase database, byte[] any) throws IOException {
        List<KeyGroup> linked = groups.stream().filter(group -> !group.rules().isEmpty() && arrived.containsAll(group.names())).toList();
        if (linked.isEmpty() || style.leftOut().contains(SideState.RULES)) {
            return;
        }
        List<String> sources = linked.stream().map(group -> group.keys().getFirst().text()).toList();
        Map<String, Links> there;
        try {
            there = SeriesLinks.read(nodes.connection(database, any)::callAll, sources);
        } catch (ErrorReply error) {
            if (!MOVING.contains(error.code())) {
                throw TargetNodes.failure(nodes.owner(database, any).address(), error);
            }
            sources.forEach(key -> unsettled.put(key, SLOT_MOVES));
            return;
        }
        for (int i = 0; i < sources.size(); i++) {
            if (!definitions(there.getOrDefault(sources.get(i), Links.NONE).rules()).equals(definitions(linked.get(i).rules()))) {
                unsettled.put(sources.get(i), "the cluster does not show its compaction rules");
            }
        }
    }

    private static List<List<Object>> definitions(List<Rule> rules) {
        return rules.stream().map(rule -> List.<Object>of(rule.destination(), rule.buckets(), rule.accumulator().aggregator())).toList();
    }

    /** Deletes the complete groups at the server, and returns those that need another attempt. */
    private List<Retry> settle(List<KeyGroup> groups) throws IOException {
        List<KeyGroup> complete = new ArrayList<>();
        List<Retry> retries = new ArrayList<>();
        placed.addAll(arrived);
        placed.removeAll(earlierCopies);
        for (KeyGroup group : groups) {
            List<String> names = group.names();
            Optional<String> refusal = names.stream().filter(refused::containsKey).findFirst();
            Optional<String> reason = names.stream().flatMap(key -> Stream.ofNullable(unsettled.get(key))).findFirst();
            if (refusal.isPresent()) {
                String linked = "a compaction rule links it to '" + Refusals.shown(Latin1.bytes(refusal.get())) + "'";
                names.forEach(key -> refusals.add(Latin1.bytes(key), refused.getOrDefault(key, linked)));
            } else if (reason.isPresent()) {
                retries.add(new Retry(names, reason.get()));
            } else if (arrived.containsAll(names)) {
                complete.add(group);
            }
        }
        if (!remove(complete)) {
            complete.forEach(group -> retries.add(new Retry(group.names(), KEY_CHANGES)));
        }
        return retries;
    }

    /** Returns false if a watched key has changed. */
    private boolean remove(List<KeyGroup> groups) throws IOException {
        List<LoadedKey> keys = groups.stream().flatMap(group -> group.keys().stream()).toList();
        boolean removed = source.remove(keys.stream().map(LoadedKey::name).toList());
        if (removed) {
            imported += keys.size();
            keys.forEach(key -> placed.remove(key.text()));
        }
        return removed;
    }

    private interface Question<T> {
        T ask(Connection node) throws IOException;
    }

    private <T> T askOwner(TargetDatabase database, byte[] key, Question<T> question) throws IOException {
        try {
            return question.ask(nodes.connection(database, key));
        } catch (ErrorReply error) {
            throw TargetNodes.failure(nodes.owner(database, key).address(), error);
        }
    }

    // ---- from the server

    private final class Passing implements ValueReader.Receiver {

        private final TargetDatabase database;

        Passing(TargetDatabase database) {
            this.database = database;
        }

        @Override
        public void payload(LoadedKey key, MemorySegment payload) throws IOException {
            loader.load(database, key, payload);
        }

        @Override
        public void series(LoadedKey key, RdbValue value) throws IOException {
            loader.load(database, key, value);
        }

        @Override
        public void incomplete(KeyGroup group) {
            if (!group.rules().isEmpty()) {
                unsettled.put(group.keys().getFirst().text(), KEY_CHANGES);
            }
        }

        @Override
        public boolean goesWithout(KeyGroup group, String reason) {
            boolean leftOut = style.leftOut().contains(SideState.RULES);
            if (!leftOut) {
                refused.put(group.keys().getFirst().text(), reason);
            }
            return leftOut;
        }
    }

    // ---- from the cluster

    @Override
    public void arrived(LoadedKey key) {
        arrived.add(key.text());
    }

    /** An interrupted import may have sent the key. */
    @Override
    public boolean accepts(LoadedKey key, KeyLoader.PresentValue present) throws IOException {
        UnfinishedKeys unfinished = source.unfinished();
        if (!present.isEqual()) {
            refused.put(key.text(), "the cluster has another value; --replace overwrites it");
        } else if (unfinished != null && !unfinished.contains(key.name())) {
            refused.put(key.text(), "the cluster has an equal value, but the key may be a new one; --replace overwrites it");
        } else if (unfinished == null) {
            earlierCopies.add(key.text());
        }
        return !refused.containsKey(key.text());
    }

    @Override
    public void refused(LoadedKey key, ErrorFrame error) throws IOException {
        if (MOVING.contains(error.code())) {
            unsettled.put(key.text(), SLOT_MOVES);
        } else if (ErrorText.UNKNOWN_FORMAT.isIn(error.message())) {
            refused.put(key.text(), Refusals.unknownFormat(error.message()));
        } else {
            throw new IOException(Refusals.text(key.name(), error.message()) + ". " + imported
                    + " keys have arrived; the same command continues");
        }
    }

    @Override
    public void tooLong(LoadedKey key) {
        refused.put(key.text(), "its value is longer than proto-max-bulk-len; raise it, and repeat the command");
    }

    @Override
    public boolean goesWithout(LoadedKey key, SideState attribute, ErrorFrame error) {
        if (MOVING.contains(error.code())) {
            unsettled.put(key.text(), SLOT_MOVES);
        } else if (style.leftOut().contains(attribute)) {
            refusals.note(key.name(), error.message());
            return true;
        } else {
            refused.put(key.text(), "the cluster does not take its " + attribute + " (" + error.message() + ")");
        }
        placed.add(key.text());
        return false;
    }

    @Override
    public void close() throws IOException {
        values.close();
        loader.close();
    }
}
