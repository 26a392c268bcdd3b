package io.granary.node.warmup;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Server;
import io.granary.node.system.Clock;
import io.granary.node.system.Deadline;
import io.granary.node.tls.NodeTls;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Decides when the {@link Phases} begin, how fast they run, and when they end early. A node works without them, so they may fail. */
public final class WarmUp implements Runnable {

    /** The nodes of a new cluster often share a machine. They need its cores first. */
    private static final long FORMING_MS_MAX = 5000;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** A pause is this multiple of the time that the real node has worked meanwhile, but leaves the warm-up a quarter of the time. */
    private static final long PAUSE_PER_WORK = 20;
    private static final long PAUSE_PER_STEP_MAX = 3;

    /** What the temporary nodes need, and what must stay free beside them. */
    private static final long HEAP_BYTES = 16 << 20;
    private static final long PROCESS_BYTES = 32 << 20;

    /** A node is idle if its requests take less than a hundredth of this time. */
    private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long IDLE_PARTS = 100;

    /**
     * How long a warm-up is.
     *
     * @param rounds per phase. A round has about 35 requests
     * @param limitMs when it takes no further step
     */
    public record Length(int rounds, long limitMs) {
        public static final Length DEFAULT = new Length(1000, 30_000);

        private static final long STOP_MS = 5000;

        /** How long planned changes wait at most. The temporary nodes have to stop after the limit, and may hang. */
        public long waitMs() {
            return limitMs + STOP_MS;
        }
    }

    /** The node of the process. */
    public interface RealNode {

        Configuration configuration();

        NodeTls tls();

        /** Creates another node, which shares nothing with this one. */
        Server newTemporaryNode(Configuration configuration, Disk disk);

        /** Whether the node waits for its cluster to form. */
        boolean isForming();

        /** How long its event loops have run requests since the start. */
        long workNanos();

        /** See {@link Server#applicationCommands}. */
        long applicationCommands();

        /** Whether the process may use this many further bytes. */
        boolean hasFreeMemory(long bytes);
    }

    private final RealNode real;
    private final Length length;
    private final Clock clock;
    private final NodeLog log;
    private final long startNanos;
    private volatile boolean ended;
    private long resumedNanos;
    private long seenWorkNanos;

    public WarmUp(RealNode real, Length length, Clock clock, NodeLog log) {
        this.real = real;
        this.length = length;
        this.clock = clock;
        this.log = log;
        startNanos = clock.nanos();
    }

    @Override
    public void run() {
        Deadline.inMs(clock, FORMING_MS_MAX).await(POLL_NANOS, () -> !real.isForming());
        resumedNanos = clock.nanos();
        try {
            new SystemLimits(Path.of("/")).requireCapacity();
            check(2);
            new Phases(real, length.rounds(), this::pause).run();
            log.notice("The JIT warm-up has ended after " + elapsedMs() + " ms");
        } catch (IOException reason) {
            log.notice("The JIT warm-up has ended early: " + reason.getMessage());
        } catch (RuntimeException | Error failure) {
            // The system may have no further threads or address space. An Error that left this thread would end the real node.
            log.warning("The JIT warm-up has failed, and the node continues without it", failure);
        }
        collectGarbageIfIdle();
        ended = true;
    }

    /** Whether planned changes should wait. */
    public boolean isRunning() {
        return !ended && elapsedMs() <= length.waitMs();
    }

    /** The temporary nodes have reached the old generation. A full GC pauses the node, so one with clients keeps this garbage. */
    private void collectGarbageIfIdle() {
        long workNanos = real.workNanos();
        long commands = real.applicationCommands();
        LockSupport.parkNanos(IDLE_NANOS);
        if (real.applicationCommands() == commands && real.workNanos() - workNanos < IDLE_NANOS / IDLE_PARTS) {
            System.gc();
        }
    }

    private void pause() throws IOException {
        long workNanos = real.workNanos();
        long stepNanos = clock.nanos() - resumedNanos;
        LockSupport.parkNanos(Math.min(PAUSE_PER_WORK * (workNanos - seenWorkNanos), PAUSE_PER_STEP_MAX * stepNanos));
        seenWorkNanos = workNanos;
        resumedNanos = clock.nanos();
        check(1);
    }

    /** Ends the warm-up if it must not continue. It needs this multiple of the memory of its nodes. */
    private void check(int multiple) throws IOException {
        Runtime heap = Runtime.getRuntime();
        long freeHeapBytes = heap.maxMemory() - heap.totalMemory() + heap.freeMemory();
        if (freeHeapBytes < multiple * HEAP_BYTES || !real.hasFreeMemory(multiple * PROCESS_BYTES)) {
            throw new IOException("the node has too little free memory");
        }
        if (elapsedMs() > length.limitMs()) {
            throw new IOException("its time is over");
        }
        if (!real.configuration().flag("rehearsal").value()) {
            throw new IOException("it was turned off");
        }
    }

    private long elapsedMs() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos() - startNanos);
    }
}
