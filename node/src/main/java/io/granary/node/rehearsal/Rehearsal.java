package io.granary.node.rehearsal;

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

/** Decides when the {@link Acts} begin, how fast they go, and when they end early. A node works without them, so they may fail. */
public final class Rehearsal implements Runnable {

    /** The nodes of a new cluster often share a machine. They need its cores first. */
    private static final long FORMING_MS_MAX = 5000;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** A rest lasts so many times as long as the real node has worked meanwhile, but leaves the rehearsal a quarter of the time. */
    private static final long REST_PER_WORK = 20;
    private static final long REST_PER_STEP_MAX = 3;

    /** What the stand-ins need, and what must stay free beside them. */
    private static final long HEAP_BYTES = 16 << 20;
    private static final long PROCESS_BYTES = 32 << 20;

    /** A node is idle if its requests take less than a hundredth of this time. */
    private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long IDLE_PARTS = 100;

    /**
     * How long a rehearsal is.
     *
     * @param rounds those of a main act. A round has some 35 requests
     * @param limitMs when it takes no further step
     */
    public record Length(int rounds, long limitMs) {
        public static final Length USUAL = new Length(1000, 30_000);

        private static final long STOP_MS = 5000;

        /** How long planned changes wait at most. The stand-ins have to stop after the limit, and may hang. */
        public long waitMs() {
            return limitMs + STOP_MS;
        }
    }

    /** The real node. */
    public interface Subject {

        Configuration configuration();

        NodeTls tls();

        /** Creates another node, which shares nothing with this one. */
        Server standIn(Configuration configuration, Disk disk);

        /** Whether the node waits for its cluster to form. */
        boolean isForming();

        /** How long its event loops have run requests since the start. */
        long workNanos();

        /** See {@link Server#applicationCommands}. */
        long applicationCommands();

        /** Whether the process may use so many further bytes. */
        boolean hasRoom(long bytes);
    }

    private final Subject real;
    private final Length length;
    private final Clock clock;
    private final NodeLog log;
    private final long begunNanos;
    private volatile boolean ended;
    private long restedNanos;
    private long seenWorkNanos;

    public Rehearsal(Subject real, Length length, Clock clock, NodeLog log) {
        this.real = real;
        this.length = length;
        this.clock = clock;
        this.log = log;
        begunNanos = clock.nanos();
    }

    @Override
    public void run() {
        Deadline.inMs(clock, FORMING_MS_MAX).await(POLL_NANOS, () -> !real.isForming());
        restedNanos = clock.nanos();
        try {
            new SystemLimits(Path.of("/")).requireRoom();
            check(2);
            new Acts(real, length.rounds(), this::rest).play();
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
    public boolean isUnderWay() {
        return !ended && elapsedMs() <= length.waitMs();
    }

    /** The stand-ins have reached the old generation. A full collection pauses the node, so one with clients keeps this garbage. */
    private void collectGarbageIfIdle() {
        long workNanos = real.workNanos();
        long commands = real.applicationCommands();
        LockSupport.parkNanos(IDLE_NANOS);
        if (real.applicationCommands() == commands && real.workNanos() - workNanos < IDLE_NANOS / IDLE_PARTS) {
            System.gc();
        }
    }

    private void rest() throws IOException {
        long workNanos = real.workNanos();
        long stepNanos = clock.nanos() - restedNanos;
        LockSupport.parkNanos(Math.min(REST_PER_WORK * (workNanos - seenWorkNanos), REST_PER_STEP_MAX * stepNanos));
        seenWorkNanos = workNanos;
        restedNanos = clock.nanos();
        check(1);
    }

    /** Ends the rehearsal if it must not go on. */
    private void check(int rooms) throws IOException {
        Runtime heap = Runtime.getRuntime();
        if (heap.maxMemory() - heap.totalMemory() + heap.freeMemory() < rooms * HEAP_BYTES || !real.hasRoom(rooms * PROCESS_BYTES)) {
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
        return TimeUnit.NANOSECONDS.toMillis(clock.nanos() - begunNanos);
    }
}
