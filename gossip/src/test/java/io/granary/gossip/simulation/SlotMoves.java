package io.granary.gossip.simulation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.HandOvers;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * The jobs that move slots. They simulate the part of a node outside its gossip machine. A process may end after each step of a job.
 * Nodes use separate connections for these jobs, and every request may be lost.
 */
public final class SlotMoves implements Invariant {

    private static final long PAUSE_MS_MAX = 1000;
    private static final long COPY_MS_MAX = 800;
    private static final long ASK_AGAIN_MS = 60;
    private static final long ABANDONED_MS = 3000;

    /** One move in the view of its source. The job ends with the source's process. */
    private record Job(String id, List<Integer> slots, SimulatedNode source, int life, NodeId target) {
        SlotSet bitmap() {
            return SlotSet.of(slots.stream().mapToInt(Integer::intValue).toArray());
        }

        boolean isOver() {
            return source.incarnation() != life;
        }
    }

    private final Simulation simulation;
    private final SlotWrites writes;
    private final RandomGenerator random;
    private final Map<SimulatedNode, Job> running = new HashMap<>();
    private final Set<SimulatedNode> paused = new HashSet<>();
    private final Map<String, Long> touchedMs = new HashMap<>();
    private Consumer<SimulatedNode> ambush = _ -> { };
    private int begun;
    private int done;
    private int takenBack;

    public SlotMoves(Simulation simulation, SlotWrites writes) {
        this.simulation = simulation;
        this.writes = writes;
        this.random = simulation.random();
        simulation.add(this);
    }

    /** The listener gets the node of each step, before the step runs. */
    void onStep(Consumer<SimulatedNode> listener) {
        ambush = listener;
    }

    int begun() {
        return begun;
    }

    int done() {
        return done;
    }

    int takenBack() {
        return takenBack;
    }

    /** Whether a job has paused writes to the slot on this node. */
    boolean isPaused(SimulatedNode node, int slot) {
        Job job = running.get(node);
        return paused.contains(node) && job != null && !job.isOver() && job.slots.contains(slot);
    }

    /** Whether the node takes part in a move. */
    boolean isBusy(SimulatedNode node) {
        Job job = running.get(node);
        return job != null && !job.isOver() || !node.view().handOvers().none();
    }

    /** An operator moves slots from one node to another. */
    void begin(SimulatedNode source, SimulatedNode target, List<Integer> slots) {
        boolean able = source.fate() == SimulatedNode.Fate.RUNNING && !isBusy(source) && source != target
                && slots.stream().allMatch(slot -> source.view().isMine(slot));
        if (!able) {
            return;
        }
        String id = String.format("%040x", random.nextLong(Long.MAX_VALUE));
        Job job = new Job(id, slots, source, source.incarnation(), SimulatedNode.idOf(target.number()));
        running.put(source, job);
        begun++;
        prepare(job, target, epoch -> at(source, () -> announceAndCopy(job, target, epoch)));
    }

    // ---- connections between nodes ----

    /** Runs a step on a node after a short delay. The step is dropped if the node's current process has ended by then. */
    private void at(SimulatedNode node, Runnable step) {
        int life = node.incarnation();
        simulation.timeline().in(1 + random.nextLong(8), () -> {
            ambush.accept(node);
            node.act(() -> {
                if (node.incarnation() == life) {
                    step.run();
                }
            });
        });
    }

    private void across(SimulatedNode from, SimulatedNode to, Runnable step) {
        simulation.timeline().in(1 + random.nextLong(8), () -> {
            if (to.isAlive() && simulation.network().connects(from, to)) {
                at(to, step);
            }
        });
    }

    private void ask(SimulatedNode node, OperatorRequest request, Consumer<Output.Answer> answered) {
        if (node.fate() == SimulatedNode.Fate.RUNNING) {
            node.ask(request, answer -> {
                ambush.accept(node);
                node.act(() -> answered.accept(answer));
            });
        }
    }

    // ---- the source ----

    private void prepare(Job job, SimulatedNode target, Consumer<Long> next) {
        OperatorRequest request = new OperatorRequest.PrepareClaim(job.id, job.bitmap(), id(job.source));
        across(job.source, target, () -> {
            touchedMs.put(job.id, simulation.elapsedMs());
            ask(target, request, answer -> {
                if (answer.error() == null) {
                    next.accept(Long.parseLong(answer.text()));
                }
            });
        });
        giveUpLater(job, target);
    }

