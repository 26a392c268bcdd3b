package io.granary.tools.granary;

import io.granary.slots.SlotSet;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.move.Leftovers;
import io.granary.tools.plan.Move;
import io.granary.tools.plan.Plan;
import io.granary.tools.plan.PlanFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code granary apply}: carries out a plan from a file, and skips the parts that are already done. */
@Command(name = "apply", description = "Executes or resumes a plan saved by rebalance or reshard.")
final class ApplyCommand implements Callable<Integer> {

    @Parameters(index = "0", paramLabel = "FILE", description = "the plan, as written by --plan-file or by --dry-run --json")
    private Path file = Path.of("");

    @Parameters(index = "1..*", arity = "0..2", paramLabel = "HOST:PORT",
            description = "any node of the cluster (default: the nodes of the plan)")
    private List<String> node = List.of();

    @Mixin
    private MoveOptions moving = new MoveOptions();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        PlanFile kept = PlanFile.read(file);
        PlanVerb verb = new PlanVerb(options, moving.style());
        if (kept.plan().isEmpty()) {
            verb.screen().say("The plan moves nothing");
            verb.screen().print(kept.facts());
            return ExitCode.OK;
        }
        Seeds seeds = node.isEmpty() && !options.nodeGiven()
                ? new Seeds(kept.addresses().values().stream().map(options::address).toList(), true) : options.seeds(node);
        Survey survey = verb.soundCluster(seeds, true);
        Leftovers leftovers = verb.leftovers(survey);
        Plan rest = rest(kept.plan(), survey, leftovers);
        int done = kept.plan().slotCount() - rest.slotCount();
        if (done > 0) {
            verb.screen().say(Table.grouped(done) + " of " + Table.grouped(kept.plan().slotCount())
                    + " slots are where the plan wants them");
        }
        Map<String, Object> facts = verb.facts(survey, leftovers, rest);
        facts.put("slotsDoneBefore", done);
        verb.show(survey, leftovers, rest);
        verb.requireFitTargets(survey, rest);
        verb.carryOut(survey, leftovers, rest, facts);
        verb.screen().print(facts);
        return ExitCode.OK;
    }

    /** The remaining moves of the plan. If a planned node is a replica now, its present primary takes its place. */
    private static Plan rest(Plan plan, Survey survey, Leftovers leftovers) throws IOException {
        List<Move> moves = new ArrayList<>();
        for (Move move : plan.moves()) {
            NodeReport source = leader(survey, move.source());
            NodeReport target = leader(survey, move.target());
            SlotSet left = move.slots().minus(leftovers.slotsThen(target));
            SlotSet strange = left.minus(leftovers.slotsThen(source));
            if (!strange.isEmpty()) {
                throw new IOException("slot " + strange.next(0) + " belongs neither to " + source.address() + " nor to "
                        + target.address() + ", as the plan has it: the cluster has changed, make a new plan");
            }
            if (!left.isEmpty()) {
                moves.add(new Move(source.id(), target.id(), left));
            }
        }
        return new Plan(moves);
    }

    private static NodeReport leader(Survey survey, String id) throws IOException {
        Map<String, NodeReport> byId = new LinkedHashMap<>();
        survey.reports().forEach(report -> byId.put(report.id(), report));
        NodeReport node = byId.get(id);
        if (node != null && !node.isPrimary()) {
            node = byId.get(node.self().primaryId());
        }
        if (node == null) {
            throw new IOException("node " + id + " of the plan is not in the cluster: make a new plan");
        }
        return node;
    }
}
