package io.granary.node.client;

import io.granary.node.process.MemoryClaim;
import io.granary.node.process.MemoryClaims;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Progress;
import io.granary.slots.keyspace.StripeLock;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The reasons why further requests of one client wait: the client is paused, its command is answered later, or too many replies
 * to it are withheld. The requests continue when no reason is left. Only the event loop of the connection uses this class,
 * except where a method says otherwise.
 */
public final class Suspension {

    /** The term of a reply that acknowledges no write. */
    public static final int NO_WRITE = -1;

    /** After this time a client that waits for a lock checks whether it has missed the release of the lock. */
    private static final int RECHECK_MS = 1;

    private final ClientSession session;
    private final ReplyBatch answers;
    private final ReplyWriter writer;
    private final EnumSet<Reason> reasons = EnumSet.noneOf(Reason.class);
    private volatile @Nullable BlockedClient blocked;
    private @Nullable Preparation preparation;
    private @Nullable Progress progress;
    /** The claim that has just ended, while the client's request tries again. */
    private @Nullable MemoryClaim endedClaim;

    private enum Reason {
        /** The next request could not run yet: clients are paused, or its key is loaded. {@link #wake} tries it again. */
        PAUSE,
        /** The event loop serves its other clients first, or a replica catches up. */
        TURN,
        /** The release of a lock wakes the client. */
        LOCK,
        /** The node evicts keys for the next request. */
        MEMORY,
        /** A command is answered later. */
        BLOCKED,
        /** The {@link WithheldQueue} takes no further replies. */
        WITHHELD,
        /** The client continues at another node. This reason never ends. */
        RELOCATION
    }

    Suspension(ClientSession session, ReplyBatch answers, ReplyWriter writer) {
        this.session = session;
        this.answers = answers;
        this.writer = writer;
    }

    /** Whether requests wait. */
    boolean suspended() {
        return !reasons.isEmpty();
    }

    /** Whether neither requests nor replies wait. */
    boolean isIdle() {
        return reasons.isEmpty() && !withholds();
    }

    boolean isOnlyBlocked() {
        return reasons.size() == 1 && reasons.contains(Reason.BLOCKED) && !withholds();
    }

    /** Whether requests wait only until the event loop has served its other clients, for the throttle of writes, or for memory. */
    boolean isYielding() {
        return reasons.contains(Reason.TURN) || awaitsMemory();
    }

    /** Whether the client has sent a command that is answered later, or replies to it are withheld. */
    boolean awaitsReply() {
        return blocked != null || withholds();
    }

    /** The connection is closed. */
    void gone() {
        if (blocked != null) {
            blocked.gone();
        }
        session.withheld().clear();
    }

    // ---- pauses ----

    /** Lets the client's further requests wait until {@link #wake}. */
    public void suspend() {
        reasons.add(Reason.PAUSE);
    }

    /** As {@link #suspend}, for a moment after which the requests run even if the client has gone. */
    public void yieldTurn() {
        reasons.add(Reason.TURN);
    }

    /** Resumes the requests of the client. From any thread. */
    public void wake() {
        session.onLoop(() -> {
            reasons.remove(Reason.TURN);
            reasons.remove(Reason.LOCK);
            reasons.remove(Reason.PAUSE);
            if (blocked == null) {
                resume();
            }
        });
    }

    /** What the client's next request has waited for, or null. */
    public @Nullable Preparation preparation() {
        return preparation;
    }

    /** Notes what the client's next request has waited for, or that it has run. */
    public void preparation(@Nullable Preparation ofRequest) {
        preparation = ofRequest;
    }

    /** Lets the client's further requests wait until a long command that holds a lock has ended. */
    public void await(StripeLock lock) {
        reasons.add(Reason.LOCK);
        lock.whenFree(this::wake);
        session.channel().eventLoop().schedule(lock::runTasks, RECHECK_MS, TimeUnit.MILLISECONDS);
    }

    /** Notes how far the client's next request has come. */
    public void progress(Progress ofRequest) {
        progress = ofRequest;
    }

    /** The client's request does not continue. */
    public void discardProgress() {
        if (progress != null) {
            progress.close();
            progress = null;
        }
    }

    /** How far the client's request has come that begins now; null if it runs for the first time. */
    public @Nullable Progress takeProgress() {
        Progress taken = progress;
        progress = null;
        return taken;
    }

    /** Lets the other clients of the event loop run before the client's next request. */
    public void letOthersRun() {
        reasons.add(Reason.TURN);
        if (!reasons.contains(Reason.LOCK)) {
            // a task that is due at once runs before the event loop reads from other clients again
            session.channel().eventLoop().schedule(this::wake, 1, TimeUnit.NANOSECONDS);
        }
    }

    // ---- memory ----

    /**
     * Lets the client's next request wait while the node evicts keys for it. Returns false if the request has to be refused instead.
     * {@link MemoryClaims#open} describes the parameters.
     */
    public boolean awaitMemory(MemoryClaims claims, long bytes, long boundBytes, Set<Long> keys) {
        MemoryClaim claim = session.noKeyEviction() ? null : claims.open(bytes, boundBytes, session.bufferBytes(), keys, endedClaim);
        endedClaim = null;
        if (claim != null) {
            reasons.add(Reason.MEMORY);
            advanceAfter(1, claim);
        }
        return claim != null;
    }

    public boolean awaitsMemory() {
        return reasons.contains(Reason.MEMORY);
    }

