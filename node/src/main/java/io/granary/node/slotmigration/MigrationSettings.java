package io.granary.node.slotmigration;

import io.granary.node.config.CodecSettings;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.config.OutputBufferLimits;
import io.granary.node.config.TextSetting;
import io.granary.persistence.codec.Codec;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The directives that say how slots are moved. */
final class MigrationSettings {

    private static final long WINDOW_BYTES_MAX = 4 << 20;

    private final LongSetting timeoutSeconds;
    private final LongSetting logLength;
    private final LongSetting keyDelay;
    private final LongSetting decayMinutes;
    private final TextSetting outputLimits;
    private final CodecSettings codecs;
    private volatile long outputBytes;

    MigrationSettings(Configuration configuration) {
        timeoutSeconds = configuration.number("repl-timeout");
        keyDelay = configuration.number("rdb-key-save-delay");
        decayMinutes = configuration.number("lfu-decay-time");
        logLength = configuration.number("cluster-slot-migration-log-max-len");
        codecs = new CodecSettings(configuration);
        outputLimits = configuration.text("client-output-buffer-limit");
        outputLimits.onChange(this::refreshOutput);
        refreshOutput();
    }

    private void refreshOutput() {
        outputBytes = OutputBufferLimits.of(outputLimits.raw()).get(1).hard();
    }

    /** After so long without progress the other node is considered lost, in nanoseconds. */
    long patienceNanos() {
        return TimeUnit.SECONDS.toNanos(timeoutSeconds.value());
    }

    int patienceMs() {
        return (int) Math.min(Integer.MAX_VALUE, TimeUnit.SECONDS.toMillis(timeoutSeconds.value()));
    }

    /** The minimum time for each key of the snapshot, in microseconds, for tests. */
    long keyDelayMicros() {
        return Math.max(0, keyDelay.value());
    }

    /** After how many minutes the access frequency of a key falls by one. */
    int decayMinutes() {
        return decayMinutes.intValue();
    }

    /** How many bytes of changes may wait to be sent; 0 for no limit. */
    long outputBytes() {
        return outputBytes;
    }

    /** The window of the {@link ImportThrottle}. Two windows are far less than what may wait for a replica. */
    long windowBytes() {
        long most = outputBytes;
        return most == 0 ? WINDOW_BYTES_MAX : Math.min(WINDOW_BYTES_MAX, most / 8);
    }

    /** The strongest codec that this node uses for a migration, or null. */
    @Nullable Codec codec() {
        return codecs.replication();
    }

    /** How many jobs are remembered. */
    LongSetting logLength() {
        return logLength;
    }
}