    /** A job fails if it is not finished within a second, unless the source is already granting the slots. */
    private void giveUpLater(Job job, SimulatedNode target) {
        simulation.timeline().in(PAUSE_MS_MAX, () -> job.source.act(() -> {
            if (running.get(job.source) == job && !job.isOver() && !isGranting(job)) {
                fail(job, target);
            }
        }));
    }

    private boolean isGranting(Job job) {
        return granting.contains(job.id);
    }

    private final Set<String> granting = new HashSet<>();

    private void fail(Job job, SimulatedNode target) {
        running.remove(job.source);
        paused.remove(job.source);
        across(job.source, target, () -> purge(target, job.id));
    }

    /** Announces the grant in most cases. The target may no longer have the announced epoch when it is ready. */
    private void announceAndCopy(Job job, SimulatedNode target, long epoch) {
        if (random.nextInt(4) == 0) {
            pauseAndCopy(job, target);
            return;
        }
        ask(job.source, new OperatorRequest.AnnounceGrant(grant(job, epoch)), _ -> at(job.source, () -> pauseAndCopy(job, target)));
    }

    private static OperatorRequest.GrantSlots grant(Job job, long epoch) {
        return new OperatorRequest.GrantSlots(job.id, job.bitmap(), job.target, epoch);
    }

    private void pauseAndCopy(Job job, SimulatedNode target) {
        SimulatedNode source = job.source;
        if (running.get(source) != job || !source.replication().isPrimary()) {
            return;
        }
        paused.add(source);
        at(source, () -> {
            if (running.get(source) == job && source.replication().isPrimary()) {
                List<Long> data = new ArrayList<>();
                job.slots.forEach(slot -> data.addAll(writes.copy(source, slot)));
                across(source, target, () -> receive(job, target, data));
            }
        });
    }

    private void ready(Job job, SimulatedNode target, long epoch) {
        SimulatedNode source = job.source;
        boolean waiting = running.get(source) == job && !job.isOver() && paused.contains(source) && !isGranting(job);
        if (!waiting) {
            return;
        }
        granting.add(job.id);
        ask(source, grant(job, epoch), answer -> {
            granting.remove(job.id);
            if (answer.error() == null) {
                running.remove(source);
                paused.remove(source);
                commit(source);
            } else {
                fail(job, target);
            }
        });
    }

    /** Asks the target's shard whether it has claimed the slots, until the answer is known. A forgotten target counts as a no. */
    private void commit(SimulatedNode source) {
        int life = source.incarnation();
        simulation.timeline().in(1 + random.nextLong(ASK_AGAIN_MS), () -> source.act(() -> {
            if (source.incarnation() == life && !source.view().handOvers().grants().isEmpty()) {
                HandOvers.Grant grant = source.view().handOvers().grants().getFirst();
                NodeView target = source.view().node(grant.target());
                if (target == null) {
                    ask(source, new OperatorRequest.RevokeGrant(grant.job()), _ -> { });
                } else {
                    commit(source, grant, leaderOf(source.view(), target));
                }
                commit(source);
            }
        }));
    }

    private void commit(SimulatedNode source, HandOvers.Grant grant, SimulatedNode asked) {
        OperatorRequest request = new OperatorRequest.ClaimSlots(
                grant.job(), grant.slots(), id(source), source.view().myself().configEpoch(), grant.epoch());
        int life = source.incarnation();
        across(source, asked, () -> ask(asked, request, answer -> across(asked, source, () -> {
            if (source.incarnation() != life) {
                return;
            }
            if (answer.error() == null) {
                done++;
                ask(source, new OperatorRequest.EndGrant(grant.job()), _ -> { });
            } else if (answer.error().startsWith(HandOvers.NO_CLAIM)) {
                takenBack++;
                ask(source, new OperatorRequest.RevokeGrant(grant.job()), _ -> { });
            }
        })));
    }

    /** The working primary of the target's shard, or else the target itself. A real source asks the same node. */
    private SimulatedNode leaderOf(ClusterView view, NodeView target) {
        NodeView leader = target.isPrimary() && !target.is(NodeFlag.FAIL) ? target : view.nodes().stream()
                .filter(node -> node.isPrimary() && !node.is(NodeFlag.FAIL))
                .filter(node -> node.id().equals(target.primary()) || node.shard().equals(target.shard())).findFirst().orElse(target);
        return simulation.nodes().stream().filter(node -> id(node).equals(leader.id())).findFirst().orElseThrow();
    }

