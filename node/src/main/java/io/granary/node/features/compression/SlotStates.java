package io.granary.node.features.compression;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.node.changes.CompressionEntry;
import io.granary.node.condition.GroupFigures;
import io.granary.node.condition.NodeCondition;
import io.granary.node.features.compression.ValueCompression.Services;
import io.granary.node.system.HumanBytes;
import io.granary.node.zstd.Zstd;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Changes the compression of a primary's slots. This includes the slots of other shards, so that they keep no dictionary alive and are
 * ready for MIGRATE. Only a slot that is being imported keeps the state of its source.
 */
final class SlotStates {

    /** The assumed growth of flushed keys or of a memory group without compression. Their plain sizes are not counted. */
    private static final int ASSUMED_GROWTH = 8;

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Services services;
    private boolean announced;
    /** The most common dictionary, until the last value is expanded. */
    private byte[] latest = new byte[0];
    /** Whether the values expand because another node has decided so. */
    private boolean inherited;

    SlotStates(Keyspace keyspace, Services services) {
        this.keyspace = keyspace;
        this.condition = services.condition();
        this.services = services;
    }

    /** Whether this node decides. A new node without slots may be about to become a replica, so it begins no history. */
    boolean areOwn() {
        return !condition.replica() && !condition.isInactiveSite() && !condition.awaitsData() && !condition.halted()
                && (ownsSlots() || keyspace.compression().isOn() || keyspace.size() > 0);
    }

    private boolean ownsSlots() {
        ClusterView view = services.view().get();
        return view == null || !view.ownedBy(view.myself()).isEmpty();
    }

    /** A primary that may have been replaced must not extend its history. The view knows a new role before the replication does. */
    private boolean isConfirmedPrimary() {
        ClusterView view = services.view().get();
        return view == null || (!view.myself().is(NodeFlag.REPLICA) && (!ownsSlots() || (view.ok() && services.lease().getAsBoolean())));
    }

    private List<CompressionEntry> present() {
        SlotSet all = SlotSet.range(0, keyspace.slots() - 1);
        return CompressionEntry.of(keyspace, keyspace.hidden().isEmpty() ? all : all.filter(slot -> !keyspace.hidden().contains(slot)));
    }

    /** The dictionaries of the slots, the most common one first. */
    List<byte[]> dictionaries() {
        return present().stream().sorted(Comparator.comparingInt(state -> -state.slots().size()))
                .flatMap(state -> Stream.ofNullable(state.dictionary())).toList();
    }

    /** Why this node cannot compress, or null. */
    @Nullable String refusalToCompress() {
        Optional<String> older = services.readers().lacking(CompressionEntry.LEVEL);
        return older.isEmpty() ? Zstd.unavailable()
                : "the replica, standby or backup " + older.get() + " cannot compress values. Replace it with Granary first";
    }

    /** Why the data cannot grow by so many bytes, or null. */
    @Nullable String refusalToGrow(long bytes) {
        long missing = bytes <= 0 ? 0 : services.memory().missingBytes(bytes);
        return missing == 0 ? null
                : "the data would need " + HumanBytes.of(missing) + " more memory than this node has. Raise its limit, or delete keys";
    }

    /** Why the plain data would not fit into the node, a memory group or a connected replica, or null. */
    @Nullable String refusalToExpand() {
        long saved = keyspace.compression().savedBytes();
        for (GroupFigures group : services.memory().groups().figures()) {
            long plain = group.bytes() + Math.min(saved, ASSUMED_GROWTH * group.bytes());
            if (saved > 0 && group.limitBytes() > 0 && plain > group.limitBytes()) {
                return "the memory group " + group.name() + " may need " + HumanBytes.of(plain) + " on this node. Raise its limit";
            }
        }
        String own = refusalToGrow(saved);
        long plainBytes = keyspace.usedMemory() + saved;
        return own != null || saved == 0 ? own : services.readers().tooSmallFor(plainBytes).map(replica -> "the data would take "
                + HumanBytes.of(plainBytes) + ", which the replica " + replica + " cannot hold. Raise its limit, or delete keys")
                .orElse(null);
    }

