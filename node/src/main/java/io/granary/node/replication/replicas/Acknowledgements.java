package io.granary.node.replication.replicas;

import io.granary.node.client.BlockedClient;
import io.granary.node.client.BlockedCommand;
import io.granary.node.client.ClientSession;
import io.granary.node.system.Clock;
import io.granary.node.system.Deadline;
import io.granary.resp.ReplyWriter;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The offsets that replicas have acknowledged, and the clients (WAIT) and threads of this node that wait for them. */
public final class Acknowledgements {

    /** An online replica acknowledges its offset once a second. After this time it counts as silent. */
    private static final long SILENT_SECONDS = 3;
    private static final long POLL_NANOS = 100_000;

    private final Supplier<? extends ReplicaProgress[]> replicas;
    private final LongSupplier offset;
    private final StreamRequests requests;
    private final Runnable wake;
    private final Clock clock;
    private final WaitsByOffset<Waiting> waiting = new WaitsByOffset<>();
    /** Whether a client waits, and the replicas have not been asked since: see {@link #askForThoseWhoWait}. */
    private final AtomicBoolean asking = new AtomicBoolean();

    /**
     * @param offset the end of the log
     * @param wake makes the senders of the log check whether there is something to send
     */
    Acknowledgements(
            Supplier<? extends ReplicaProgress[]> replicas, LongSupplier offset, StreamRequests requests, Runnable wake,
            Clock clock) {
        this.replicas = replicas;
        this.offset = offset;
        this.requests = requests;
        this.wake = wake;
        this.clock = clock;
    }

    // ---- acknowledged offsets ----

    /** The number of online replicas that have received the log up to an offset. */
    public int reached(long offset) {
        int count = 0;
        for (ReplicaProgress each : replicas.get()) {
            if (each.isOnline() && each.hasAcknowledged() && each.ackedOffset() >= offset) {
                count++;
            }
        }
        return count;
    }

    /** The number of online replicas whose append-only files contain the log up to an offset, on disk. */
    public int reachedOnDisk(long offset) {
        int count = 0;
        for (ReplicaProgress each : replicas.get()) {
            if (each.isOnline() && each.hasAcknowledged() && each.fsyncedOffset() >= offset) {
                count++;
            }
        }
        return count;
    }

    /**
     * Whether all online replicas have the log up to an offset. A replica that is loading its first data cannot acknowledge yet,
     * and some clients never do, such as {@code redis-cli --replica}. These do not count.
     */
    public boolean allReached(long offset) {
        for (ReplicaProgress each : replicas.get()) {
            boolean keepsUp = each.isOnline() && !each.isLoading() && each.lagSeconds() < SILENT_SECONDS;
            if (keepsUp && each.ackedOffset() < offset) {
                return false;
            }
        }
        return true;
    }

    /** Whether all replicas, online or not, have acknowledged the whole log. */
    public boolean even() {
        return Arrays.stream(replicas.get()).allMatch(this::isEven);
    }

    boolean isEven(ReplicaProgress replica) {
        return replica.ackedOffset() >= offset.getAsLong();
    }

    /** Asks the replicas to acknowledge their offsets at once. */
    public void ask() {
        requests.askForAcknowledgements();
    }

    /** Whether this part of the log contains a question to the replicas, or a request for which a client waits. */
    boolean askedBetween(long from, long to) {
        long asked = requests.toldOffset();
        return from < asked && asked <= to;
    }

    // ---- threads that wait ----

    /**
     * Waits until all online replicas have the log up to its present end, or until the time is over. Returns whether they have it.
     * Does not wait for a replica that has been silent for {@value #SILENT_SECONDS} seconds. Must not be called on an event loop.
     */
    public boolean awaitAll(long timeoutMs) {
        return awaitAll(end(), timeoutMs);
    }

    /** The present end of the log. */
    public long end() {
        return offset.getAsLong();
    }

    /** As {@link #awaitAll(long)}, up to an offset. A caller that repeats the wait needs this, because each wait extends the log. */
    public boolean awaitAll(long written, long timeoutMs) {
        if (allReached(written)) {
            return true;
        }
        ask();
        return Deadline.inMs(clock, timeoutMs).await(POLL_NANOS, () -> allReached(written));
    }

    // ---- clients that wait ----

    /** What a client waits for. Any thread may call its methods. */
    public interface Goal {

        /** Whether the replicas have what the client waits for. */
        boolean reached();

        /** The end of the client's last write in the log. */
        long offset();

        /** Who must have this write. Goals with equal terms are reached in the order of their offsets. */
        Object terms();

        /** Writes the reply, either because the goal is reached or because the time is over. */
        void answer(ReplyWriter reply);

        /** The client's request, with which another node can wait for the same. */
        byte[] request(long timeoutMs);
    }

    private final class Waiting implements BlockedCommand {

        private final Goal goal;
        private final long timeoutMs;
        /** Whether the client continues at another node when this one leads no more. */
        private final boolean moves;
        private volatile BlockedClient client;

        Waiting(Goal goal, long timeoutMs, boolean moves) {
            this.goal = goal;
            this.timeoutMs = timeoutMs;
            this.moves = moves;
        }

        /** Does nothing while the wait is only beginning. */
        void answer(Consumer<ReplyWriter> reply) {
            if (client != null) {
                client.answer(reply);
            }
        }

        @Override
        public byte @Nullable [] withdraw() {
            return client.claim() ? goal.request(timeoutMs) : null;
        }

        @Override
        public void timedOut(ReplyWriter reply) {
            goal.answer(reply);
        }

        @Override
        public boolean endsWithInput() {
            return true;
        }

        @Override
        public void ended() {
            waiting.remove(this);
        }
    }

    /** Replies to the client when its goal is reached or its time is over. Call this on its event loop, while its command runs. */
    public void await(ClientSession session, Goal goal, long timeoutMs) {
        Waiting added = new Waiting(goal, timeoutMs, session.standalone());
        waiting.add(added, goal.terms(), goal.offset());
        added.client = session.suspension().block(timeoutMs, added);
        // a replica may have acknowledged between the caller's check and the start of the wait
        if (goal.reached()) {
            added.client.answer(goal::answer);
        }
        asking.set(true);
        wake.run();
    }

    /**
     * Asks the replicas for their offsets one last time, before the end of the log is announced. After this, the log must not grow.
     */
    public void askLast() {
        requests.askLast();
    }

    /** Whether {@link #askForThoseWhoWait} would ask anything. */
    boolean asks() {
        return asking.get();
    }

    /**
     * Asks the replicas on behalf of the waiting clients. The question is sent before the next bytes of the log, so it leaves with
     * the writes for which the clients wait. One question is enough for all clients that have begun to wait until then.
     */
    void askForThoseWhoWait() {
        if (asking.get() && asking.compareAndSet(true, false)) {
            ask();
        }
    }

    /** A replica has acknowledged an offset, or more of the log is on the disk of this node. */
    public void acknowledged() {
        for (Waiting each : waiting.reached(wait -> wait.goal.reached())) {
            each.answer(each.goal::answer);
        }
    }

    /**
     * Ends the waits of all clients, because this node is no longer a primary. Clients of the standalone server continue to wait at the
     * next primary.
     */
    public void abandon() {
        refuse(each -> !each.moves,
                "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)");
    }

    /** Ends the waits for the selected goals with an error. */
    public void refuseGoals(Predicate<Goal> which, String error) {
        refuse(each -> which.test(each.goal), error);
    }

    private void refuse(Predicate<Waiting> which, String error) {
        waiting.all().stream().filter(which).forEach(each -> each.answer(reply -> reply.error(error)));
    }
}
