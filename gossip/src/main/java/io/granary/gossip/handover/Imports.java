package io.granary.gossip.handover;

import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeId;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.gossip.failover.HigherEpoch;
import io.granary.gossip.failover.UnresolvedElections;
import io.granary.gossip.nodesfile.NodesFile.OpenHandOver;
import io.granary.gossip.state.ClusterState;
import io.granary.gossip.state.Node;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The slots whose data comes to this primary, and the config epoch in which it will claim them: its own, once that is
 * greater than the source's.
 *
 * <p>A primary that needs a greater epoch takes it without a vote ({@link HigherEpoch}), as no vote is needed for slots that
 * it owns.
 */
final class Imports {

    private static final int LIMIT = 64;
    private static final long PATIENCE_MS = 5000;

    /** How long a complete import keeps other imports from getting a greater epoch. Its source may have failed. */
    private static final long GRANT_MS_MAX = 15_000;

    private static final class Import {
        private final SlotSet slots;
        private final NodeId source;
        private final boolean stale;
        private boolean refused;
        /** Whether the source has got an epoch. It asks again when all data have arrived, and then grants the slots. */
        private boolean answered;
        private long awaitsGrantUntilMs;

        Import(SlotSet slots, NodeId source, boolean stale) {
            this.slots = slots;
            this.source = source;
            this.stale = stale;
        }
    }

    private record Question(long number, Import asked, long untilMs) {}

    private final ClusterState state;
    private final HigherEpoch higher;
    private final Map<String, Import> imports = new LinkedHashMap<>();
    private final List<Question> questions = new ArrayList<>();

    Imports(ClusterState state, HigherEpoch higher) {
        this.state = state;
        this.higher = higher;
    }

    void restore(OpenHandOver open) {
        imports.put(open.job(), new Import(open.slots(), open.other(), true));
    }

    List<OpenHandOver> stored() {
        List<OpenHandOver> stored = new ArrayList<>();
        imports.forEach((job, each) ->
                stored.add(new OpenHandOver(OpenHandOver.Stage.IMPORT, job, each.slots, each.source, 0)));
        return stored;
    }

    List<HandOvers.Import> view() {
        List<HandOvers.Import> view = new ArrayList<>();
        imports.forEach((job, each) -> view.add(new HandOvers.Import(job, each.slots, each.source, each.stale)));
        return view;
    }

    /**
     * Answers with the config epoch in which this node will claim the slots, at once or when a majority has permitted a greater
     * epoch. Returns the reason for a refusal, or null.
     */
    @Nullable String prepare(long number, OperatorRequest.PrepareClaim step) {
        if (!state.myself.isPrimary() || !state.data.mayChangeClaim()) {
            return "only a master with all of its data takes slots";
        }
        Node source = state.node(step.source());
        if (source == null || source == state.myself || !source.isPrimary() || step.slots().isEmpty()) {
            return "no such master to take slots from: " + step.source();
        }
        String refusal = refusal(step, source);
        if (refusal != null) {
            return refusal;
        }
        Import asked = imports.get(step.job());
        if (asked == null) {
            asked = new Import(step.slots(), step.source(), false);
            imports.put(step.job(), asked);
            state.changedDurably();
        }
        if (state.myself.configEpoch() > source.configEpoch()) {
            answer(number, asked);
        } else {
            asked.awaitsGrantUntilMs = 0;
            questions.add(new Question(number, asked, state.nowMs + PATIENCE_MS));
            higher.wantAfterGrants();
        }
        return null;
    }

    private @Nullable String refusal(OperatorRequest.PrepareClaim step, Node source) {
        if (state.myself.witness) {
            return state.myself.refusalOfData();
        }
        if (state.handOver.kept.intersects(step.slots())) {
            // An earlier hand-over of these slots is open, and may still need their keys.
            return Claims.UNDECIDED;
        }
        Import known = imports.get(step.job());
        if (known != null && (known.stale || known.refused || !known.source.equals(step.source())
                || !known.slots.equals(step.slots()))) {
            return "another import has this name";
        }
        SlotSet stray = step.slots().and(state.open.stray);
        if (!stray.isEmpty()) {
            return "an interrupted move has left keys of slot " + stray.next(0) + " at the target; run granary fix";
        }
        SlotSet others = step.slots().minus(source.slots()).plus(step.slots().filter(state.open::contains));
        if (!others.isEmpty()) {
            return "slot " + others.next(0) + " is not " + source + "'s to give";
        }
        if (known == null && imports.size() == LIMIT) {
            return "too many imports";
        }
        return known == null && imports.values().stream().anyMatch(each -> each.slots.intersects(step.slots()))
                ? "slots are being imported already" : null;
    }

    private void answer(long number, Import asked) {
        if (asked.answered) {
            asked.awaitsGrantUntilMs = state.nowMs + GRANT_MS_MAX;
        }
        asked.answered = true;
        state.out.afterSave(new Output.Answer(number, Long.toString(state.myself.configEpoch()), null));
    }

    void tick() {
        questions.removeIf(question -> {
            boolean late = state.nowMs > question.untilMs;
            if (late) {
                state.out.add(new Output.Answer(question.number, null, "ERR " + HandOvers.NO_MAJORITY));
            }
            return late;
        });
        if (!questions.isEmpty()) {
            higher.wantAfterGrants();
        }
    }

    /** To be called after every input: answers the requests that have waited for a greater epoch. */
    void step() {
        questions.removeIf(question -> {
            Node source = state.node(question.asked.source);
            boolean greater = source == null || state.myself.configEpoch() > source.configEpoch();
            if (greater) {
                answer(question.number, question.asked);
            }
            return greater;
        });
    }

    boolean expectsSlots() {
        return !imports.isEmpty();
    }

    boolean awaitsGrant() {
        return expectsSlots() && imports.values().stream().anyMatch(each -> state.nowMs < each.awaitsGrantUntilMs);
    }

    boolean knows(String job) {
        return imports.containsKey(job);
    }

    /**
     * Whether this node can speak for the target. A predecessor of the target may still believe that it leads the shard, and would say no
     * to a claim that a majority has. It has a lower epoch than the claim, and gets no greater one. Any other primary gets one here.
     */
    boolean mayAnswer(OperatorRequest.ClaimSlots step) {
        boolean may = knows(step.job()) || state.myself.configEpoch() >= step.epoch() || state.myself.id.equals(step.source());
        if (!may) {
            higher.want();
        }
        return may;
    }

    /** Returns why this node will never claim the slots for this job, or null if it may claim them. A refusal is final. */
    @Nullable String refusalToClaim(OperatorRequest.ClaimSlots step) {
        Import known = imports.get(step.job());
        Node me = state.myself;
        if (known == null) {
            return "this import is not known here";
        }
        boolean given = !known.stale && !known.refused
                && known.slots.equals(step.slots()) && known.source.equals(step.source());
        if (!given) {
            known.refused = true;
            return "this import is not known here";
        }
        boolean held = me.configEpoch() == step.epoch() && state.storedConfigEpoch == step.epoch() && state.data.mayChangeClaim()
                && !UnresolvedElections.bars(me, me.configEpoch());
        known.refused = !held;
        return held ? null : "the epoch is " + me.configEpoch() + " now";
    }

    void forget(String job) {
        if (imports.remove(job) != null) {
            state.changedDurably();
        }
    }

    /** This node is no longer a primary, so its imports end. */
    void clear() {
        questions.forEach(question ->
                state.out.add(new Output.Answer(question.number, null, "ERR this node is no master any more")));
        questions.clear();
        if (!imports.isEmpty()) {
            imports.clear();
            state.changedDurably();
        }
    }
}
