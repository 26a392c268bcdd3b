package io.granary.node.snapshot;

import io.granary.node.config.BooleanSetting;
import io.granary.node.config.CodecSettings;
import io.granary.node.config.CollectionSettings;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.fault.Faults;
import io.granary.node.spool.Spools;
import io.granary.node.system.Clock;
import io.granary.node.system.Timer;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.keyspace.EvictionPolicy;
import io.granary.slots.keyspace.Keyspace;
import io.netty.buffer.ByteBufAllocator;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** The parts of the node that snapshots use, and the directives for them. */
public final class SnapshotServices {

    private final Keyspace keyspace;
    private final FunctionStore functions;
    private final Supplier<ByteBufAllocator> allocator;
    private final Spools spools;
    private final Timer timer;
    private final Clock clock;
    private final Faults faults;
    private final CodecSettings packing;
    private final FileCodecs codecs;
    private final BooleanSetting sums;
    private final BooleanSetting skipsDamaged;
    private final Supplier<EvictionPolicy> policy;
    private final LongSetting decayMinutes;
    private final LongSetting saveDelay;
    private final LongSetting loadDelay;
    private final LongSetting loops;
    private final LongSetting parallelBytes;
    private final LongSetting maxMemory;
    private final BooleanSetting compression;
    private final Demand demand;
    private final AtomicLong sourceVersion;
    private final CollectionSettings collections;
    private volatile OpenImports imports = OpenImports.NONE;
    private volatile Supplier<SlotSet> ownedSlots = () -> SlotSet.EMPTY;

    /**
     * @param allocator called when a snapshot begins
     * @param policy the current eviction policy
     * @param sourceVersion the highest version of a change for a source. Snapshots keep it, so that versions grow also after a restart
     */
    public SnapshotServices(
            Keyspace keyspace, FunctionStore functions, Supplier<ByteBufAllocator> allocator, Supplier<EvictionPolicy> policy, Clock clock,
            Faults faults, Demand demand, AtomicLong sourceVersion, Spools spools, Timer timer, Configuration configuration) {
        this.spools = spools;
        this.timer = timer;
        this.sourceVersion = sourceVersion;
        this.keyspace = keyspace;
        this.functions = functions;
        this.allocator = allocator;
        this.policy = policy;
        this.clock = clock;
        this.faults = faults;
        this.demand = demand;
        collections = new CollectionSettings(configuration);
        packing = new CodecSettings(configuration);
        codecs = new FileCodecs(configuration);
        sums = configuration.flag("rdbchecksum");
        skipsDamaged = configuration.flag(SkippedValues.DIRECTIVE);
        decayMinutes = configuration.number("lfu-decay-time");
        saveDelay = configuration.number("rdb-key-save-delay");
        loadDelay = configuration.number("key-load-delay");
        maxMemory = configuration.number("maxmemory");
        compression = configuration.flag("compression");
        loops = configuration.number("io-threads");
        parallelBytes = configuration.number("parallel-apply-bytes");
    }

    Keyspace keyspace() {
        return keyspace;
    }

    FunctionStore functions() {
        return functions;
    }

    ByteBufAllocator allocator() {
        return allocator.get();
    }

    AtomicLong sourceVersion() {
        return sourceVersion;
    }

    OpenImports imports() {
        return imports;
    }

    SlotSet ownedSlots() {
        return ownedSlots.get();
    }

    void record(OpenImports open, Supplier<SlotSet> owned) {
        imports = open;
        ownedSlots = owned;
    }

    Spools spools() {
        return spools;
    }

    Timer timer() {
        return timer;
    }

    Clock clock() {
        return clock;
    }

    Faults faults() {
        return faults;
    }

    /** Whether long strings are compressed: {@code rdbcompression}. */
    boolean packs() {
        return packing.packsStrings();
    }

    FileCodecs codecs() {
        return codecs;
    }

    /** Whether an RDB is written with a checksum, and whether the checksum is verified on loading. */
    boolean sums() {
        return sums.value();
    }

    boolean skipsDamaged() {
        return skipsDamaged.value();
    }

    /** Whether the directive {@code compression} is on. */
    boolean compresses() {
        return compression.value();
    }

    /** The size of the data above which the node would evict keys or refuse writes; the highest number without a limit. */
    long dataBytesMax() {
        return Math.min(maxMemory.value() == 0 ? Long.MAX_VALUE : maxMemory.value(), spools.budget().sizing().tightDataBytesMax());
    }

    CollectionLimits collectionLimits() {
        return collections.current();
    }

    EvictionPolicy policy() {
        return policy.get();
    }

    int decayMinutes() {
        return decayMinutes.intValue();
    }

    /** Creates a pace for work that begins now. */
    Pace pace(Pace.Purpose purpose) {
        return new Pace(clock, demand, LockSupport::parkNanos, purpose);
    }

    int loops() {
        return loops.intValue();
    }

    int parallelBytes() {
        return parallelBytes.intValue();
    }

    KeyDelay saveDelay() {
        return new KeyDelay(saveDelay);
    }

    KeyDelay loadDelay() {
        return new KeyDelay(loadDelay);
    }
}
