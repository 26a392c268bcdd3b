package io.granary.tools.backup;

import io.granary.modules.timeseries.storage.Rule;
import io.granary.persistence.rdb.LimitField;
import io.granary.persistence.rdb.PayloadWriter;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbValue;
import io.granary.persistence.rdb.RdbVisitor;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.loader.KeyLoader;
import io.granary.tools.loader.LoadedKey;
import io.granary.tools.loader.NoDatabaseException;
import io.granary.tools.loader.Refusals;
import io.granary.tools.loader.SideState;
import io.granary.tools.loader.TargetDatabase;
import io.granary.tools.loader.TargetNodes;
import java.io.IOException;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the keys of an RDB to a {@link KeyLoader}, and its functions to all primaries. A node drops a compaction rule if a sample closes a
 * bucket while the destination is missing. So the series with rules are sent in a second reading, when all other keys have arrived.
 */
final class KeySender implements RdbVisitor, KeyLoader.Listener, AutoCloseable {

    /** Ends the reading of a file because another one has failed. It is no reason to tell the operator. */
    static final class GivenUp extends IOException {
        private static final long serialVersionUID = 1;
    }

    private final TargetNodes nodes;
    private final KeyLoader loader;
    private final KeyChoice choice;
    private final RepeatedNames names;
    private final LibraryLoader libraries;
    private final PresentKeys present;
    private final Refusals refusals;
    private final StopSign stop;
    private final LongConsumer sent;
    private final Set<Integer> missingDatabases = new HashSet<>();
    private final Set<Integer> standaloneServers = new HashSet<>();
    private final Set<SideState> lost = EnumSet.noneOf(SideState.class);
    private final long nowMs = System.currentTimeMillis();
    /** Null if the operator does without the rules that cannot move. */
    private final @Nullable RuleSources sources;
    private boolean hasSources;
    /** Whether this is the second reading. */
    private boolean sendsSources;
    private long expired;
    /** The keys that have arrived since the last report. */
    private long arrived;
    /** The key that was read last; null if it is not restored. */
    private @Nullable LoadedKey latest;
    /** Its name in the RDB. */
    private byte[] latestName = {};

    /**
     * @param nodes is closed with this object
     * @param names has visited the RDB
     * @param refusals gets the keys that a node does not take
     * @param missing gets the rules that the cluster lacks after their keys have arrived; null to verify none
     * @param sent called repeatedly with the number of keys written
     */
    KeySender(
            TargetNodes nodes, KeyChoice choice, RepeatedNames names, LibraryLoader libraries, PresentKeys present, Refusals refusals,
            @Nullable MissingRules missing, MemoryCheck memory, StopSign stop, LongConsumer sent) {
        this.libraries = libraries;
        this.nodes = nodes;
        this.choice = choice;
        this.names = names;
        this.present = present;
        this.refusals = refusals;
        this.stop = stop;
        this.sent = sent;
        sources = missing == null ? null : new RuleSources(nodes, missing);
        loader = new KeyLoader(nodes, memory, true, this);
    }

    @Override
    public void value(RdbEntry entry) throws IOException {
        latest = null;
        if (stop.isSet()) {
            throw new GivenUp();
        }
        boolean misplaced = names.isMisplaced(entry);
        byte[] former = entry.key().toArray();
        if (!choice.contains(entry.database(), former)) {
            return;
        }
        choice.adapt(entry.value());
        List<Rule> rules = MissingRules.linksOf(entry).rules();
        boolean isSource = !rules.isEmpty();
        hasSources |= isSource;
        if (isSource != sendsSources) {
            return;
        }
        if (entry.expiryMs() != RdbEntry.NONE && entry.expiryMs() <= nowMs) {
            expired++;
            return;
        }
        LoadedKey key = new LoadedKey(misplaced ? names.newName(choice.renamed(former)) : choice.renamed(former), entry);
        key.replaces(present == PresentKeys.REPLACED);
        int database = choice.database(entry.database());
        if (isSource && sources != null) {
            if (sources.isFull()) {
                flush();
            }
            sources.expect(TargetDatabase.inFile(database), key, entry, rules);
        }
        if (missingDatabases.contains(database) || !load(TargetDatabase.inFile(database), key, entry.value())) {
            missingDatabases.add(database);
            refusals.add(key.name(),
                    "the cluster has no database " + database + " (cluster-databases); a standalone server has 16 databases");
            return;
        }
        latest = key;
        latestName = former;
    }

