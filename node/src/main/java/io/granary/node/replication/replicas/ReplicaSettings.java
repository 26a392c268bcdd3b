package io.granary.node.replication.replicas;

import io.granary.node.config.BooleanSetting;
import io.granary.node.config.CodecSettings;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.OutputBufferLimits;
import io.granary.node.config.ReplicationBuffers;
import io.granary.node.config.TextSetting;
import io.granary.node.system.Machine;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** The directives about replicas. */
final class ReplicaSettings {

    private static final int FULL_SYNC_FACTOR = 4;

    private final BooleanSetting diskless;
    private final LongSetting delaySeconds;
    private final LongSetting together;
    private final LongSetting pingSeconds;
    private final LongSetting timeoutSeconds;
    private final BooleanSetting delaying;
    private final LongSetting backlogBytes;
    private final LongSetting backlogSeconds;
    private final LongSetting goodWanted;
    private final LongSetting goodLagSeconds;
    private final LongSetting throttleLagMs;
    private final LongSetting maxMemory;
    private final ReplicationBuffers buffers;
    private final LongSupplier dataBytes;
    private final TextSetting outputLimits;
    private final TextSetting folder;
    private final CodecSettings codecs;
    private volatile OutputBufferLimits.Limit output;
    private volatile long fittedDataBytes;

    ReplicaSettings(Configuration configuration, LongSupplier dataBytes) {
        this.dataBytes = dataBytes;
        buffers = new ReplicationBuffers(configuration, Machine::memoryBytes);
        throttleLagMs = configuration.number("repl-throttle-lag");
        maxMemory = configuration.number("maxmemory");
        diskless = configuration.flag("repl-diskless-sync");
        delaySeconds = configuration.number("repl-diskless-sync-delay");
        together = configuration.number("repl-diskless-sync-max-replicas");
        pingSeconds = configuration.number("repl-ping-replica-period");
        timeoutSeconds = configuration.number("repl-timeout");
        delaying = configuration.flag("repl-disable-tcp-nodelay");
        backlogBytes = configuration.number("repl-backlog-size");
        backlogSeconds = configuration.number("repl-backlog-ttl");
        goodWanted = configuration.number("min-replicas-to-write");
        goodLagSeconds = configuration.number("min-replicas-max-lag");
        folder = configuration.text("dir");
        codecs = new CodecSettings(configuration);
        outputLimits = configuration.text("client-output-buffer-limit");
        outputLimits.onChange(this::refreshOutput);
        backlogBytes.onChange(this::refreshOutput);
        refreshOutput();
    }

    CodecSettings codecs() {
        return codecs;
    }

    /** Lets the default limits follow the memory. For one thread at a time. */
    void fitBuffers() {
        fittedDataBytes = dataBytes.getAsLong();
        if (buffers.fit(fittedDataBytes)) {
            refreshOutput();
        }
    }

    private synchronized void refreshOutput() {
        OutputBufferLimits.Limit limit = OutputBufferLimits.of(outputLimits.value()).get(1);
        output = new OutputBufferLimits.Limit(
                atLeastBacklog(limit.hard()), atLeastBacklog(limit.soft()), limit.softSeconds());
    }

    /** Adds a listener that is called when the required number of replicas changes. */
    void onGoodChange(Runnable told) {
        goodWanted.onChange(told::run);
        goodLagSeconds.onChange(told::run);
    }

    boolean diskless() {
        return diskless.value();
    }

    long delayNanos() {
        return TimeUnit.SECONDS.toNanos(delaySeconds.value());
    }

    /** The number of waiting replicas with which a full sync begins at once; 0 if there is no such number. */
    long together() {
        return together.value();
    }

    long pingSeconds() {
        return pingSeconds.value();
    }

    long timeoutNanos() {
        return TimeUnit.SECONDS.toNanos(timeoutSeconds.value());
    }

    /** Whether small packets wait until earlier ones have arrived: the opposite of TCP_NODELAY. */
    boolean delaying() {
        return delaying.value();
    }

    /** How far a replica may be behind before writers wait; 0 for no limit. */
    long throttleLagNanos() {
        return TimeUnit.MILLISECONDS.toNanos(throttleLagMs.value());
    }

    long backlogBytes() {
        return backlogBytes.value();
    }

    /** How long the history is kept without a replica; 0 for ever. */
    long backlogNanos() {
        return TimeUnit.SECONDS.toNanos(backlogSeconds.value());
    }

    /** The number of replicas in sync that writes require; 0 for no requirement. */
    long goodWanted() {
        return goodLagSeconds.value() == 0 ? 0 : goodWanted.value();
    }

    long goodLagSeconds() {
        return goodLagSeconds.value();
    }

    Path folder() {
        return Path.of(folder.value());
    }

    /**
     * The number of bytes that a replica may be behind. As in Redis, it is at least the size of the backlog, which is kept in any
     * case. Source: checkClientOutputBufferLimits in networking.c.
     */
    OutputBufferLimits.Limit output() {
        return output;
    }

    /** Whether bytes on disk do not count for {@link #output}. A limit that the operator has set applies to all bytes, as in Redis. */
    boolean limitsOnlyMemory() {
        return !outputLimits.isChosen();
    }

    /** How many bytes may wait on disk for a replica. Beyond the size of the data, a full sync is shorter. */
    long diskBytesMax() {
        return Math.max(fittedDataBytes, output.hard());
    }

    /** The same for a replica in a full sync. It gets more, because a further attempt would meet as many writes. */
    long fullSyncDiskBytesMax() {
        return Math.min(diskBytesMax(), Long.MAX_VALUE / FULL_SYNC_FACTOR) * FULL_SYNC_FACTOR;
    }

    private long atLeastBacklog(long bytes) {
        return bytes == 0 ? 0 : Math.max(bytes, backlogBytes.value());
    }

    /** The memory that a successor of this node needs. */
    long neededBytes() {
        return ReplicaFitness.neededBytes(dataBytes.getAsLong(), maxMemory.value());
    }
}
