package io.granary.node;

import io.granary.node.aof.AppendOnlyFile;
import io.granary.node.cluster.FailoverBeforeShutdown;
import io.granary.node.cluster.Succession;
import io.granary.node.condition.BusyScripts;
import io.granary.node.condition.ClientDelays.PausePurpose;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.config.LongSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.replication.Replication;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.snapshot.Saves;
import io.granary.node.snapshot.Snapshots;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Prepares a node for its shutdown. First the node pauses writes, so that it acknowledges no write that is neither saved nor on
 * a replica. Then the replicas catch up, the node saves its data, and the clients get their pending replies. If a step fails, the node
 * resumes writes and stays up.
 */
final class ShutdownSequence {

    /**
     * How long the shutdown waits for MIGRATE to finish. Keys that have reached another server should not be saved here as
     * well.
     */
    private static final long TRANSFER_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** How long the shutdown waits for pending replies, unless {@code shutdown-timeout} is shorter. */
    private static final long REPLIES_SECONDS = 5;

    private final NodeCondition condition;
    private final PauseBarrier barrier;
    private final BusyScripts busyScripts;
    private final Snapshots snapshots;
    private final Saves saves;
    private final AppendOnlyFile appendOnlyFile;
    private final Shutdown shutdown;
    private final Clock clock;
    private final NodeLog log;
    private final LongSetting patienceSeconds;
    private final Replicas replicas;
    private final Replication replication;
    private final Succession succession;
    private final FailoverBeforeShutdown failover;
    private final LastReplies lastReplies;
    /** The end of the wait for replicas, in the clock's nanoseconds. Valid only while {@link #waits} is set. */
    private long deadlineNanos;
    private volatile boolean waits;
    /** Whether the last attempt to save has completed the append-only file. */
    private boolean aofHasAllData;

    /** @param hasStandaloneClients whether clients use a standalone server that this node serves */
    ShutdownSequence(Parts node, Succession succession, BooleanSupplier hasStandaloneClients, LastReplies lastReplies) {
        this.lastReplies = lastReplies;
        Foundation base = node.base();
        condition = base.condition();
        barrier = node.storage().pauseBarrier();
        busyScripts = node.clients().busyScripts();
        snapshots = node.copies().persistence().snapshots();
        saves = node.copies().persistence().saves();
        appendOnlyFile = node.copies().appendOnlyFile();
        shutdown = base.shutdown();
        clock = base.clock();
        log = base.log();
        patienceSeconds = base.configuration().number("shutdown-timeout");
        replicas = node.copies().replicas();
        replication = node.copies().replication();
        this.succession = succession;
        failover = new FailoverBeforeShutdown(succession, clock, hasStandaloneClients);
    }

    /** Prepares the shutdown. Returns false if the node has to stay up. */
    boolean prepare(Shutdown.Wish wish) {
        if (wish.handsOver()) {
            failover.run();
        }
        if (isNeeded(wish)) {
            return false;
        }
        condition.delays().pause(PausePurpose.SHUTDOWN, false, Long.MAX_VALUE);
        busyScripts.end(wish.saving() == Shutdown.Saving.NEVER);
        barrier.await();
        long transfersEnd = clock.nanos() + TRANSFER_NANOS;
        barrier.awaitTransfers(() -> clock.nanos() - transfersEnd < 0);
        barrier.settlePops();
        if (awaitReplicas(wish)) {
            if (shutdown.isFailed()) {
                // The node has failed meanwhile. Its data may be wrong, so it must not overwrite the file.
                return true;
            }
            if (isNeeded(wish)) {
                // The node has got slots since the first check.
                return goOn();
            }
            // A replica that receives a PING after the final save is ahead of the saved offset. It could not do a partial sync
            // with this node after a restart.
            replicas.holdPings(true);
            if (save(wish)) {
                deliverReplies(wish);
                stopFollowing();
                return true;
            }
            replicas.holdPings(false);
        }
        return goOn();
    }

    private void deliverReplies(Shutdown.Wish wish) {
        if (wish.hurried() || shutdown.isFailed()) {
            return;
        }
        int clients = lastReplies.deliver(TimeUnit.SECONDS.toNanos(Math.min(REPLIES_SECONDS, patienceSeconds.value())));
        if (clients > 0) {
            log.warning("Shutting down although " + clients + " clients have pending replies");
        }
    }

