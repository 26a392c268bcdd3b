package io.granary.modules.search;

import io.granary.resp.Frame;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapShare;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Gets the rows of a page from the shards. It asks for a batch of keys at a time, so a page may be larger than the heap. */
final class PageReader {

    /** The rows of a batch should take about this much of the heap. The size of the previous batch tells how many these are. */
    private static final long BATCH_BYTES = 1 << 20;

    private static final int FIRST_KEYS = 100;
    private static final int KEYS_MAX = 10_000;

    /** The keys are arguments of a request, whose size is limited. */
    private static final int KEY_BYTES_MAX = 1 << 18;

    private final List<String> keys;
    private final HeapShare share;
    private final BiFunction<List<String>, RowMemory, List<Frame>> ask;
    private final Map<String, Frame> rows = new HashMap<>();
    private int batchKeys = FIRST_KEYS;

    /** The position after the present batch. */
    private int end;

    /** @param ask asks the shards for some keys. Each list in their replies is a row, and begins with its key */
    PageReader(List<String> keys, HeapShare share, BiFunction<List<String>, RowMemory, List<Frame>> ask) {
        this.keys = keys;
        this.share = share;
        this.ask = ask;
    }

    /** Takes the row at a position after those of earlier calls. Returns null if no shard finds its key any more. */
    @Nullable Frame take(int position) {
        while (position >= end) {
            read(position);
        }
        return rows.remove(keys.get(position));
    }

    private void read(int first) {
        List<String> batch = batch(first);
        rows.clear();
        try (RowMemory memory = new RowMemory(share)) {
            ask.apply(batch, memory).stream().flatMap(part -> part.items().stream()).filter(Frame.Array.class::isInstance)
                    .forEach(row -> rows.put(row.items().getFirst().text(), row));
            end = first + batch.size();
            batchKeys = Math.clamp(batch.size() * BATCH_BYTES / Math.max(1, memory.used()), 1, KEYS_MAX);
        } catch (CommandException failure) {
            if (batch.size() == 1 || !Paging.lacksRoom(failure)) {
                throw failure;
            }
            batchKeys = batch.size() / 2;
        }
    }

    private List<String> batch(int first) {
        int next = first;
        long bytes = 0;
        while (next < keys.size() && next - first < batchKeys && bytes < KEY_BYTES_MAX) {
            bytes += keys.get(next++).length();
        }
        return keys.subList(first, next);
    }
}