    /** Returns false if the cluster does not have the database. */
    private boolean load(TargetDatabase database, LoadedKey key, RdbValue value) throws IOException {
        try {
            loader.load(database, key, value);
        } catch (NoDatabaseException _) {
            return false;
        }
        if (!database.isSharded()) {
            standaloneServers.add(database.standaloneServer());
        }
        if (value.type() == ValueType.SORTED_SET && !nodes.owner(database, key.name()).isGranary()
                && PayloadWriter.encodingOf(value).expires()) {
            refusals.withoutExpiries(key.name());
        }
        return true;
    }

    @Override
    public boolean skipsDamaged(RdbEntry entry, String reason) {
        latest = null;
        if (!sendsSources && choice.contains(entry.database(), entry.key().toArray())) {
            refusals.add(entry.key().toArray(), reason);
        }
        return true;
    }

    @Override
    public void lacks(String clause) {
        refusals.lacking("a file " + clause);
    }

    /** The limit of a collection follows the key in the RDB. */
    @Override
    public void auxiliary(String name, NativeBytes value) throws IOException {
        LimitField field = name.equals(LimitField.NAME) ? LimitField.of(value) : null;
        if (field == null) {
            return;
        }
        byte[] former = Arrays.copyOfRange(value.toArray(), (int) field.keyOffset(), (int) value.length());
        if (latest != null && Arrays.equals(former, latestName)) {
            latest.limit(field.limit());
        }
    }

    @Override
    public void function(NativeBytes code) throws IOException {
        if (choice.includesFunctions()) {
            libraries.load(code.toArray());
        }
    }

    // ---- the replies

    @Override
    public void arrived(LoadedKey key) {
        arrived++;
        if (sources != null) {
            sources.arrived(key);
        }
    }

    /** An interrupted restoration may have written the key. */
    @Override
    public boolean accepts(LoadedKey key, KeyLoader.PresentValue value) throws KeyExistsException {
        if (present != PresentKeys.KEPT) {
            throw new KeyExistsException(Refusals.text(key.name(), Errors.BUSY_KEY.text()));
        }
        return true;
    }

    @Override
    public void refused(LoadedKey key, ErrorFrame error) throws IOException {
        refusals.value(key.name(), error.message());
    }

    @Override
    public void tooLong(LoadedKey key) {
        refusals.add(key.name(), "its value is longer than proto-max-bulk-len");
    }

    @Override
    public boolean goesWithout(LoadedKey key, SideState attribute, ErrorFrame error) {
        lost.add(attribute);
        refusals.note(key.name(), error.message());
        return true;
    }

    @Override
    public void batchEnded() {
        sent.accept(arrived);
        arrived = 0;
    }

    /**
     * Follows the first reading, and returns when all keys have arrived.
     *
     * @param file reads the RDB again
     */
    void finish(MissingRules.Pass file) throws IOException {
        flush();
        if (hasSources) {
            sendsSources = true;
            names.rewind();
            file.run(this);
            flush();
        }
    }

    private void flush() throws IOException {
        loader.flush();
        if (sources != null) {
            sources.verify();
        }
    }

    /** The attributes that some keys have lost. */
    Set<SideState> lost() {
        return lost;
    }

    /** The standalone servers that have got keys, counted from 0. */
    Set<Integer> standaloneServers() {
        return standaloneServers;
    }

    long expired() {
        return expired;
    }

    @Override
    public void close() throws IOException {
        try (nodes) {
            loader.close();
        }
    }
}
