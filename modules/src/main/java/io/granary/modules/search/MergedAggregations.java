package io.granary.modules.search;

import io.granary.modules.search.expression.Value;
import io.granary.modules.search.rows.AggregateReply;
import io.granary.modules.search.rows.Aggregation;
import io.granary.modules.search.rows.Aggregation.Outcome;
import io.granary.modules.search.rows.Cursor;
import io.granary.modules.search.rows.Cursors;
import io.granary.modules.search.rows.DividedSteps;
import io.granary.modules.search.rows.MergedDocuments;
import io.granary.modules.search.rows.MergedDocuments.Merged;
import io.granary.modules.search.rows.NeededFields;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.schema.Words;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The replies of FT.AGGREGATE over several nodes, and the cursors of these requests. From any thread. */
public final class MergedAggregations implements AutoCloseable {

    /** What a node sends beside the rows: three lists of names, three numbers. */
    static final int ENTRIES = 6;

    private final LongSupplier firstNumber;
    /** By the name of the index. */
    private final Map<String, Cursors> cursors = new HashMap<>();

    /**
     * Creates the cursors of a node.
     *
     * @param firstNumber is added to the identifier of each cursor, so that the nodes have different ones
     */
    public MergedAggregations(LongSupplier firstNumber) {
        this.firstNumber = firstNumber;
    }

    /** Refuses a request with a mistake in its options, before any node is asked. */
    public static void check(Request request) {
        if (request.count() < 3) {
            throw new CommandException("No query string provided");
        }
        AggregateOptions.parse(Words.of(request, 3));
    }

    /**
     * Writes the reply, or its first part.
     *
     * @param request that of the client
     */
    public void begin(
            Request request, Definition definition, AllShards shards, ReplyWriter reply, RandomGenerator random, LongSupplier unixMs) {
        AggregateOptions options = AggregateOptions.parse(Words.of(request, 3));
        options.query.requireFormat(reply, definition);
        if (options.withCursor) {
            long nowMs = unixMs.getAsLong();
            synchronized (this) {
                cursors.values().removeIf(each -> each.areClosed(nowMs));
                cursors(definition.name()).requireRoom(nowMs);
            }
        }
        // a shard of version 0.7.0 sends documents, which cannot be merged with the states of other shards
        if (!DividedSteps.needStates(options.steps)
                || !merge(options, definition, shards.within(PartialAggregation.STATES), reply, random, unixMs)) {
            merge(options, definition, shards, reply, random, unixMs);
        }
    }

    /** Returns false, and writes nothing, if only some of the shards have sent the states of reducers. */
    private boolean merge(
            AggregateOptions options, Definition definition, AllShards shards, ReplyWriter reply, RandomGenerator random,
            LongSupplier unixMs) {
        boolean[] uniform = {true};
        Paging.write(reply, definition.name(), options.steps, options.query.formOfShards(), shards, random, (parts, start) -> {
            List<Part> read = parts.stream().map(Part::of).toList();
            boolean states = read.getFirst().hasStates();
            uniform[0] = read.stream().allMatch(part -> part.hasStates() == states);
            if (uniform[0]) {
                DividedSteps steps = DividedSteps.of(options.steps, read.stream().anyMatch(part -> part.nearest >= 0), states);
                Aggregation aggregation = start.of(
                    steps.merged(), documents(read, definition, steps.grouped()), new AggregateReply(options.query.expands));
                begin(aggregation, options, definition, reply, random, unixMs.getAsLong());
            }
        });
        return uniform[0];
    }

    private void begin(
            Aggregation aggregation, AggregateOptions options, Definition definition, ReplyWriter reply, RandomGenerator random,
            long nowMs) {
        if (!options.withCursor) {
            try (aggregation) {
                write(aggregation, Long.MAX_VALUE, reply, random, nowMs);
            }
            return;
        }
        Open open = new Open(definition.name(), new Cursor(aggregation, options.partRows, options.idleMaxMs));
        writePart(open, 0, options.partRows, reply, random, nowMs);
    }

    /** A cursor that no other client can read at the moment. */
    private record Open(String index, Cursor cursor) {}

    private Cursors cursors(String index) {
        return cursors.computeIfAbsent(index, _ -> new Cursors());
    }

    /**
     * FT.CURSOR READ.
     *
     * @param indexes those that the user may read. As in Redis, the name in the request does not matter
     */
    public void read(Request request, Collection<String> indexes, ReplyWriter reply, RandomGenerator random, long nowMs) {
        long id = Arguments.integer(request, 3, AggregateCommands.CURSOR_NOT_FOUND);
        Words options = Words.of(request, 4);
        int rows = AggregateCommands.rowsToRead(options);
        Open open = take(id, indexes, nowMs);
        if (open == null) {
            throw AggregateCommands.CURSOR_NOT_FOUND;
        }
        writePart(open, id, rows == 0 ? open.cursor.rows() : rows, reply, random, nowMs);
    }

