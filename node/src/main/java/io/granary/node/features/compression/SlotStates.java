package io.granary.node.features.compression;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.node.changes.CompressionEntry;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.condition.NodeCondition;
import io.granary.node.features.compression.ValueCompression.Services;
import io.granary.node.system.HumanBytes;
import io.granary.node.zstd.Zstd;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.Keyspace;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Changes the compression of a primary's slots. This includes the slots of other shards, so that they keep no dictionary alive and are
 * ready for MIGRATE. Only a slot that is being imported keeps the state of its source.
 */
final class SlotStates {

    /** The assumed growth of flushed keys without compression. Their plain sizes are not counted. */
    private static final int ASSUMED_GROWTH = 8;
    /** A failed attempt to turn compression off is repeated when the data have shrunk by this part. */
    private static final int RETRY_DIVISOR = 16;
    private static final long SCAN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final MemoryGuard memory;
    private final Services services;
    private boolean announced;
    /** The compressed slots before the running walk began. */
    private List<CompressionEntry> former = List.of();
    /** Whether the node evicts keys, so that it can turn compression off. */
    private boolean evicting;
    /** The scan that precedes these evictions, while it runs. */
    private @Nullable ProtectedBytes scan;
    private volatile @Nullable Failure failure;

    /** An attempt to turn compression off, with the limits and the data for which it has failed. */
    private record Failure(String reason, int limitsVersion, long plainBytes) {}

    SlotStates(Keyspace keyspace, Services services) {
        this.keyspace = keyspace;
        this.condition = services.condition();
        this.memory = services.memory();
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
        return dictionariesOf(present()).toList();
    }

    private static Stream<byte[]> dictionariesOf(List<CompressionEntry> states) {
        return states.stream().sorted(Comparator.comparingInt(state -> -state.slots().size()))
                .flatMap(state -> Stream.ofNullable(state.dictionary()));
    }

    /** Why this node cannot compress, or null. */
    @Nullable String refusalToCompress() {
        Optional<String> older = services.readers().lacking(CompressionEntry.LEVEL);
        return older.isEmpty() ? Zstd.unavailable()
                : "the replica, standby or backup " + older.get() + " cannot compress values. Replace it with Granary first";
    }

    /** Why the data cannot grow by so many bytes, or null. */
    @Nullable String refusalToGrow(long bytes) {
        long missing = bytes <= 0 ? 0 : memory.missingBytes(bytes);
        return missing == 0 ? null
                : "the data would need " + HumanBytes.of(missing) + " more memory than this node has. Raise its limit, or delete keys";
    }

    /** Why the plain data would not fit into the node or a connected replica, or null. A cache evicts the keys that do not fit. */
    @Nullable String refusalToExpand() {
        long saved = keyspace.compression().savedBytes();
        boolean isCache = memory.canEvict();
        String own = isCache ? null : refusalToGrow(saved);
        long plainBytes = keyspace.usedMemory() + (isCache ? Math.min(saved, memory.headroomBytes()) : saved);
        return own != null || saved == 0 ? own : services.readers().tooSmallFor(plainBytes).map(replica -> "the data would take "
                + HumanBytes.of(plainBytes) + ", which the replica " + replica + " cannot hold. Raise its limit, or delete keys")
                .orElse(null);
    }

    /** Ends the compression that a replica has chosen for a load. Its primary knows nothing of it. Returns a reason against it, or null. */
    @Nullable String turnOffLocally() {
        String refusal = refusalToGrow(keyspace.compression().savedBytes());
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

    /** Follows the states on each tick. A replica does so too, because it may be promoted during a walk. */
    void review(boolean turnsOff) {
        List<CompressionEntry> states = keyspace.compression().isOn() ? present() : List.of();
        if (!keyspace.compression().isWalking()) {
            former = states;
        }
        if (!turnsOff) {
            scan = null;
            evict(false);
        }
    }

    /** The entries that undo the change behind the running walk. Slots that were imported since then keep their state. */
    private List<CompressionEntry> reversal() {
        Optional<CompressionEntry> changed = present().stream().max(Comparator.comparingInt(state -> state.slots().size()));
        return changed.stream().flatMap(now -> former.stream()
                .filter(state -> state.dictionary() != null && !Arrays.equals(state.dictionary(), now.dictionary()))
                .map(state -> new CompressionEntry(state.slots().and(now.slots()), state.dictionary())))
                .filter(entry -> !entry.slots().isEmpty()).toList();
    }

    boolean canRevert() {
        return areOwn() && !reversal().isEmpty();
    }

    /** Returns to the dictionaries from before the running walk. Returns false if the node may not log that now. */
    boolean revert(String reason) {
        boolean wasOff = !keyspace.compression().isOn();
        if (!log(this::reversal)) {
            return false;
        }
        services.log().warning("Returning to the former compression dictionary: " + reason);
        if (wasOff) {
            fail(reason);
        }
        return true;
    }

    private void fail(String reason) {
        failure = new Failure(reason, memory.version(), plainBytes());
    }

    /** Allows another attempt to turn compression off. From any thread. */
    void forgetFailure() {
        failure = null;
    }

    private long plainBytes() {
        return keyspace.usedMemory() + keyspace.compression().savedBytes();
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
        byte[] latest = Stream.concat(dictionariesOf(present()), dictionariesOf(former)).findFirst().orElse(new byte[0]);
        if (refusal == null && change(Objects::isNull, latest)) {
            services.log().notice("Compression is on");
        }
        return refusal;
    }

    /**
     * As {@link #turnOn}, in the other direction. A cache evicts first. Otherwise a file or a full sync during the walk would not fit,
     * because a load does not compress the slots that are off.
     */
    @Nullable String turnOff() {
        Failure last = failure;
        if (last != null && last.limitsVersion == memory.version() && plainBytes() > last.plainBytes - last.plainBytes / RETRY_DIVISOR) {
            return last.reason;
        }
        String refusal = refusalToExpand();
        if (refusal != null && evicting && !memory.canEvict()) {
            // protected keys have grown since the scan, so further attempts would only empty the cache again
            fail(refusal);
        }
        refusal = refusal == null ? refusalForUndo() : refusal;
        boolean fits = refusalToGrow(keyspace.compression().savedBytes()) == null;
        // Writes count plain bytes only while all slots are off.
        if (refusal == null && fits && keyspace.hidden().isEmpty() && !keyspace.isFlushing() && change(Objects::nonNull, null)) {
            services.log().notice("Compression is off");
        }
        if (refusal == null && !fits && !evicting) {
            return evictIfWorthwhile();
        }
        scan = null;
        evict(refusal == null && !fits);
        return refusal;
    }

    /** Begins to evict when a scan has shown that the protected keys fit without compression. Returns why they do not, or null. */
    private @Nullable String evictIfWorthwhile() {
        if (memory.groups().isRegrouping()) {
            scan = null;
            return null;
        }
        ProtectedBytes kept = scan == null ? new ProtectedBytes(keyspace, memory) : scan;
        long endNanos = services.clock().nanos() + SCAN_NANOS;
        scan = kept.advance(() -> services.clock().nanos() - endNanos >= 0) ? null : kept;
        if (scan != null) {
            return null;
        }
        String refusal = refusalToGrow(kept.bytes() - keyspace.usedMemory());
        if (refusal != null) {
            refusal = "even without the keys that may be evicted, " + refusal;
            fail(refusal);
        }
        evict(refusal == null);
        return refusal;
    }

    private void evict(boolean on) {
        if (on != evicting) {
            evicting = on;
            memory.countPlainBytes(on);
            if (on) {
                services.log().notice("Evicting keys until the others fit without compression");
            }
        }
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
