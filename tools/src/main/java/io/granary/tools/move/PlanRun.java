package io.granary.tools.move;

import com.google.common.primitives.Ints;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.ConfigEpochs;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.OwnerMessages;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.StrayKeys;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Together;
import io.granary.tools.plan.Move;
import io.granary.tools.plan.Plan;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Carries out a plan. It runs many moves in parallel, each with the best method that both nodes support. */
public final class PlanRun {

    private static final int AGREEMENT_MS = 3000;

    private final Survey survey;
    private final Access access;
    private final MoveStyle style;
    private final SlotCosts keys;
    private final Progress progress;
    private final Migrations wholeRanges;
    private final StopSign stop = new StopSign();
    private final Map<Move, Way> ways = new LinkedHashMap<>();

    /** @param keys the number of keys of each slot */
    public PlanRun(Survey survey, Plan plan, Access access, MoveStyle style, SlotCosts keys) throws IOException {
        this.survey = survey;
        this.access = access;
        this.style = style;
        this.keys = keys;
        this.progress = new Progress(
                plan.slotCount(), plan.moves().stream().mapToLong(move -> keys.sum(move.slots())).sum());
        this.wholeRanges = new Migrations(access, keys, progress, stop);
        for (Move move : plan.moves()) {
            ways.put(move, way(node(move.source()), node(move.target())));
        }
    }

    private NodeReport node(String id) throws IOException {
        return survey.find(id).orElseThrow(() -> new IOException("node " + id + " is not in the cluster any more"));
    }

    private Way way(NodeReport source, NodeReport target) throws IOException {
        return !style.classic() && Migrations.areKnownTo(source, target, access)
                ? wholeRanges
                : new KeyByKey(access, style, survey, keys, progress, stop);
    }

    public Progress progress() {
        return progress;
    }

    /**
     * Runs all moves. If a move fails, the method waits for the moves that have begun, and then throws the first failure. While a
     * node migrates whole ranges, it cannot move slots key by key, and vice versa. So the moves of whole ranges run first.
     */
    public void run() throws IOException {
        List<Move> migrations = ways.keySet().stream().filter(move -> ways.get(move) instanceof Migrations).toList();
        run(migrations);
        List<Move> left = ways.keySet().stream().filter(move -> ways.get(move) instanceof KeyByKey).toList();
        while (!left.isEmpty() && !stop.isSet()) {
            List<Move> next = oneWay(left);
            List<NodeReport> sources = new ArrayList<>();
            for (Move move : next) {
                sources.add(node(move.source()));
            }
            ConfigEpochs.awaitOwn(sources, survey.answeringAddresses(), access);
            run(next);
            left = left.stream().filter(move -> !next.contains(move)).toList();
        }
        progress.awaits("all nodes know the new owners");
        spread();
        for (Move move : migrations) {
            Address source = node(move.source()).address();
            StrayKeys.awaitDeletion(source, move.slots(), access, keysLeft -> progress.awaits(
                    String.format(Locale.ROOT, "%s has deleted its copies of the moved keys (%,d left)", source, keysLeft)));
        }
    }

    /**
     * The first of these moves, and all others that can run at the same time. A source must not be the target of another move:
     * see {@link ConfigEpochs}.
     */
    static List<Move> oneWay(List<Move> moves) {
        List<Move> chosen = new ArrayList<>();
        for (Move move : moves) {
            if (chosen.stream().noneMatch(other ->
                    other.source().equals(move.target()) || other.target().equals(move.source()))) {
                chosen.add(move);
            }
        }
        return chosen;
    }

    private void run(List<Move> moves) throws IOException {
        List<Together.Task> tasks = new ArrayList<>();
        for (Move move : moves) {
            Way way = Objects.requireNonNull(ways.get(move));
            NodeReport source = node(move.source());
            NodeReport target = node(move.target());
            tasks.add(() -> move(way, source, target, move.slots()));
        }
        Together.run(tasks, stop);
    }

    private static void move(Way way, NodeReport source, NodeReport target, SlotSet slots) throws IOException {
        try {
            way.move(source, target, slots);
        } catch (IOException failure) {
            throw new IOException("moving slots from " + source.address() + " to " + target.address() + ": "
                    + failure.getMessage(), failure);
        }
    }

    /** Waits until all reachable nodes know the new owners. Informs the nodes that do not know them in time. */
    private void spread() throws IOException {
        if (!Deadline.inMs(AGREEMENT_MS).await(() -> new Survey(Survey.of(survey.answeringAddresses(), access).answering()).agreed())) {
            for (NodeReport primary : survey.primaries()) {
                ways.keySet().forEach(move -> tell(primary, move));
            }
        }
    }

    /** Informs a primary of a new owner. If this fails, the primary learns of the owner by gossip. */
    private void tell(NodeReport primary, Move move) {
        if (OwnerMessages.areNeededBy(primary) && !primary.id().equals(move.target())) {
            return;
        }
        List<Integer> slots = Ints.asList(move.slots().toArray());
        try (Connection connection = Connection.open(primary.address(), access)) {
            connection.callAll(Lane.commands(slots, "NODE", move.target()));
        } catch (IOException _) {
            // The new owner informs this node as well, or the node is down.
        }
    }
}
