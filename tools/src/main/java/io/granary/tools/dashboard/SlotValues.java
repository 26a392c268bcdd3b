package io.granary.tools.dashboard;

import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.move.Measure;
import io.granary.tools.move.SlotCensus;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What each slot holds or costs, asked only while a page shows it. The answers serve all pages for a few seconds, so the nodes'
 * work does not grow with the number of pages.
 */
final class SlotValues implements Route {

    private static final long FRESH_NS = 4_000_000_000L;
    /** Counters that were read longer ago say nothing about the load now. */
    private static final long RECENT_NS = 20_000_000_000L;
    private static final long SAMPLE_MS = 1000;
    private static final double NS_PER_SECOND = 1e9;

    /** @param slots one number for each slot: keys, bytes, or microseconds per second */
    record Document(long[] slots, String notice) {}

    private record Reading(SlotCosts costs, Document document, long atNs) {}

    private final Access access;
    private final Supplier<Picture> picture;
    private final Map<Measure, Reading> readings = new EnumMap<>(Measure.class);

    SlotValues(Access access, Supplier<Picture> picture) {
        this.access = access;
        this.picture = picture;
    }

    @Override
    public synchronized Document answer(Map<String, String> parameters) throws IOException {
        Measure measure = Arrays.stream(Measure.values())
                .filter(each -> each.toString().equals(parameters.get("by"))).findFirst()
                .orElseThrow(() -> new IllegalArgumentException("by is one of " + Arrays.toString(Measure.values())));
        @Nullable Reading last = readings.get(measure);
        if (last == null || System.nanoTime() - last.atNs() > FRESH_NS) {
            last = read(measure, last);
            readings.put(measure, last);
        }
        return last.document();
    }

    private Reading read(Measure measure, @Nullable Reading last) throws IOException {
        Picture now = picture.get();
        List<NodeReport> owners = now.owners().stream().map(node -> node.report(now.topology(), List.of())).toList();
        if (measure != Measure.KEYS) {
            requireStatistics(owners, measure);
        }
        List<String> notices = new ArrayList<>();
        SlotCensus census = new SlotCensus(access, notices::add);
        if (measure != Measure.LOAD) {
            SlotCosts costs = census.take(owners, measure);
            return new Reading(costs, document(costs, null, 1, notices), System.nanoTime());
        }
        if (last == null || System.nanoTime() - last.atNs() > RECENT_NS) {
            last = new Reading(census.take(owners, measure), new Document(new long[0], ""), System.nanoTime());
            Deadline.pause(SAMPLE_MS);
        }
        SlotCosts costs = census.take(owners, measure);
        long nowNs = System.nanoTime();
        return new Reading(costs, document(costs, last.costs(), (nowNs - last.atNs()) / NS_PER_SECOND, notices), nowNs);
    }

    private static Document document(SlotCosts costs, @Nullable SlotCosts before, double seconds, List<String> notices) {
        long[] slots = new long[Slot.COUNT];
        for (int slot = 0; slot < slots.length; slot++) {
            slots[slot] = before == null ? costs.of(slot) : Math.round(Math.max(0, costs.of(slot) - before.of(slot)) / seconds);
        }
        return new Document(slots, String.join("; ", notices));
    }

    /** Without CLUSTER SLOT-STATS, the CLI would ask for the size of every key, which is too much work for a page. */
    private void requireStatistics(List<NodeReport> owners, Measure measure) throws IOException {
        for (NodeReport owner : owners) {
            try (Connection connection = Connection.open(owner.address(), access)) {
                connection.call("CLUSTER", "SLOT-STATS", "SLOTSRANGE", 0, 0);
            } catch (ErrorReply refused) {
                throw new IOException("node " + owner.address() + " (" + owner.version() + ") does not tell the " + measure
                        + " of its slots: " + refused.getMessage(), refused);
            }
        }
    }
}
