package io.granary.node.features.search;

import io.granary.modules.search.DocumentCommands;
import io.granary.modules.search.index.Indexes;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.NodeFeature;
import io.granary.node.info.InfoSection;
import io.granary.node.info.Section;
import io.granary.node.info.Section.Shown;
import io.granary.node.network.EventLoops;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.shared.SharedIndexes;
import io.granary.node.system.Clock;
import io.granary.slots.command.Command;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/** The periodic work on the search indexes that lie in one slot. A node has these with and without a cluster. */
public final class LocalIndexes implements NodeFeature {

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Supplier<EventLoops> loops;
    private final Supplier<BackgroundCommands> background;
    private final Clock clock;
    private final LinkFile links;
    private final SharedIndexes ofCluster;

    /**
     * @param background makes what deletes temporary indexes
     * @param links of the indexes in databases whose keys lie in one slot
     */
    public LocalIndexes(
            Keyspace keyspace, NodeCondition condition, Supplier<EventLoops> loops, Supplier<BackgroundCommands> background, Clock clock,
            LinkFile links, SharedIndexes ofCluster) {
        this.keyspace = keyspace;
        this.condition = condition;
        this.loops = loops;
        this.background = background;
        this.clock = clock;
        this.links = links;
        this.ofCluster = ofCluster;
    }

    @Override
    public List<Command<NodeCall>> commands() {
        return new DocumentCommands(name -> Definitions.find(ofCluster, name)).table();
    }

    @Override
    public List<InfoSection> sections() {
        // the count visits all slots, so only its name shows the section
        return List.of(new Section("Search", Shown.BY_NAME, out -> out.field("search_number_of_indexes", count())));
    }

    private long count() {
        return ofCluster.present().indexes().size() + bySlot(keyspace, 0).values().stream().mapToLong(Indexes::count).sum();
    }

    /** The indexes of a database. This takes no lock, so an index that has just been created may be missing. */
    static Map<Integer, Indexes> bySlot(Keyspace keyspace, int database) {
        Map<Integer, Indexes> found = new TreeMap<>();
        int first = keyspace.numbers().homeSlot(database);
        int end = keyspace.numbers().areDistributed(database) ? keyspace.slots() : first + 1;
        for (int slot = first; slot < end; slot++) {
            SlotStore store = keyspace.storeIfPresent(database, slot);
            if (store != null && store.follower() instanceof Indexes indexes) {
                found.put(slot, indexes);
            }
        }
        return found;
    }

    @Override
    public void report(ProblemReport report) {
        List<String> unfit = new ArrayList<>();
        for (int database = 0; database < keyspace.databases() && keyspace.events().areFollowed(); database++) {
            bySlot(keyspace, database).values().forEach(indexes -> unfit.addAll(indexes.unfit()));
        }
        reportUnfit(unfit, report);
    }

    static void reportUnfit(List<String> names, ProblemReport report) {
        if (!names.isEmpty()) {
            String first = names.getFirst().replaceAll("[^ -~]", "?");
            report.add(Problem.of(ProblemCode.MEMORY_SCARCE, Effect.AT_RISK, "has no memory for the search index " + first
                    + (names.size() > 1 ? " and " + (names.size() - 1) + " more" : "")).fact("indexes", names.size()));
        }
    }

    @Override
    public void schedule(Tasks tasks) {
        BackgroundCommands commands = background.get();
        tasks.onEnd(links::close);
        tasks.onEnd(commands::close);
        tasks.every(IndexUpkeep.PERIOD_MS, "search indexes", new IndexUpkeep(keyspace, condition, loops.get(), clock, links)::tick);
        tasks.every(
                TemporaryIndexes.PERIOD_MS, "temporary search indexes", new TemporaryIndexes(keyspace, condition, commands, clock)::tick);
    }
}
