package io.granary.tools.granary;

import io.granary.slots.SlotSet;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.ReplicaExchange;
import io.granary.tools.cluster.Survey;
import io.granary.tools.move.Leftovers;
import io.granary.tools.move.Measure;
import io.granary.tools.move.SlotCensus;
import io.granary.tools.plan.Holder;
import io.granary.tools.plan.Plan;
import io.granary.tools.plan.Rebalance;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary rebalance}: moves slots so that every primary has its share of the slots, keys, memory or load. */
@Command(name = "rebalance",
        description = {
            "Balances slots across the current primaries. To add or remove shards, use reshape.",
            "It moves as few slots as possible."})
final class RebalanceCommand implements Callable<Integer> {

    private static final int MS_PER_SECOND = 1000;

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_NODE)
    private List<String> node = List.of();

    @Option(names = "--by", defaultValue = "slots", paramLabel = "WHAT",
            description = "what to balance: slots, keys, memory or load (default: ${DEFAULT-VALUE}). Load is the CPU time in CLUSTER "
                    + "SLOT-STATS")
    private Measure measure = Measure.SLOTS;

    @Option(names = {"--weight", "--cluster-weight"}, arity = "1..*", paramLabel = "NODE=W",
            description = "the relative weight of a primary (default: 1); 0 moves all slots off it")
    private List<Weight> weights = List.of();

    @Option(names = {"--threshold", "--cluster-threshold"}, defaultValue = "2", paramLabel = "PERCENT",
            description = "move slots only if a primary differs from its share by more than this (default: ${DEFAULT-VALUE})")
    private double thresholdPercent;

    @Option(names = {"--use-empty-masters", "--use-empty-primaries", "--cluster-use-empty-masters"},
            description = "also give slots to primaries without slots")
    private boolean useEmpty;

    @Option(names = "--zones",
            description = "also reassign replicas, so that no shard is confined to one availability zone or host")
    private boolean zones;

    @Option(names = "--sample", defaultValue = "5", paramLabel = "SECONDS",
            description = "how long to measure the load; 0 uses the counters since the start of the nodes (default: "
                    + "${DEFAULT-VALUE})")
    private double sampleSeconds;

    @Mixin
    private PlanOptions planning = new PlanOptions();

    @Mixin
    private MoveOptions moving = new MoveOptions();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), thresholdPercent >= 0, "--threshold must not be negative");
        Usage.require(options.spec(), sampleSeconds >= 0 && sampleSeconds <= 3600, "--sample must be in 0..3600");
        PlanVerb verb = new PlanVerb(options, moving.style());
        Survey survey = verb.soundCluster(options.seeds(node), !planning.planOnly());
        Leftovers leftovers = verb.leftovers(survey);
        List<Holder> holders = holders(survey, leftovers);
        SlotCosts costs = costs(survey);
        Plan plan = measure == Measure.SLOTS
                ? Rebalance.bySlots(holders, thresholdPercent) : Rebalance.byCosts(holders, costs, thresholdPercent);
        verb.show(survey, leftovers, plan);
        show(verb, survey, holders, costs, plan);
        verb.requireFitTargets(survey, plan);
        survey.voters().beforeShrinkingTo(plan.after(holders).values().stream().filter(slots -> !slots.isEmpty()).count())
                .ifPresent(verb.screen()::warn);
        Map<String, Object> facts = verb.facts(survey, leftovers, plan);
        facts.put("by", measure.toString());
        facts.put("nodes", shares(survey, holders, costs, plan));
        List<ReplicaExchange> exchanges = zones ? ReplicaExchange.plan(survey) : List.of();
        exchanges.forEach(exchange -> verb.screen().say("Zones: " + exchange));
        verb.keep(facts, planning);
        if (!planning.planOnly()) {
            verb.carryOut(survey, leftovers, plan, facts);
            exchange(exchanges);
        }
        verb.screen().print(facts);
        return ExitCode.OK;
    }

    private void exchange(List<ReplicaExchange> exchanges) throws IOException {
        try (Links links = new Links(options.access())) {
            for (ReplicaExchange exchange : exchanges) {
                if (!exchange.carryOut(links, options.deadline())) {
                    throw new IOException(exchange + ": not done after " + options.timeout() + ". To finish it, " + exchange.lastStep());
                }
            }
        }
    }

    private List<Holder> holders(Survey survey, Leftovers leftovers) throws IOException {
        Map<String, Double> byId = new LinkedHashMap<>();
        for (Weight each : weights) {
            NodeReport named = options.node(survey, each.node());
            // a primary that an earlier run emptied may have become a replica
            Usage.require(options.spec(), named.isPrimary() && !named.isWitness() || each.weight() == 0, each.node() + " is no primary");
            byId.put(named.id(), each.weight());
        }
        List<Holder> holders = survey.dataPrimaries().stream()
                .map(primary -> new Holder(
                        primary.id(), leftovers.slotsThen(primary), byId.getOrDefault(primary.id(), 1.0)))
                .filter(holder -> useEmpty || !holder.slots().isEmpty()).toList();
        Usage.require(options.spec(), holders.stream().anyMatch(holder -> holder.weight() > 0), "some weight must not be 0");
        return holders;
    }

    private SlotCosts costs(Survey survey) throws IOException {
        SlotCensus census = new SlotCensus(options.access(), notice -> options.screen().warn("granary: " + notice));
        if (measure != Measure.LOAD || sampleSeconds == 0) {
            return census.take(survey.primaries(), measure);
        }
        options.screen().say(String.format(Locale.ROOT, "Measuring the load for %.1f s", sampleSeconds));
        return census.takeOver(survey.primaries(), measure, (long) (sampleSeconds * MS_PER_SECOND));
    }

    private void show(PlanVerb verb, Survey survey, List<Holder> holders, SlotCosts costs, Plan plan) {
        if (plan.isEmpty()) {
            boolean nothing = costs.sum(SlotSet.ALL) == 0;
            boolean even = measure == Measure.SLOTS || Rebalance.isEven(holders, costs, thresholdPercent);
            verb.screen().say(nothing ? "There is nothing to rebalance by " + measure
                    : !even ? "Nothing to move: single slots have so much that no other distribution is more even"
                    : String.format(Locale.ROOT, "Nothing to move: no primary is off by more than %s %%", thresholdPercent));
            return;
        }
        verb.screen().say("");
        boolean more = measure != Measure.SLOTS;
        Table table = more ? new Table("primary", "weight", "slots", "then", measure.toString(), "then", "share")
                : new Table("primary", "weight", "slots", "then", "share");
        for (Share share : sharesOf(holders, costs, plan)) {
            List<String> row = new ArrayList<>(List.of(survey.name(share.id()), share.weight(),
                    Table.grouped(share.slots()), Table.grouped(share.slotsThen())));
            if (more) {
                row.add(Table.grouped(share.cost()));
                row.add(Table.grouped(share.costThen()));
            }
            row.add(String.format(Locale.ROOT, "%.1f %%", share.percentThen()));
            table.row(row.toArray(String[]::new));
        }
        verb.screen().print(table);
        verb.screen().say("");
    }

    private record Share(String id, String weight, int slots, int slotsThen, long cost, long costThen, double percentThen) {}

    private static List<Share> sharesOf(List<Holder> holders, SlotCosts costs, Plan plan) {
        Map<String, SlotSet> after = plan.after(holders);
        long total = Math.max(1, after.values().stream().mapToLong(costs::sum).sum());
        return holders.stream().map(holder -> {
            SlotSet then = Objects.requireNonNull(after.get(holder.id()));
            return new Share(holder.id(), String.format(Locale.ROOT, "%.2f", holder.weight()), holder.slots().size(),
                    then.size(), costs.sum(holder.slots()), costs.sum(then), 100.0 * costs.sum(then) / total);
        }).toList();
    }

    private List<Map<String, Object>> shares(Survey survey, List<Holder> holders, SlotCosts costs, Plan plan) {
        return sharesOf(holders, costs, plan).stream().map(share -> {
            Map<String, Object> facts = new LinkedHashMap<>();
            facts.put("id", share.id());
            facts.put("address", survey.name(share.id()));
            facts.put("weight", Double.valueOf(share.weight()));
            facts.put("slots", share.slots());
            facts.put("slotsThen", share.slotsThen());
            if (measure != Measure.SLOTS) {
                facts.put(measure.toString(), share.cost());
                facts.put(measure + "Then", share.costThen());
            }
            return facts;
        }).toList();
    }
}
