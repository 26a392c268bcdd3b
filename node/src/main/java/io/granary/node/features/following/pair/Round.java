package io.granary.node.features.following.pair;

import io.granary.node.features.following.Site;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.List;

/**
 * The replies of the other site's nodes to one poll.
 *
 * @param askedMs the time of this node before it sent the first request
 * @param reports one for each node that has replied, even if it belongs to no pair or to another one
 */
record Round(long askedMs, List<SiteReport> reports) {

    /** The replies of the nodes that belong to the pair. */
    Round of(Site site) {
        return new Round(askedMs, reports.stream().filter(report -> report.isOf(site)).toList());
    }

    /** The replies of the primaries that own slots. */
    List<SiteReport> owners() {
        return reports.stream().filter(report -> !report.slots().isEmpty()).toList();
    }

    /** Whether each slot has exactly one owner among the replies. */
    boolean coversAllSlots() {
        return reports.stream().mapToInt(report -> report.slots().size()).sum() == Slot.COUNT
                && reports.stream().map(SiteReport::slots).reduce(SlotSet.EMPTY, SlotSet::plus).equals(SlotSet.ALL);
    }
}
