package io.granary.node.slotmigration;

import io.granary.gossip.Backoff;
import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeView;
import io.granary.node.network.NodeConnection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks the primary of the target's shard to claim granted slots, until it has claimed them or has refused them for good. Only one
 * grant is open at a time.
 */
final class GrantPoller {

    private static final Backoff RETRY_MS = new Backoff(20, 1000);

    /**
     * After this time without an answer, the present primary of the shard is asked. It may be another node now, and writes to the slots
     * wait.
     */
    private static final int ANSWER_MS = 5000;

    /** The target answers when the voters have confirmed its claim, which may take two rounds. */
    private static final int ANSWER_ROUND_TRIPS = 3;

    private final MigrationServices services;
    private final HandOverSteps steps;
    private final Semaphore turn = new Semaphore(1);
    private volatile @Nullable NodeConnection asking;
    private volatile boolean closed;

    GrantPoller(MigrationServices services, HandOverSteps steps) {
        this.services = services;
        this.steps = steps;
    }

    /** Whether a job may grant its slots now. If so, no other job may do that until {@link #endTurn}. */
    boolean tryTurn() {
        return turn.tryAcquire();
    }

    void endTurn() {
        turn.release();
    }

    /** Makes {@link #settle} stop soon. */
    void close() {
        closed = true;
        NodeConnection open = asking;
        if (open != null) {
            open.close();
        }
    }

    /**
     * Asks until the target has claimed or refused the slots, and then ends the job.
     *
     * @param epoch the epoch in which the target claims the slots
     * @param ready a connection for the first request, which is closed after it; or null
     */
    void settle(MigrationJob job, long epoch, @Nullable NodeConnection ready) throws InterruptedException {
        NodeConnection first = ready;
        long waitMs = RETRY_MS.first();
        boolean claimed = false;
        while (!closed) {
            if (!isOpen(job)) {
                settled(job, claimed);
                return;
            }
            // An operator has declared that the target is gone for good.
            if (steps.leader(job.plan().target()) == null && revoked(job.name())) {
                end(job, JobState.FAILED, "The target is not known any more");
                return;
            }
            try {
                commit(job.plan(), epoch, first);
                claimed = true;
                job.writesGoOn(services.clock().nanos());
                steps.end(job.name());
                end(job, JobState.SUCCESS, "");
                return;
            } catch (NodeConnection.Refusal refusal) {
                if (refusal.text().startsWith(HandOvers.NO_CLAIM) && revoked(job.name())) {
                    end(job, JobState.FAILED, "The target has not claimed the slots: " + refusal.getMessage());
                    return;
                }
                services.log().notice("Slot migration " + job + ": asked to claim the slots, the target answers "
                        + refusal.getMessage());
            } catch (IOException | HandOverSteps.Refused failure) {
                services.log().notice("Slot migration " + job + ": the target could not be asked to claim the slots: "
                        + failure.getMessage());
            }
            first = null;
            TimeUnit.MILLISECONDS.sleep(waitMs);
            waitMs = RETRY_MS.after(waitMs);
        }
    }

    /** Whether the grant is still open. A failover of this shard, or an operator, may have ended it. */
    private boolean isOpen(MigrationJob job) {
        return steps.view().handOvers().grants().stream().anyMatch(open -> open.job().equals(job.name()));
    }

    /** @param claimed whether the target has answered yes. The grant is over then, even if its end could not be saved yet */
    private void settled(MigrationJob job, boolean claimed) {
        NodeView owner = steps.owner(job.slots());
        boolean moved = claimed || (owner != null && owner.id().equals(job.plan().target()));
        end(job, moved ? JobState.SUCCESS : JobState.FAILED, moved ? "" : "Slots are no longer owned by myself");
    }

    private void commit(MigrationJob.Plan plan, long epoch, @Nullable NodeConnection ready) throws IOException {
        NodeView leader = steps.leader(plan.target());
        if (leader == null) {
            throw new IOException("the target is not known any more");
        }
        List<String> words = new ArrayList<>(List.of(
                "CLUSTER", "SYNCSLOTS", "COMMIT", "SOURCE", plan.source().hex(),
                "SOURCEEPOCH", Long.toString(steps.view().myself().configEpoch()), "NAME", plan.name(),
                "EPOCH", Long.toString(epoch), "SLOTSRANGE"));
        words.addAll(SlotRanges.words(plan.slots()));
        try (NodeConnection connection = ready != null ? ready
                : services.nodes().open(leader)) {
            asking = connection;
            connection.order(ANSWER_MS + ANSWER_ROUND_TRIPS * leader.roundTripMs(), words.toArray(String[]::new));
        } finally {
            asking = null;
        }
    }

    private boolean revoked(String job) {
        try {
            steps.revoke(job);
            return true;
        } catch (HandOverSteps.Refused refused) {
            services.log().notice("The slots of migration " + job + " are not taken back yet: "
                    + refused.getMessage());
            return false;
        }
    }

    private void end(MigrationJob job, JobState state, String why) {
        if (job.end(state, why, services.clock().unixMs())) {
            services.log().notice("Slot migration " + job + " finished. State: " + state.text() + ", Message: "
                    + (why.isEmpty() ? "none" : why));
        }
    }
}