    /**
     * A replica follows its primary for as long as the shutdown may fail. Its append-only file has thus grown since it was marked as
     * complete, and needs a new mark.
     */
    private void stopFollowing() {
        if (aofHasAllData && condition.replica() && !shutdown.isFailed()) {
            replication.close();
            var _ = appendOnlyFile.end();
        }
    }

    private boolean goOn() {
        replication.ending(false);
        busyScripts.endNoMore();
        condition.delays().resume(PausePurpose.SHUTDOWN);
        return false;
    }

    /** Whether the cluster needs this node and the operator wants a safe shutdown. */
    private boolean isNeeded(Shutdown.Wish wish) {
        if (!wish.safe() || wish.forced() || !succession.leads()) {
            return false;
        }
        log.warning("This node is a primary with slots, and the shutdown has to be safe, can't exit.");
        return true;
    }

    /** Returns false if the shutdown has been cancelled meanwhile. */
    private boolean awaitReplicas(Shutdown.Wish wish) {
        long patienceNanos = TimeUnit.SECONDS.toNanos(patienceSeconds.value());
        if (!wish.hurried() && patienceNanos > 0 && !replicas.acknowledgements().even()) {
            log.notice(patienceSeconds.value() + " seconds are given to replicas that lag behind, before shutting down");
            replicas.acknowledgements().ask();
            deadlineNanos = clock.nanos() + patienceNanos;
            waits = true;
            boolean goesOn = holdUp(() -> replicas.acknowledgements().even() || clock.nanos() - deadlineNanos >= 0);
            waits = false;
            if (!goesOn) {
                return false;
            }
        }
        replicas.logHowFar();
        return true;
    }

    /** For how many more milliseconds the shutdown waits for replicas; negative if it does not wait. */
    long waitsForMs() {
        return waits ? Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - clock.nanos())) : -1;
    }

    /**
     * Redis refuses to shut down before its first base file is complete. But no one repeats a signal, and a replica needs such a file after
     * each full sync, so these two wait for it. Returns false if the shutdown has been cancelled meanwhile.
     */
    private boolean awaitFirstBase(Shutdown.Wish wish) {
        if (wish.forced() || !(wish.signalled() || condition.replica()) || !appendOnlyFile.awaitsFirstBase()) {
            return true;
        }
        log.notice("Writing initial AOF. The shutdown waits for it. After SHUTDOWN ABORT, SHUTDOWN FORCE ends the node without "
                + "this file, and loses the data that no other node or snapshot has.");
        return holdUp(() -> !appendOnlyFile.awaitsFirstBase() || appendOnlyFile.rewritesKeepFailing());
    }

    private boolean holdUp(BooleanSupplier over) {
        boolean goesOn = shutdown.holdUp(over);
        if (!goesOn) {
            log.warning("Shutdown manually aborted.");
        }
        return goesOn;
    }

    private boolean save(Shutdown.Wish wish) {
        boolean wanted = switch (wish.saving()) {
            case ALWAYS -> true;
            case NEVER -> false;
            case BY_SAVE_POINTS -> saves.savesAtTheEnd();
        };
        if (!awaitFirstBase(wish)) {
            return false;
        }
        if (shutdown.isFailed()) {
            return true;
        }
        if (appendOnlyFile.awaitsFirstBase()) {
            log.warning("Writing initial AOF" + (wish.forced() ? ". Exit anyway." : ", can't exit."));
            if (!wish.forced()) {
                return false;
            }
        }
        replication.ending(true);
        aofHasAllData = appendOnlyFile.end();
        if (snapshots.running()) {
            log.warning("A snapshot is under way. It is given up!");
        }
        snapshots.bar();
        if (!wanted || condition.loading() || condition.emptied()) {
            return true;
        }
        log.notice("Saving the final RDB snapshot before exiting.");
        if (saves.saveAtTheEnd()) {
            return true;
        }
        if (wish.saving() == Shutdown.Saving.BY_SAVE_POINTS && saves.hasYielded() && aofHasAllData) {
            log.warning("The disk has no space for the final RDB snapshot. The append-only file has all data. Exit anyway.");
            return true;
        }
        log.warning("Error trying to save the DB" + (wish.forced() ? ". Exit anyway." : ", can't exit."));
        if (!wish.forced()) {
            snapshots.unbar();
        }
        return wish.forced();
    }
}
