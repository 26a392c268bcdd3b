package io.granary.tools.cluster;

import com.google.common.base.Throwables;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.ErrorReply;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;

/**
 * Runs the steps of a {@link RepairPlan}. If a step fails, the failure is reported and the other steps continue: one key with
 * different values on two nodes must not prevent the repair of other slots. After an interrupted repair, the next run makes a new
 * plan from the state that it finds.
 */
public final class Repair {

    /** How often the repair of a slot is retried if its nodes were down for a moment. */
    private static final int TRIES_MORE = 5;

    private final Survey survey;
    private final Links links;
    private final SlotMove moves;
    private final Consumer<String> progress;
    private final List<String> failures = new ArrayList<>();

    /** @param progress is called with each step as it begins */
    public Repair(Survey survey, Links links, SlotMove.Style style, Consumer<String> progress) {
        this.survey = survey;
        this.links = links;
        this.moves = new SlotMove(links, survey, style);
        this.progress = progress;
    }

    /** Runs the steps, and returns the failures as texts for people. */
    public List<String> run(List<RepairStep> steps, Deadline deadline) throws IOException {
        boolean served = false;
        for (RepairStep step : steps) {
            if (!served && movesKeys(step.action())) {
                awaitServing(deadline);
                served = true;
            }
            progress.accept(step.text());
            switch (step.action()) {
                case RepairStep.Promote promote -> attempt(() -> promote(promote, deadline));
                case RepairStep.ForceVoters force -> attempt(() -> new VoterSwitch(survey, links.access()).force(force.voters(), deadline));
                case RepairStep.Forget forget -> attempt(() -> forget(forget, deadline));
                case RepairStep.Cover cover -> attempt(() -> assign(step.slots(), cover.owner()));
                case RepairStep.Settle settle -> attempt(() -> settle(settle, step.slots(), deadline));
                case RepairStep.Finish finish -> finish(finish, step.slots(), deadline);
                case RepairStep.Collect collect -> eachSlot(step.slots(), deadline, slot -> collect(slot, collect));
            }
        }
        return List.copyOf(failures);
    }

    private static boolean movesKeys(RepairStep.Action action) {
        return action instanceof RepairStep.Settle || action instanceof RepairStep.Finish || action instanceof RepairStep.Collect;
    }

    private interface Deed {
        void run() throws IOException;
    }

    private interface SlotDeed {
        void run(int slot) throws IOException;
    }

    private void attempt(Deed deed) {
        try {
            deed.run();
        } catch (IOException e) {
            failures.add(e.getMessage());
        }
    }

    private void eachSlot(SlotSet slots, Deadline deadline, SlotDeed deed) {
        slots.forEach(slot -> {
            try {
                patiently(slot, deadline, deed);
            } catch (IOException e) {
                failures.add("slot " + slot + ": " + e.getMessage());
            }
        });
    }

    /** Runs an operation on a slot, and retries it if the cluster is down for a moment. Every operation on a slot may be repeated. */
    private void patiently(int slot, Deadline deadline, SlotDeed deed) throws IOException {
        for (int i = 0; ; i++) {
            try {
                deed.run(slot);
                return;
            } catch (IOException e) {
                if (i == TRIES_MORE || deadline.passed() || !isClusterDown(e)) {
                    throw e;
                }
                awaitServing(deadline);
            }
        }
    }

    private static boolean isClusterDown(IOException failure) {
        return Throwables.getCausalChain(failure).stream()
                .anyMatch(cause -> cause instanceof ErrorReply error && (error.is("CLUSTERDOWN") || error.isOfTarget("CLUSTERDOWN")));
    }

    /**
     * Waits until the nodes serve clients, because nodes of a cluster that is down do not move keys. If the wait fails, the
     * next attempt gets an error that explains more.
     */
    private void awaitServing(Deadline deadline) throws IOException {
        Access access = links.access();
        List<NodeReport> primaries = survey.primaries();
        deadline.await(() -> Survey.of(primaries.stream().map(NodeReport::address).toList(), access).reports().stream()
                .allMatch(report -> report.ok() || !report.reachable()));
    }

    private void promote(RepairStep.Promote promote, Deadline deadline) throws IOException {
        if (new Failover(survey, links.access()).run(promote.replica(), promote.manner(), deadline).isEmpty()) {
            throw new IOException(promote.replica().address() + " has not taken over in time");
        }
    }

