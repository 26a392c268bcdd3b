package io.granary.node.features.following.takeover;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.Json;
import io.granary.node.features.following.link.Link;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Parallel;
import io.granary.node.system.Deadline;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * The cutover, which moves the writes of clients from the upstream to the cluster that follows it:
 *
 * <pre>
 * 1. the upstream lets all writes wait, for a limited time
 * 2. the cluster gets the changes up to the last write
 * 3. the upstream and its replicas refuse writes and reads, and disconnect their clients; the runner proves the refusal
 * 4. the runner stores its decision in the cluster
 * 5. the cluster accepts writes
 * 6. the upstream ends the connections of its subscribers, and saves the refusal
 * </pre>
 *
 * <p>WHY NO WRITE IS LOST OR REFUSED FOR LONG. At no time do both sides accept writes, because 3 comes before 5. The runner may fail in
 * between. Then the next runner searches for the decision before it follows the upstream ({@link TakeOverRecovery}). If there is one, and
 * the upstream still refuses writes, it does step 5. Otherwise it lets the upstream accept writes again. Step 4 ends only when this node is
 * the slot's owner with a lease and its replicas have the decision. Once a process has begun step 4, it goes back only if an operator stops
 * the plan.
 *
 * <p>The runner may also fail during step 5, when only some nodes accept writes. So the decision stays until all nodes know that the
 * cluster has taken over ({@code MarkerCleaner}). A replica that had no connection in step 4 does not have it, so the next runner also asks
 * the other nodes ({@link UndoCheck}). For the same reason, the runner ends the plan at another node first ({@code PlanChanges}).
 *
 * <p>If step 3 has gaps ({@link ShardWrites}), only the operator can keep clients from writing there, and has to say so.
 */
final class TakeOver {

    private static final int PAUSE_MS = 10_000;
    /** How long the cluster may take for the last changes. The rest of the pause is for the other steps. */
    private static final int LAST_CHANGES_MS = 7000;
    /** The same for servers that answer nothing during a pause, and cannot end it. */
    private static final int FULL_PAUSE_MS = 2500;
    private static final int LAST_CHANGES_IN_FULL_PAUSE_MS = 1500;
    private static final long POLL_NANOS = 500_000;
    private static final String TAKEN = "another take-over has begun";

    private final LinkServices services;
    private final Decision decision;
    private final TakeOverRecovery recovery;
    private final UndoCheck check;
    private final BooleanSupplier closed;

    /** A link and its upstream. */
    private record Side(Link link, ShardWrites upstream) {}

    /** @param closed whether this node stops */
    TakeOver(LinkServices services, Decision decision, TakeOverRecovery recovery, UndoCheck check, BooleanSupplier closed) {
        this.services = services;
        this.decision = decision;
        this.recovery = recovery;
        this.check = check;
        this.closed = closed;
    }

    /**
     * Does all steps, and describes the result as JSON. If it fails, the upstream accepts writes, or will do so soon.
     *
     * @param writersStopped whether the operator has said that no client writes to the upstream any more
     */
    String run(FollowPlan plan, List<Link> links, boolean writersStopped) throws IOException {
        if (!recovery.tryLock()) {
            throw new IOException(TAKEN);
        }
        List<Side> sides = new ArrayList<>();
        links.forEach(link -> link.keepSlots(true));
        try {
            if (decision.isStored(plan)) {
                throw new IOException(TAKEN);
            }
            for (Link link : links) {
                sides.add(new Side(link, new ShardWrites(link.servers().getFirst(), plan, services)));
            }
            atEach(sides, side -> side.upstream.examine(side.link.servers(), side.link.promotedReplicas()));
            List<String> gaps = collect(sides, ShardWrites::gaps);
            if (!gaps.isEmpty() && !writersStopped) {
                throw Errors.err(String.join("; ", gaps) + ". Stop the applications that write, and add --writers-stopped");
            }
            check.fenceFormerRunners();
            long waitedMs = moveWrites(plan, sides, gaps.isEmpty());
            atEach(sides, side -> side.upstream.conclude());
            return new Json()
                    .put("waitedMs", waitedMs)
                    .put("sourceRefusesWrites", gaps.isEmpty())
                    .put("commandsToGoBack", collect(sides, ShardWrites::commandsToGoBack))
                    .putTexts("gaps", gaps)
                    .putTexts("warnings", collect(sides, ShardWrites::warnings))
                    .toString();
        } finally {
            sides.forEach(side -> side.upstream.close());
            links.forEach(link -> link.keepSlots(false));
            recovery.unlock();
        }
    }