    private void advanceAfter(long nanos, MemoryClaim claim) {
        session.channel().eventLoop().schedule(() -> session.guarded(() -> advance(claim)), nanos, TimeUnit.NANOSECONDS);
    }

    private void advance(MemoryClaim claim) {
        if (session.closing()) {
            claim.abandon();
        } else {
            long pauseNanos = claim.advance();
            if (pauseNanos != MemoryClaim.ENDED) {
                advanceAfter(pauseNanos, claim);
                return;
            }
        }
        reasons.remove(Reason.MEMORY);
        endedClaim = claim;
        resume();
    }

    /** A request that runs in steps keeps its last claim until it ends, so that it cannot claim the same memory again and again. */
    private void resume() {
        session.resume();
        forgetClaim();
    }

    /** Lets the next request begin with a claim of its own, unless the current one has further steps. */
    public void forgetClaim() {
        if (progress == null) {
            endedClaim = null;
        }
    }

    // ---- commands that are answered later ----

    /**
     * Blocks the client until the running command is answered. The command must not run inside EXEC, and must write no reply
     * itself.
     *
     * @param timeoutMs the time after which the command is answered in any case; 0 for never
     */
    public BlockedClient block(long timeoutMs, BlockedCommand command) {
        long waitedMs = session.waitedMs();
        BlockedClient client = new BlockedClient(
                this, command, session.replyMode() != ReplyMode.ON,
                session.registry().clock().nanos() - TimeUnit.MILLISECONDS.toNanos(waitedMs));
        if (timeoutMs > 0) {
            long leftMs = Math.max(1, timeoutMs - waitedMs);
            client.timer(session.registry().clock().after(session.channel().eventLoop(), leftMs, client::timeOut));
        }
        blocked = client;
        reasons.add(Reason.BLOCKED);
        return client;
    }

    /** From any thread. */
    void unblock(BlockedClient client, Consumer<ReplyWriter> reply) {
        session.onLoop(() -> unblock(client, NO_WRITE, reply));
    }

    /** Unblocks the client with the reply to a write that ran in the given term of the lease. From any thread. */
    void unblock(BlockedClient client, int term, Consumer<ReplyWriter> reply, Runnable ended) {
        session.onLoop(() -> {
            try {
                unblock(client, term, reply);
            } finally {
                ended.run();
            }
        });
    }

    private void unblock(BlockedClient client, int term, Consumer<ReplyWriter> reply) {
        client.stopTimer();
        if (session.closing() || blocked != client) {
            return;
        }
        blocked = null;
        reasons.remove(Reason.BLOCKED);
        session.active();
        writer.resp3(session.resp3());
        long errors = writer.errors();
        if (!client.silent()) {
            reply.accept(writer);
            if (term == NO_WRITE) {
                answers.added();
            } else {
                answers.addedLate(term, session.profile().lastWriteOffset());
            }
        }
        session.commandEnded(null, writer);
        client.command().answered(writer.errors() > errors ? writer.lastError() : null);
        session.flush();
        session.resume();
    }

    // ---- clients that continue at another node ----

    /** Lets the client's further requests wait for the node at which it continues. */
    void relocate() {
        reasons.add(Reason.RELOCATION);
    }

    /** Whether the client continues at another node as soon as it is answered. */
    boolean relocates() {
        return reasons.contains(Reason.RELOCATION);
    }

    /**
     * Withdraws the request of a client that is blocked on keys. Returns whether the client can move now, because every other request that
     * has run here is answered.
     */
    boolean withdraw() {
        BlockedClient waiting = blocked;
        if (waiting == null) {
            return !withholds();
        }
        byte[] request = waiting.command().withdraw();
        if (request == null) {
            return false;
        }
        waiting.stopTimer();
        blocked = null;
        reasons.remove(Reason.BLOCKED);
        session.relocation().withdraw(request);
        if (waiting.silent() && session.replyMode() == ReplyMode.ON) {
            session.replyMode(ReplyMode.SKIP_NEXT);
        }
        session.continueRequest(TimeUnit.NANOSECONDS.toMillis(session.registry().clock().nanos() - waiting.begunNanos()));
        return !withholds();
    }

    /** The client's command that is answered later, or null. From any thread. */
    public @Nullable BlockedClient blocked() {
        return blocked;
    }

    /** The term of the lease in which the client's present command runs. */
    public int term() {
        return answers.term();
    }

    /** Notes the end of a change that the late reply shows. */
    public void read(long offset) {
        answers.read(offset);
    }

    /** Whether the client's command ends when the client closes its side of the connection. */
    boolean endsWithInput() {
        return blocked != null && blocked.command().endsWithInput();
    }

    // ---- replies that wait for the log ----

    /** Whether replies are withheld. Later replies have to wait for them. */
    boolean withholds() {
        return !session.withheld().isEmpty();
    }

    /** Sets whether the client's further requests wait until withheld replies are released. */
    void awaitWithheld(boolean on) {
        if (on) {
            reasons.add(Reason.WITHHELD);
        } else {
            reasons.remove(Reason.WITHHELD);
        }
    }

    /** The primary has renewed its lease, or the wait for it has timed out. From any thread. */
    public void leaseChanged() {
        session.onLoop(() -> {
            reasons.remove(Reason.PAUSE);
            if (withholds()) {
                session.withheld().release();
            } else if (!session.closing() && blocked == null) {
                session.resume();
            }
        });
    }
}
