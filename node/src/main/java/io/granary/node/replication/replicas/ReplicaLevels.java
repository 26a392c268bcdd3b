package io.granary.node.replication.replicas;

import io.granary.modules.DataTypes;
import io.granary.node.log.NodeLog;
import io.granary.node.replication.LogFeatures;
import io.granary.node.replication.LogFeatures.Reader;
import io.granary.node.snapshot.TooNewValueException;
import io.granary.persistence.rdb.UnknownDialectException;
import io.granary.slots.Slot;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the feature levels of the replicas with what this node's data and commands need ({@link FeatureLevel}).
 *
 * <p>A full sync fails at the first value that a replica does not support, and the key of that value is recorded. While the key has such a
 * value, replicas that do not support it are refused, because another full sync would also fail.
 */
final class ReplicaLevels {

    private static final int SHOWN_BYTES_MAX = 64;
    private static final long REFUSAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private record Refusal(String reason, long sinceNanos) {}

    private final ReplicaLinks links;
    private final LogFeatures features;
    private final Keyspace keyspace;
    private final NodeLog log;
    private volatile @Nullable TooNewValueException unsupportedValue;
    private volatile @Nullable Refusal ofUnknownDialects;

    ReplicaLevels(ReplicaLinks links, LogFeatures features, Keyspace keyspace, NodeLog log) {
        this.links = links;
        this.features = features;
        this.keyspace = keyspace;
        this.log = log;
        features.onTooNew(this::disconnectTooOld);
    }

    /** Called when a replica has connected or disconnected. */
    synchronized void recount() {
        features.lowest(Stream.of(links.all()).map(link -> new Reader(link.level(), link.name()))
                .min(Comparator.comparing(Reader::level)).orElse(Reader.NONE));
        features.highest(Stream.of(links.all()).map(ReplicaLink::level).max(Comparator.naturalOrder()).orElse(FeatureLevel.LATEST));
    }

    /** Disconnects the replicas to which this node cannot forward what its own primary has sent. */
    private void disconnectTooOld(FeatureLevel needed) {
        for (ReplicaLink link : links.all()) {
            if (!link.level().includes(needed) && link.drop()) {
                log.warning("Disconnecting replica " + link.name() + ": my master has sent a command that it does not know."
                        + " Upgrade the replica");
            }
        }
    }

    /** Called when a full sync has failed because the replica does not support this value. */
    void failedAt(TooNewValueException value) {
        unsupportedValue = value;
        log.warning("Replicas with a feature level below " + value.level().number() + " are refused: they do not know the value of '"
                + log.userData(printable(value.key())) + "' in database " + keyspace.numbers().forClients(value.database())
                + ". Upgrade them, or delete the key");
    }

    /** Refuses a replica that does not support a value of this node. The error code makes Redis retry later, too, without a full sync. */
    void requireKnown(FeatureLevel level) {
        TooNewValueException value = unsupportedValue;
        if (value == null || level.includes(value.level())) {
            return;
        }
        if (!stillExists(value)) {
            unsupportedValue = null;
            return;
        }
        throw new CommandException(String.format(Locale.ROOT,
                "NOMASTERLINK This master has values that need feature level %d, such as '%s' in database %d. Upgrade the replica",
                value.level().number(), printable(value.key()), keyspace.numbers().forClients(value.database())));
    }

    /** Refuses a replica, standby or continuous backup that would neither understand the dictionaries nor have memory for the data. */
    void requireCompression(ReplicaCapabilities capabilities) {
        if (keyspace.compression().isOn() && !capabilities.snapshotOnly() && !capabilities.level().includes(FeatureLevel.V0_7_0)) {
            throw new CommandException("NOMASTERLINK This master compresses its values, which only Granary can replicate. "
                    + "Replace the replica, or run CONFIG SET compression no at the master");
        }
    }

    /** Called when a full sync has failed because the encoding of a value depends on the version of the replica. */
    void failedAt(UnknownDialectException value, long nowNanos) {
        String reason = "Redis 8 gets no full sync, because it does not tell its version, and " + value.getMessage()
                + ". Delete the key, or use granary backup and granary restore";
        ofUnknownDialects = new Refusal(reason, nowNanos);
        log.warning(reason);
    }

    /** Refuses such replicas for a while, with the reason. Only another snapshot can show whether the element still exists. */
    void requireDialect(ReplicaCapabilities capabilities, long nowNanos) {
        Refusal refusal = ofUnknownDialects;
        if (refusal != null && capabilities.dialect() == null && nowNanos - refusal.sinceNanos < REFUSAL_NANOS) {
            throw new CommandException("NOMASTERLINK " + refusal.reason);
        }
    }

    private boolean stillExists(TooNewValueException value) {
        int slot = keyspace.numbers().areDistributed(value.database())
                ? Slot.of(value.key()) : keyspace.numbers().homeSlot(value.database());
        var lock = keyspace.lock(slot);
        lock.lock();
        try {
            SlotStore store = keyspace.store(value.database(), slot);
            long record = store.find(value.key());
            return record != SlotStore.NONE && level(store.type(record), store.encoding(record)).includes(value.level());
        } finally {
            lock.unlock();
        }
    }

    private static FeatureLevel level(int type, int encoding) {
        return DataTypes.KINDS.of(ValueType.of(type)).since(Encoding.of(encoding));
    }

    private static String printable(byte[] key) {
        String text = new String(key, 0, Math.min(key.length, SHOWN_BYTES_MAX), StandardCharsets.ISO_8859_1);
        return text.replaceAll("[^ -~]", "?") + (key.length > SHOWN_BYTES_MAX ? "..." : "");
    }
}