    private static List<String> collect(List<Side> sides, Function<ShardWrites, List<String>> texts) {
        return sides.stream().flatMap(side -> texts.apply(side.upstream).stream()).distinct().toList();
    }

    /** Steps 1 to 5. Returns for how many milliseconds no side has accepted writes. */
    private long moveWrites(FollowPlan plan, List<Side> sides, boolean provable) throws IOException {
        boolean clean = true;
        for (Side side : sides) {
            clean &= !side.upstream.primary().refuses();
        }
        boolean full = sides.stream().anyMatch(side -> side.upstream.primary().pausesEverything());
        long begun = services.clock().nanos();
        long deadline = begun + TimeUnit.MILLISECONDS.toNanos(full ? LAST_CHANGES_IN_FULL_PAUSE_MS : LAST_CHANGES_MS);
        recovery.needed();
        try {
            atEach(sides, side -> side.upstream.pause(full ? FULL_PAUSE_MS : PAUSE_MS));
            awaitAll(sides, deadline);
            atEach(sides, side -> side.upstream.refuse());
            awaitAll(sides, deadline);
            if (provable) {
                atEach(sides, side -> side.upstream.proveRefusal());
            }
            // after the proof, which ends the connections of earlier runners, so that their undo cannot arrive later
            atEach(sides, side -> side.upstream.refuseReads());
            decision.store(plan, sides.stream().flatMap(side -> side.upstream.refusing().stream()).toList());
        } catch (IOException | RuntimeException failure) {
            undo(plan, sides, clean);
            throw failure;
        }
        try {
            decision.complete(plan);
        } catch (CommandException stopped) {
            undo(plan, sides, true);
            throw stopped;
        }
        return Math.max(full ? FULL_PAUSE_MS : 0, TimeUnit.NANOSECONDS.toMillis(services.clock().nanos() - begun));
    }

    private void atEach(List<Side> sides, Parallel.Step<Side> step) throws IOException {
        Parallel.atEach(sides, services.faults(), step);
    }

    /**
     * Checks that the cluster has each slot from the primary that owns it. While writes wait, a slot can still move, but its keys stay the
     * same.
     */
    private static void requireSlots(List<Side> sides) throws IOException {
        SlotSet all = SlotSet.EMPTY;
        for (Side side : sides) {
            SlotSet slots = side.upstream.primary().slots();
            if (slots == null) {
                return;
            }
            if (!side.link.has(slots)) {
                throw new IOException("slots of " + side.upstream.primary().server() + " have moved a moment ago; try again");
            }
            all = all.plus(slots);
        }
        if (!all.equals(SlotSet.ALL)) {
            throw new IOException("the source has slots without an owner, or they are moving");
        }
    }

    private void awaitAll(List<Side> sides, long deadlineNanos) throws IOException {
        requireSlots(sides);
        for (Side side : sides) {
            if (!side.link.follows(side.upstream.primary().id())) {
                throw new IOException(side.upstream.primary().server()
                        + " has restarted or failed over, and the cluster does not have its data");
            }
            if (!new Deadline(services.clock(), deadlineNanos)
                    .await(POLL_NANOS, () -> side.link.hasReached(side.upstream.offset()), closed)) {
                throw new IOException("the last changes of " + side.upstream.primary().server() + " did not arrive in time");
            }
        }
    }

    /** @param certain false if another runner may have taken over, because the upstream has refused writes before */
    private void undo(FollowPlan plan, List<Side> sides, boolean certain) {
        if (!decision.isRunner(plan)) {
            // the next runner does so, and may already have begun another take-over
            return;
        }
        try {
            if (!certain) {
                check.run(plan);
            }
            atEach(sides, side -> {
                side.upstream.accept();
                side.upstream.primary().resume();
            });
            recovery.notNeeded(plan);
        } catch (IOException _) {
            // the pause ends by itself, and the next poll tries the rest again
        }
    }
}
