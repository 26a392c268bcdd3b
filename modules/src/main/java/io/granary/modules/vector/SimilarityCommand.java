package io.granary.modules.vector;

import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.modules.vector.filter.FilterExpression;
import io.granary.modules.vector.graph.ExactSearch;
import io.granary.modules.vector.graph.GraphHeader;
import io.granary.modules.vector.graph.GraphSearch;
import io.granary.modules.vector.graph.VectorGraph;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Group;
import io.granary.slots.command.Progress;
import io.granary.slots.command.SlotCall;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * VSIM: the elements whose vectors have nearly the same direction as a given one.
 *
 * <p>A search holds the lock of its slot, as every command does, so two event loops do not search the same vector set at once. Without the
 * lock, a search would need a copy of the vector set, or checks for cells that a writer frees at the same moment. Neither is worth it: a
 * search takes some tenths of a millisecond, and replicas can serve more of them. TRUTH takes much longer, and therefore runs in steps.
 */
public final class SimilarityCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.VECTOR_SET,
        Command.of("VSIM", "key <ELE | FP32 | VALUES> vector_or_element:string [WITHSCORES] [WITHATTRIBS] [COUNT num:integer]"
                                + " [EPSILON max_distance:double] [EF search-exploration-factor:integer] [FILTER expression:string]"
                                + " [FILTER-EF max-filtering-effort:integer] [TRUTH] [NOTHREAD]",
                        SimilarityCommand::search)
                .doc("8.0.0", "O(log(N)) where N is the number of elements in the vector set.",
                        "Returns the elements that are nearest to a vector.")
                .flags(READONLY)
                .keys(RO, ACCESS));

    private static final int STEPS_LIKE_A_DISTANCE = 16;

    private SimilarityCommand() {}

    /** A search with TRUTH between two of its steps. */
    private record EveryElement(ExactSearch search, SearchOptions options) implements Progress {}

    private static void search(SlotCall call) {
        if (call.progress() instanceof EveryElement begun) {
            VectorGraph graph = VectorSetValue.readAgain(call);
            if (graph == null || begun.search.fits(graph)) {
                compareAll(call, graph, begun);
                return;
            }
        }
        VectorGraph graph = VectorSetValue.read(call);
        if (graph == null) {
            call.reply().array(0);
            return;
        }
        boolean ofElement = call.is(2, "ELE");
        InputVector input = ofElement ? ofElement(call, graph) : InputVector.of(call, 2);
        float[] unit = ofElement ? input.components() : unit(graph, input.components());
        SearchOptions options = SearchOptions.of(call, input.next());
        int candidates = Math.min(Math.clamp(options.count, options.candidates, AddOptions.CANDIDATES_MAX), graph.size());
        int wanted = (int) Math.min(options.count, candidates);
        if (options.exact) {
            compareAll(call, graph, new EveryElement(new ExactSearch(graph, unit, wanted), options));
            return;
        }
        GraphSearch.Filter filter = filter(graph, options.filter);
        reply(call, graph, options, filter == null
                ? graph.nearest(unit, wanted, candidates)
                : graph.nearest(unit, candidates, filter, options.filterEffort()));
    }

    /** Takes the next steps of a search with TRUTH. The vector set is null if it was deleted meanwhile. */
    private static void compareAll(SlotCall call, @Nullable VectorGraph graph, EveryElement begun) {
        if (graph == null) {
            call.reply().array(0);
            return;
        }
        GraphSearch.Filter filter = filter(graph, begun.options.filter);
        long[] found = begun.search.step(graph, filter);
        while (found == null) {
            if (begun.search.mayPause()) {
                call.pause(begun);
            }
            found = begun.search.step(graph, filter);
        }
        reply(call, graph, begun.options, found);
    }

    private static GraphSearch.@Nullable Filter filter(VectorGraph graph, @Nullable FilterExpression expression) {
        return expression == null ? null : new AttributeFilter(graph, expression, 1 + expression.steps() / STEPS_LIKE_A_DISTANCE);
    }

    /** Accepts the elements whose attributes match an expression. */
    private record AttributeFilter(VectorGraph graph, FilterExpression expression, int cost) implements GraphSearch.Filter {

        @Override
        public boolean accepts(long element) {
            int length = graph.attributesLengthOf(element);
            return length > 0 && expression.matches(graph.memory(), graph.attributesOf(element), length);
        }
    }

    private static InputVector ofElement(SlotCall call, VectorGraph graph) {
        int number = graph.find(call.request().bytes(), call.request().offset(3), call.request().length(3));
        if (number < 0) {
            throw new CommandException("ERR element not found in set");
        }
        // The rounding of the components has changed the length, on which the scores depend.
        float[] stored = graph.unit(number);
        return new InputVector(InputVector.unit(stored, InputVector.norm(stored)), 4);
    }

    /** The vector with the dimension of the set and the length 1. */
    private static float[] unit(VectorGraph graph, float[] components) {
        GraphHeader header = graph.header();
        float[] vector = components;
        if (header.form().inputDimension() > 0 && vector.length != header.form().dimension()) {
            VectorCommands.requireInput(vector.length, header);
            vector = graph.project(vector);
        }
        if (vector.length != header.form().dimension()) {
            throw VectorCommands.dimensionMismatch(vector.length, header);
        }
        return InputVector.unit(vector, InputVector.norm(vector));
    }

    private static void reply(SlotCall call, VectorGraph graph, SearchOptions options, long[] found) {
        int count = 0;
        while (count < found.length && count < options.count && GraphSearch.distance(found[count]) / 2 <= options.distanceMax) {
            count++;
        }
        boolean resp3 = call.reply().resp3();
        int facts = (options.withScores ? 1 : 0) + (options.withAttributes ? 1 : 0);
        if (resp3 && facts > 0) {
            call.reply().map(count);
        } else {
            call.reply().array(count * (1L + facts));
        }
        for (int i = 0; i < count; i++) {
            int number = GraphSearch.number(found[i]);
            VectorReadCommands.replyName(call, graph, number);
            if (resp3 && facts == 2) {
                call.reply().array(2);
            }
            if (options.withScores) {
                call.reply().dbl(1 - GraphSearch.distance(found[i]) / 2.0);
            }
            if (options.withAttributes) {
                VectorReadCommands.replyAttributes(call, graph, number);
            }
        }
    }
}
