package io.granary.tools.importing;

import com.google.common.collect.Lists;
import io.granary.node.config.Latin1;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.DataSample;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.Demand;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.MemoryLimit;
import io.granary.tools.cluster.Survey;
import io.granary.tools.following.UncopiedState;
import io.granary.tools.loader.AttributeReader;
import io.granary.tools.loader.FunctionCopy;
import io.granary.tools.loader.IndexCopy;
import io.granary.tools.loader.NoDatabaseException;
import io.granary.tools.loader.Refusals;
import io.granary.tools.loader.SeriesLinks;
import io.granary.tools.loader.ServerSideState;
import io.granary.tools.loader.SideState;
import io.granary.tools.loader.SideStateCheck;
import io.granary.tools.loader.TargetDatabase;
import io.granary.tools.loader.TargetNodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;

/** One import: its checks, the state that belongs to no key, and the scan of all keys. For one thread. */
public final class Importing implements AutoCloseable {

    private final Source source;
    private final TargetNodes target;
    private final Style style;
    private final MemoryCheck memory;
    private final Refusals refusals = new Refusals();
    private boolean readsRules = true;
    private long withoutDatabase;
    private long written;

    /**
     * How keys are sent.
     *
     * @param copy whether the source keeps its keys
     * @param replace whether to overwrite existing keys of the cluster
     * @param pipeline how many keys are sent at once
     * @param standaloneServer as in {@link TargetDatabase}
     * @param leftOut as for a {@link SideStateCheck}
     */
    public record Style(boolean copy, boolean replace, int pipeline, int standaloneServer, Set<SideState> leftOut) {}

    /** @param access the user, password and TLS settings for the nodes of the cluster */
    public Importing(Address server, Access sourceAccess, Survey survey, Access access, Style style, MemoryCheck memory)
            throws IOException {
        this.memory = memory;
        this.style = style;
        source = new Source(server, sourceAccess, style.copy);
        target = new TargetNodes(survey, access);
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

    /**
     * Fails if the keys would lose some of their side state.
     *
     * @param warning as for {@link SideStateCheck#require}
     */
    public void requireSideState(Consumer<String> warning) throws IOException {
        SideStateCheck check = new SideStateCheck(target, style.leftOut);
        ServerSideState server = new ServerSideState(source.connection(), info(), style.standaloneServer, check);
        try (ValueReader values = new ValueReader(source.payloads())) {
            server.checkRules((database, sources) -> values.check(database, sources, check));
        } catch (ErrorReply refused) {
            check.found(SideState.RULES, "the server does not show its compaction rules: " + refused.getMessage());
            readsRules = false;
        }
        server.checkSettings();
        server.checkAttributes();
        check.require(warning);
    }

    /** The keys that the cluster has refused. */
    public Refusals refusals() {
        return refusals;
    }

    /**
     * Copies the libraries of functions to all primaries.
     *
     * @param warning as for {@link SideStateCheck#require}
     * @return the names of the libraries
     */
    public List<String> copyFunctions(Consumer<String> warning) throws IOException {
        FunctionCopy functions = new FunctionCopy(target, style.replace);
        SideStateCheck conflicts = new SideStateCheck(target, style.leftOut);
        functions.check(source.connection(), info(), conflicts);
        conflicts.require(warning);
        SideStateCheck loads = new SideStateCheck(target, style.leftOut);
        List<String> copied = functions.copy(loads);
        loads.require(warning);
        return copied;
    }

    /**
     * Copies search indexes with their synonyms and aliases, and dictionaries.
     *
     * @param names those of aliases and dictionaries, because Redis does not list them
     * @param warning as for {@link SideStateCheck#require}
     * @return the names of the indexes
     */
    public List<String> copyIndexes(List<String> names, Consumer<String> warning) throws IOException {
        SideStateCheck check = new SideStateCheck(target, style.leftOut);
        List<String> copied = new IndexCopy(source.connection(), target.connection(database(0)), style.replace, names, check).run(info());
        check.require(warning);
        return copied;
    }

    private TargetDatabase database(int index) {
        return new TargetDatabase(style.standaloneServer, index);
    }

    /** What the operator has to do about the users and scripts of the server. */
    public List<String> warnings() throws IOException {
        return UncopiedState.warnings(source.connection(), target.connection(database(0)));
    }

    /** How many keys stay at the server because the cluster does not have their databases. */
    public long withoutDatabase() {
        return withoutDatabase;
    }

    /** How many keys clients have written at the server after the scan had passed them. 0 if the server keeps or has refused keys. */
    public long written() {
        return written;
    }

    /**
     * Sends all keys, and reports the number of keys sent so far to {@code progress}. Returns the total number.
     *
     * @param problems receives a text for each database that the cluster does not have
     */
    public long run(LongConsumer progress, Consumer<String> problems) throws IOException {
        GroupFinder finder = new GroupFinder(source, new AttributeReader(source.connection()),
                readsRules && SeriesLinks.areKnown(source.connection()), database(0).isSharded());
        List<Integer> moved = new ArrayList<>();
        try (KeyMover mover = new KeyMover(source, finder, target, memory, style, refusals)) {
            for (Map.Entry<Integer, Long> database : source.databases().entrySet()) {
                int index = database.getKey();
                try {
                    target.connection(database(index));
                } catch (NoDatabaseException refused) {
                    withoutDatabase += database.getValue();
                    problems.accept(database.getValue() + " keys of database " + index
                            + " stay at the server: the cluster has no such database ("
                            + refused.getMessage() + "; see cluster-databases and --standalone-server)");
                    continue;
                }
                sendDatabase(database(index), mover, progress);
                moved.add(index);
            }
            if (!style.copy && refusals.values() == 0) {
                countWritten(moved);
            }
            return mover.imported();
        }
    }

    private void sendDatabase(TargetDatabase database, KeyMover mover, LongConsumer progress) throws IOException {
        source.select(database.index());
        mover.beginDatabase();
        do {
            Map<Address, List<String>> byOwner = source.nextKeys().stream().collect(Collectors.groupingBy(
                    key -> target.owner(database, Latin1.bytes(key)).address(), LinkedHashMap::new, Collectors.toList()));
            for (List<String> ofOwner : byOwner.values()) {
                for (List<String> batch : Lists.partition(ofOwner, style.pipeline)) {
                    mover.move(batch, database);
                    progress.accept(mover.imported());
                }
            }
        } while (!source.isScanned());
        UnfinishedKeys unfinished = source.unfinished();
        if (unfinished != null) {
            unfinished.clear();
        }
    }

    private void countWritten(List<Integer> databases) throws IOException {
        for (int database : databases) {
            source.select(database);
            do {
                written += source.nextKeys().size();
            } while (!source.isScanned());
        }
    }

    @Override
    public void close() throws IOException {
        target.close();
        source.close();
    }
}