    /** FT.CURSOR DEL, as {@link #read}. */
    public void delete(Request request, Collection<String> indexes, ReplyWriter reply, long nowMs) {
        Open open = take(Arguments.integer(request, 3, AggregateCommands.CURSOR_DOES_NOT_EXIST), indexes, nowMs);
        if (open == null) {
            throw AggregateCommands.CURSOR_DOES_NOT_EXIST;
        }
        open.cursor.aggregation().close();
        reply.ok();
    }

    private synchronized @Nullable Open take(long id, Collection<String> indexes, long nowMs) {
        for (String index : indexes) {
            Cursors ofIndex = cursors.get(index);
            Cursor found = ofIndex == null ? null : ofIndex.take(id - firstNumber.getAsLong(), nowMs);
            if (found != null) {
                return new Open(index, found);
            }
        }
        return null;
    }

    /** @param known the identifier of the cursor; 0 if it is new */
    private void writePart(Open open, long known, long rows, ReplyWriter reply, RandomGenerator random, long nowMs) {
        Cursor cursor = open.cursor;
        reply.array(2);
        Outcome outcome;
        try {
            outcome = write(cursor.aggregation(), rows, reply, random, nowMs);
        } catch (RuntimeException failure) {
            cursor.aggregation().close();
            throw failure;
        }
        long id = known;
        if (outcome == Outcome.LAST) {
            cursor.aggregation().close();
            id = 0;
        } else {
            synchronized (this) {
                if (known == 0) {
                    id = firstNumber.getAsLong() + cursors(open.index).add(cursor, nowMs, random);
                } else {
                    cursors(open.index).put(known - firstNumber.getAsLong(), cursor, nowMs);
                }
            }
        }
        reply.integer(id);
    }

    /** Writes rows in one step: no client waits for this thread. */
    static Outcome write(Aggregation aggregation, long rows, ReplyWriter reply, RandomGenerator random, long nowMs) {
        Outcome outcome = aggregation.write(reply, rows, random, nowMs);
        while (outcome == Outcome.PAUSED) {
            outcome = aggregation.write(reply, rows, random, nowMs);
        }
        return outcome;
    }

    @Override
    public synchronized void close() {
        cursors.values().forEach(Cursors::close);
        cursors.clear();
    }

    // -- what nodes have sent

    /** The reply of a node, as {@link PartialAggregation} writes it. */
    private record Part(List<String> computed, NeededFields needed, long nearest, long unread, List<Frame> rows) {

        static Part of(Frame frame) {
            if (!(frame instanceof Frame.Array(var items)) || items.size() < ENTRIES) {
                throw ValueFrames.malformed();
            }
            return new Part(ValueFrames.names(items.get(0)), MergedAggregations.needed(items), ValueFrames.number(items.get(4)),
                    ValueFrames.number(items.getLast()), items.subList(ENTRIES - 1, items.size() - 1));
        }

        boolean hasStates() {
            return nearest == PartialAggregation.WITH_STATES;
        }
    }

    /** Reads what the rows of a node have: the entries after the first one. */
    static NeededFields needed(List<Frame> items) {
        return new NeededFields(ValueFrames.names(items.get(1)), ValueFrames.names(items.get(2)), ValueFrames.number(items.get(3)) != 0);
    }

    /** A row and its place among all rows. */
    private record Placed(double place, Merged row) {

        static Placed of(Frame frame, NeededFields needed) {
            if (!(frame instanceof Frame.Array(var items)) || !(ValueFrames.read(items.getFirst()) instanceof Value.Number(double place))) {
                throw ValueFrames.malformed();
            }
            return new Placed(place, ValueFrames.read(items, 1, needed));
        }
    }

    private static MergedDocuments documents(List<Part> parts, Definition definition, boolean grouped) {
        // a node without documents may not know the names of distances
        Part most = parts.stream().max(Comparator.comparingInt(part -> part.rows.size())).orElseThrow();
        List<Placed> rows = new ArrayList<>();
        long unread = 0;
        for (Part part : parts) {
            unread += part.unread;
            part.rows.forEach(row -> rows.add(Placed.of(row, part.needed)));
        }
        rows.sort(Comparator.comparingDouble(Placed::place));
        List<Merged> merged = rows.stream().map(Placed::row).toList();
        if (most.nearest >= 0 && merged.size() > most.nearest) {
            merged = merged.subList(0, (int) most.nearest);
        }
        return new MergedDocuments(merged, most.computed, most.needed, definition, grouped, unread);
    }
}
