package io.granary.node.features.search;

import io.granary.gossip.ClusterView;
import io.granary.modules.search.ClusterStatistics;
import io.granary.modules.search.NodeSearch;
import io.granary.modules.search.schema.Definition;
import io.granary.node.fault.NodeThreads;
import io.granary.node.shards.Shards;
import io.granary.node.shards.SlotQuestion;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.NameFilter;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.HeapShare;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Deletes indexes over all slots with the option TEMPORARY, and their keys, after no client has used them for too long. The owner of the
 * slot to which the name of the index belongs does so. It asks all shards, because each of them knows other writes.
 */
final class ForgottenIndexes {

    private static final long PERIOD_MS = 1000;
    private static final long TIMEOUT_MS = 5000;
    private static final SlotQuestion ALL_KEYS = new SlotQuestion(SlotSet.ALL, false, NameFilter.ALL);

    private final Definitions definitions;
    private final Supplier<List<Definition>> temporary;
    private final Supplier<@Nullable ClusterView> view;
    private final Shards shards;
    private final HeapShare share;
    private final Clock clock;
    private final NodeThreads threads;
    private long nextMs;
    private volatile boolean checking;
    /** When an index can be forgotten at the earliest. Only the thread that checks uses this. */
    private final Map<Definition, Long> earliestMs = new HashMap<>();

    ForgottenIndexes(
            Definitions definitions, Supplier<List<Definition>> temporary, Supplier<@Nullable ClusterView> view, Shards shards,
            HeapShare share, Clock clock, NodeThreads threads) {
        this.definitions = definitions;
        this.temporary = temporary;
        this.view = view;
        this.shards = shards;
        this.share = share;
        this.clock = clock;
        this.threads = threads;
    }

    /** Checks whether indexes were forgotten, on a thread of its own. */
    void tick() {
        ClusterView now = view.get();
        if (checking || now == null || temporary.get().isEmpty() || clock.unixMs() < nextMs) {
            return;
        }
        nextMs = clock.unixMs() + PERIOD_MS;
        List<Definition> own = temporary.get().stream()
                .filter(definition -> now.isMine(Slot.of(definition.name().getBytes(StandardCharsets.ISO_8859_1)))).toList();
        if (!own.isEmpty()) {
            checking = true;
            threads.startVirtual("temporary-indexes", () -> {
                try {
                    earliestMs.keySet().retainAll(own);
                    own.forEach(this::check);
                } finally {
                    checking = false;
                }
            });
        }
    }

    private void check(Definition definition) {
        String name = definition.name();
        if (clock.unixMs() < earliestMs.getOrDefault(definition, 0L)) {
            return;
        }
        try (RowMemory memory = new RowMemory(share)) {
            long idleMs = ask(memory, NodeSearch.IDLE, name).stream().mapToLong(part -> Long.parseLong(part.text())).min().orElse(0);
            if (definition.isForgotten(idleMs)) {
                ask(memory, "FT.DROPINDEX", name, "DD");
                definitions.drop(definition);
            } else {
                earliestMs.put(definition, clock.unixMs() + definition.idleSecondsMax() * 1000L - idleMs);
            }
        } catch (CommandException _) {
            // a node does not answer; the next turn asks again
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private List<Frame> ask(RowMemory memory, String... words) throws InterruptedException {
        byte[][] request = Stream.of(words).map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toArray(byte[][]::new);
        return shards.ask(ALL_KEYS, request, ClusterStatistics.NONE, TIMEOUT_MS, memory);
    }
}