    /** Ends the compression that a replica has chosen for a load. Its primary knows nothing of it. Returns a reason against it, or null. */
    @Nullable String turnOffLocally() {
        String refusal = refusalToExpand();
        if (refusal == null && !condition.scriptsBusy()) {
            keyspace.lockAll();
            try {
                if (condition.replica() && keyspace.compression().isLocal()) {
                    keyspace.compression().set(SlotSet.ALL, null);
                }
            } finally {
                keyspace.unlockAll();
            }
        }
        return refusal;
    }

    /** The most by which an entry can let the data grow. All locks are held. */
    long savedBytesAtStake(CompressionEntry entry) {
        return CompressionEntry.of(keyspace, entry.slots()).stream()
                .filter(state -> state.dictionary() != null && !Arrays.equals(state.dictionary(), entry.dictionary()))
                .flatMap(state -> IntStream.of(state.slots().toArray()).mapToObj(keyspace::stores))
                .flatMap(List::stream).mapToLong(SlotStore::savedBytes).sum();
    }

    /** Follows the states on each tick. A promoted replica resumes compression if the plain data of its former primary do not fit here. */
    void review() {
        if (keyspace.compression().isOn()) {
            latest = dictionaries().stream().findFirst().orElse(latest);
            inherited = false;
        } else if (!keyspace.compression().isWalking()) {
            latest = latest.length == 0 ? latest : new byte[0];
            inherited = false;
        } else if (!areOwn()) {
            inherited = true;
        } else if (inherited) {
            inherited = refusalToGrow(keyspace.compression().savedBytes()) != null && turnOn() == null;
        }
    }

    /** Why the slots have to keep their state for UNDO FLUSHALL, or null. */
    @Nullable String refusalForUndo() {
        return refusalToGrow(ASSUMED_GROWTH * keyspace.flushed().bytes()) == null ? null
                : "flushed keys may need the present dictionary to come back. MEMORY PURGE gives them up";
    }

    /** Logs the states when this node begins to decide: it may have chosen a dictionary during a load, which its replicas lack. */
    void announce(boolean decides) {
        announced = decides && (announced || !keyspace.compression().isOn() || log(this::present));
    }

    /** Turns on the slots that are off, if the node may log that now. Returns a lasting reason against it, or null. */
    @Nullable String turnOn() {
        if (slotsWith(Objects::isNull).isEmpty()) {
            return null;
        }
        String refusal = refusalToCompress();
        if (refusal == null && change(Objects::isNull, latest)) {
            services.log().notice("Compression is on");
        }
        return refusal;
    }

    /** As {@link #turnOn}, in the other direction. */
    @Nullable String turnOff() {
        String refusal = refusalToExpand();
        refusal = refusal == null ? refusalForUndo() : refusal;
        // Writes count plain bytes only while all slots are off.
        if (refusal == null && keyspace.hidden().isEmpty() && !keyspace.isFlushing() && change(Objects::nonNull, null)) {
            services.log().notice("Compression is off");
        }
        return refusal;
    }

    /** Gives all slots a dictionary. Returns false if the node may not log that now. */
    boolean adopt(byte[] dictionary) {
        return change(present -> !Arrays.equals(present, dictionary), dictionary);
    }

    private SlotSet slotsWith(Predicate<byte @Nullable []> dictionary) {
        return present().stream().filter(state -> dictionary.test(state.dictionary())).map(CompressionEntry::slots)
                .reduce(SlotSet.EMPTY, SlotSet::plus);
    }

    private boolean change(Predicate<byte @Nullable []> from, byte @Nullable [] to) {
        return log(() -> List.of(new CompressionEntry(slotsWith(from), to)));
    }

    /** @param entries asked while all locks are held */
    private boolean log(Supplier<List<CompressionEntry>> entries) {
        if (condition.scriptsBusy() || !isConfirmedPrimary()) {
            return false;
        }
        keyspace.lockAll();
        try {
            if (!areOwn() || condition.paused() || condition.readOnly()) {
                return false;
            }
            entries.get().stream().filter(entry -> !entry.slots().isEmpty()).forEach(entry -> entry.apply(keyspace, services.changes()));
        } catch (CommandException _) {
            // an older replica has just connected, or too many dictionaries are still in use
            return false;
        } finally {
            keyspace.unlockAll();
        }
        services.changes().wake();
        return true;
    }
}
