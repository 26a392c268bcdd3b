package io.granary.tools.granary;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.move.Leftovers;
import io.granary.tools.plan.Holder;
import io.granary.tools.plan.Plan;
import io.granary.tools.plan.Reshard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary reshard}: moves slots from other primaries to one primary. */
@Command(name = "reshard",
        description = {"Migrates the slots that you choose to one primary.", "Prompts for any missing options."})
final class ReshardCommand implements Callable<Integer> {

    private static final String ALL = "all";

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_NODE)
    private List<String> node = List.of();

    @Option(names = {"--from", "--cluster-from"}, split = ",", paramLabel = "NODE",
            description = "the source primaries, by ID or address, or `all`")
    private @Nullable List<String> from;

    @Option(names = {"--to", "--cluster-to"}, paramLabel = "NODE", description = "the primary that receives the slots")
    private @Nullable String to;

    @Option(names = {"--slots", "--cluster-slots"}, paramLabel = "N",
            description = "the number of slots, taken from the sources in proportion to how many they own")
    private @Nullable Integer count;

    @Option(names = "--ranges", paramLabel = "RANGES",
            description = "move exactly these slots from their owners, for example 0-100,200")
    private @Nullable SlotSet ranges;

    @Mixin
    private PlanOptions planning = new PlanOptions();

    @Mixin
    private MoveOptions moving = new MoveOptions();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), count == null || count >= 1 && count <= Slot.COUNT,
                "--slots must be in 1.." + Slot.COUNT);
        Usage.require(options.spec(), count == null || ranges == null, "--slots and --ranges exclude each other");
        PlanVerb verb = new PlanVerb(options, moving.style());
        Survey survey = verb.soundCluster(options.seeds(node), !planning.planOnly());
        Questions questions = new Questions(verb.screen());
        int slots = ranges != null ? 0 : count != null ? count : questions.slotCount(options.spec());
        NodeReport target = primary(survey, to != null ? to : questions.target(options.spec()));
        List<NodeReport> sources = sources(survey, target, questions);
        Leftovers leftovers = verb.leftovers(survey);
        Holder receiver = holder(target, leftovers);
        List<Holder> givers = sources.stream().map(source -> holder(source, leftovers)).toList();
        Plan plan = ranges == null ? Reshard.slots(givers, receiver, slots) : rangesPlan(givers, receiver, ranges);
        verb.show(survey, leftovers, plan);
        verb.requireFitTargets(survey, plan);
        Map<String, Object> facts = verb.facts(survey, leftovers, plan);
        verb.keep(facts, planning);
        if (plan.isEmpty()) {
            verb.screen().say("Nothing to move: the sources own no such slots");
        }
        if (!planning.planOnly() && !(plan.isEmpty() && leftovers.isEmpty())) {
            options.consent().require(verb.screen(), "Do you want to proceed with the proposed reshard plan (yes/no)?");
            verb.carryOut(survey, leftovers, plan, facts);
        }
        verb.screen().print(facts);
        return ExitCode.OK;
    }

    private static Plan rangesPlan(List<Holder> givers, Holder receiver, SlotSet ranges) throws IOException {
        try {
            return Reshard.ranges(givers, receiver, ranges);
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private NodeReport primary(Survey survey, String name) throws IOException {
        NodeReport found = options.node(survey, name);
        if (!found.isPrimary() || found.isWitness() || !found.reachable()) {
            throw new IOException("node " + name + " is no primary that answers");
        }
        return found;
    }

    private static Holder holder(NodeReport primary, Leftovers leftovers) {
        return new Holder(primary.id(), leftovers.slotsThen(primary), 1);
    }

    private List<NodeReport> sources(Survey survey, NodeReport target, Questions questions) throws IOException {
        List<String> names = from != null ? from : ranges != null ? List.of(ALL) : questions.sources(options.spec());
        List<NodeReport> sources = new ArrayList<>();
        if (names.contains(ALL)) {
            survey.primaries().stream().filter(each -> !each.id().equals(target.id())).forEach(sources::add);
        } else {
            for (String name : names) {
                NodeReport source = primary(survey, name);
                Usage.require(options.spec(), !source.id().equals(target.id()), "the target cannot be a source: " + name);
                if (!sources.contains(source)) {
                    sources.add(source);
                }
            }
        }
        Usage.require(options.spec(), !sources.isEmpty(), "no source given");
        return sources;
    }
}