    private static NodeId id(SimulatedNode node) {
        return SimulatedNode.idOf(node.number());
    }

    // ---- the target ----

    private void receive(Job job, SimulatedNode target, List<Long> data) {
        boolean known = target.view().handOvers().imports().stream()
                .anyMatch(each -> each.job().equals(job.id) && !each.stale());
        boolean mine = job.slots.stream().anyMatch(slot -> target.view().isMine(slot));
        if (known && !mine && target.replication().isPrimary()) {
            data.forEach(target.replication()::write);
            awaitReplicas(job, target, target.replication().writes().size() - 1, simulation.elapsedMs() + COPY_MS_MAX);
        }
    }

    private void awaitReplicas(Job job, SimulatedNode target, int index, long untilMs) {
        if (simulation.elapsedMs() > untilMs || !target.replication().isPrimary()
                || target.replication().writes().size() <= index) {
            return;
        }
        long last = target.replication().writes().get(index);
        boolean copied = target.view().replicasOf(id(target)).stream().allMatch(replica ->
                simulation.nodes().stream().anyMatch(node -> id(node).equals(replica.id())
                        && node.replication().has(index, last) && node.replication().follows(target)));
        if (copied) {
            OperatorRequest request = new OperatorRequest.PrepareClaim(job.id, job.bitmap(), id(job.source));
            ask(target, request, answer -> {
                if (answer.error() == null) {
                    across(target, job.source, () -> ready(job, target, Long.parseLong(answer.text())));
                }
            });
        } else {
            at(target, () -> awaitReplicas(job, target, index, untilMs));
        }
    }

    /** Deletes the data that a failed job has copied to the target. */
    private void purge(SimulatedNode target, String job) {
        for (HandOvers.Import each : target.view().handOvers().imports()) {
            if (each.job().equals(job)) {
                ask(target, new OperatorRequest.ForgetImport(job), answer -> {
                    if (answer.error() == null) {
                        drop(target, each.slots());
                    }
                });
            }
        }
    }

    private void drop(SimulatedNode node, SlotSet slots) {
        if (node.replication().isPrimary()) {
            slots.forEach(slot -> {
                if (!node.view().isMine(slot)) {
                    node.replication().write(writes.deletion(slot));
                }
            });
        }
    }

    /** Looks for unfinished moves on all nodes. */
    void sweep() {
        for (SimulatedNode node : simulation.nodes()) {
            if (node.fate() == SimulatedNode.Fate.RUNNING) {
                for (HandOvers.Import each : node.view().handOvers().imports()) {
                    sweep(node, each);
                }
            }
        }
        simulation.timeline().in(1000, this::sweep);
    }

    private void sweep(SimulatedNode node, HandOvers.Import each) {
        long untouchedMs = simulation.elapsedMs() - touchedMs.getOrDefault(each.job(), 0L);
        SimulatedNode source = simulation.nodes().stream()
                .filter(other -> id(other).equals(each.source())).findFirst().orElseThrow();
        if (each.stale()) {
            purge(node, each.job());
        } else if (untouchedMs > ABANDONED_MS) {
            across(node, source, () -> {
                Job job = running.get(source);
                boolean runs = job != null && !job.isOver() && job.id.equals(each.job());
                boolean granted = source.view().handOvers().grants().stream()
                        .anyMatch(grant -> grant.job().equals(each.job()));
                if (!runs && !granted) {
                    across(source, node, () -> purge(node, each.job()));
                }
            });
        }
    }

    // ---- outputs of the machines ----

    @Override
    public void does(SimulatedNode node, Output output, long nowMs) {
        if (output instanceof Output.DropKeys(int[] slots)) {
            drop(node, SlotSet.of(slots));
        }
    }

    @Override
    public void sees(SimulatedNode node, ClusterView before, ClusterView view, long nowMs) {
        if (before == null) {
            running.remove(node);
            paused.remove(node);
        }
        String granted = granted(view);
        Job job = running.get(node);
        boolean own = job != null && job.id.equals(granted);
        if (granted != null && !own && (before == null || !granted.equals(granted(before)))) {
            // the grant was made before a restart, or by the node's predecessor
            commit(node);
        }
    }

    private static String granted(ClusterView view) {
        List<HandOvers.Grant> grants = view.handOvers().grants();
        return grants.isEmpty() ? null : grants.getFirst().job();
    }
}