    private void forget(RepairStep.Forget forget, Deadline deadline) throws IOException {
        for (NodeReport lost : forget.givenUp()) {
            if (!new Leaving(survey, lost, links).forget(deadline)) {
                throw new IOException("some nodes still know " + lost.address());
            }
        }
    }

    /**
     * Assigns the slots to their new owner in one transaction. This node may still see a dead node as the owner. So it gets a
     * higher epoch than the dead node before others hear of its claim. Other nodes would answer a lower claim with the claim of
     * the dead node, and the new owner would give up the slots.
     */
    private void assign(SlotSet slots, NodeReport owner) throws IOException {
        SlotSet others = SlotSet.EMPTY;
        for (NodeEntry entry : owner.known()) {
            others = others.plus(SlotSet.of(entry.slots()).and(slots));
        }
        links.require(owner, "MULTI");
        links.require(owner, "CLUSTER", "BUMPEPOCH");
        if (!others.isEmpty()) {
            links.require(owner, words("DELSLOTS", others));
        }
        links.require(owner, words("ADDSLOTS", slots));
        for (Frame reply : links.require(owner, "EXEC").items()) {
            if (reply.isError()) {
                throw new IOException("node " + owner.address() + ": " + reply.text());
            }
        }
    }

    static Object[] words(String verb, SlotSet slots) {
        List<Object> words = new ArrayList<>(List.of("CLUSTER", verb));
        slots.forEach(words::add);
        return words.toArray();
    }

    /**
     * The other nodes give up the slots before the owner's claim gets a higher epoch. Otherwise a node that learns of a better
     * claim to its own slots would delete their keys.
     */
    private void settle(RepairStep.Settle settle, SlotSet slots, Deadline deadline) throws IOException {
        for (NodeReport other : settle.others()) {
            links.require(other, words("DELSLOTS", slots));
        }
        for (NodeReport other : settle.others()) {
            eachSlot(slots, deadline, slot -> send(slot, other, settle.owner()));
        }
        links.require(settle.owner(), "CLUSTER", "BUMPEPOCH");
    }

    /** Completes a move. If the target refuses a key, the slot stays with its owner, which gets back the keys that it has sent. */
    private void finish(RepairStep.Finish finish, SlotSet slots, Deadline deadline) {
        BitSet refused = new BitSet();
        eachSlot(slots, deadline, slot -> {
            try {
                moves.move(slot, finish.source(), finish.target());
            } catch (KeysRejectedException refusal) {
                if (refused.isEmpty()) {
                    progress.accept(refusal.getCause().getMessage());
                }
                refused.set(slot);
            }
        });
        SlotSet rejected = SlotSet.of(refused);
        if (!rejected.isEmpty()) {
            RepairStep.Collect back = new RepairStep.Collect(
                    finish.source(), List.of(finish.target()), List.of(finish.source(), finish.target()));
            progress.accept("the move is taken back: " + back.text(rejected));
            eachSlot(rejected, deadline, slot -> collect(slot, back));
        }
    }

    private void collect(int slot, RepairStep.Collect collect) throws IOException {
        if (collect.opened().contains(collect.owner())) {
            close(slot, collect.owner());
        }
        for (NodeReport holder : collect.holders()) {
            send(slot, holder, collect.owner());
        }
        if (collect.opened().contains(collect.owner()) && !collect.holders().isEmpty()) {
            // Granary has kept the slot open for these keys, and may not have noticed yet that they are back
            close(slot, collect.owner());
        }
        for (NodeReport opened : collect.opened()) {
            if (!opened.equals(collect.owner()) && !collect.holders().contains(opened)) {
                close(slot, opened);
            }
        }
    }

    /** Sends the keys of a slot to its owner. A node only sends keys of a slot that is open on this node and whose owner it knows. */
    private void send(int slot, NodeReport holder, NodeReport owner) throws IOException {
        links.require(holder, "CLUSTER", "SETSLOT", slot, "NODE", owner.id());
        links.require(holder, "CLUSTER", "SETSLOT", slot, "IMPORTING", owner.id());
        moves.returnKeys(slot, holder, owner);
        close(slot, holder);
    }

    private void close(int slot, NodeReport node) throws IOException {
        links.require(node, "CLUSTER", "SETSLOT", slot, "STABLE");
    }
}
