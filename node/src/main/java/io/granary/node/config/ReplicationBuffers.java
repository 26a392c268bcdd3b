package io.granary.node.config;

import java.util.function.LongSupplier;


/**
 * Lets the defaults of the backlog and of the buffers for replicas follow the memory of the node. The more data a full sync copies, the
 * more changes wait meanwhile.
 *
 * <p>CONFIG GET still shows the plain defaults, because the nodes of a cluster share and compare their settings.
 */
public final class ReplicationBuffers {

    private static final int BACKLOG_DIVISOR = 256;
    private static final int HARD_DIVISOR = 4;
    private static final int SOFT_DIVISOR = 8;
    private static final long SMALL_BYTES = 256 << 20;

    private final Configuration configuration;
    private final LongSetting maxmemory;
    private final LongSetting backlog;
    private final TextSetting output;
    private final LongSupplier system;
    private long systemBytes;
    private long fittedBytes = -1;
    private long fittedBacklog;
    private String fittedOutput = "";

    /** @param system the memory of the machine or the container; a small node does not spend the time to ask */
    public ReplicationBuffers(Configuration configuration, LongSupplier system) {
        this.configuration = configuration;
        this.system = system;
        maxmemory = configuration.number("maxmemory");
        backlog = configuration.number("repl-backlog-size");
        output = configuration.text("client-output-buffer-limit");
    }

    /** Returns whether a limit may have changed since the last call. For one thread at a time. */
    public boolean fit(long dataBytes) {
        long wanted = maxmemory.value() > 0 ? maxmemory.value() : dataBytes;
        if (systemBytes == 0 && wanted > SMALL_BYTES) {
            systemBytes = system.getAsLong();
        }
        // a slow replica may get four times its limit, and the system must have room for that
        long bytes = Long.highestOneBit(Math.max(0, Math.min(wanted, (systemBytes - dataBytes) / 2)));
        if (bytes == fittedBytes && backlog.value() == fittedBacklog && output.value().equals(fittedOutput)) {
            return false;
        }
        synchronized (configuration) {
            backlog.replaceDefault(Long.toString(Math.max(Long.parseLong(backlog.raw()), bytes / BACKLOG_DIVISOR)));
            output.replaceDefault(outputFor(bytes));
            fittedBytes = bytes;
            fittedBacklog = backlog.value();
            fittedOutput = output.value();
        }
        return true;
    }

    private String outputFor(long bytes) {
        OutputBufferLimits.Limit least = OutputBufferLimits.of(output.raw()).get(1);
        return output.raw().replaceFirst("slave \\d+ \\d+",
                "slave " + Math.max(least.hard(), bytes / HARD_DIVISOR) + " " + Math.max(least.soft(), bytes / SOFT_DIVISOR));
    }
}
