package io.granary.modules.search;

import io.granary.modules.search.rows.Aggregation;
import io.granary.modules.search.rows.LateFields;
import io.granary.modules.search.rows.MergedDocuments;
import io.granary.modules.search.rows.ReplyForm;
import io.granary.modules.search.rows.Step;
import io.granary.resp.Frame;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.RowMemory;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;

/**
 * Chooses how a node gets the rows of a reply from all shards.
 *
 * <p>Each shard has to send all rows that may be on the page, so also those before it. For a first page these are few, and the shards send
 * them with their fields: one round trip. For a deep page, or if the fields have no room in the heap, the shards first send only keys and
 * the values that decide on the order. Then a {@link PageReader} gets the fields of the page. A key may change between the two rounds. Its
 * row then has the new fields at the old place, or is left out if the key has gone.
 */
final class Paging {

    /** The option with which shards leave the {@link LateFields} out of their rows. */
    static final String KEYS_ONLY = "_KEYSONLY";

    /** A page is deep if it ends after this row. */
    private static final int SHALLOW_ROWS_MAX = 1000;

    private Paging() {}

    /** Starts the steps that run on the rows of all shards. */
    @FunctionalInterface
    interface Start {
        Aggregation of(List<Step> steps, MergedDocuments documents, ReplyForm form);
    }

    static boolean isDeep(long offset, long rows) {
        return offset + rows > SHALLOW_ROWS_MAX;
    }

    static boolean isDeep(List<Step> steps) {
        return steps.stream().anyMatch(step -> step instanceof Step.Limit(long offset, long count) && isDeep(offset, count));
    }

    /** Whether a request for fewer fields may succeed. */
    static boolean lacksRoom(CommandException failure) {
        return failure.text().startsWith(NodeSearch.TOO_LONG) || failure.text().startsWith("OOM");
    }

    /** Writes a reply in one round or in two. */
    static void write(ReplyWriter reply, boolean deep, Runnable inOneRound, Runnable inTwoRounds) {
        long mark = reply.buffer().mark();
        try {
            if (!deep) {
                inOneRound.run();
                return;
            }
        } catch (CommandException failure) {
            if (!lacksRoom(failure)) {
                throw failure;
            }
            reply.buffer().rewind(mark);
        }
        inTwoRounds.run();
    }

    /**
     * Writes the reply of FT.AGGREGATE or FT.HYBRID.
     *
     * @param merge gets what the shards have sent, and writes the reply
     */
    static void write(
            ReplyWriter reply, String index, List<Step> steps, JsonForm json, AllShards shards, RandomGenerator random,
            BiConsumer<List<Frame>, Start> merge) {
        Runnable inOneRound = () -> ask(shards, List.of(), merge,
                (merged, documents, form) -> new Aggregation(merged, documents, form, shards.share(), random));
        LateFields late = LateFields.of(steps);
        if (late.isEmpty()) {
            inOneRound.run();
            return;
        }
        write(reply, isDeep(steps), inOneRound, () -> ask(shards, List.of(KEYS_ONLY), merge, (_, documents, form) -> {
            int[] page = late.page(documents, shards.share(), random);
            documents.readLate(late, page, PageFields.of(index, late, json, documents.keys(page), shards));
            return new Aggregation(late.steps(), documents, form, shards.share(), random);
        }));
    }

    private static void ask(AllShards shards, List<String> options, BiConsumer<List<Frame>, Start> merge, Start start) {
        try (RowMemory memory = new RowMemory(shards.share())) {
            merge.accept(shards.search(options, memory), start);
        }
    }
}
