package io.granary.tools.continuous;

import io.granary.slots.SlotSet;
import io.granary.tools.continuous.Journal.Succession;
import io.granary.tools.continuous.Moment.Share;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A moment for which not all slots have been found yet. Usually the first answers of the nodes contain all slots. A slot has no owner
 * while it moves to another primary, and during a failover. No client can write to the slot meanwhile, so the next owner can tell its data
 * at this moment.
 *
 * <p>If the keys of a slot move one by one (CLUSTER SETSLOT), the target has a part of them. It is asked again after the source. So a
 * key that moves in between is in both answers, and not in none.
 */
final class MomentInProgress {

    private final long at;
    private final List<Share> shares = new ArrayList<>();
    private SlotSet missing = SlotSet.ALL;
    /** Whether the targets of keys that move one by one were asked after all other nodes, or there are none. */
    private boolean arrived;
    private long lateMs;
    /** The nodes that were replicas after this moment. If one of them is a primary later, it has taken over after this moment. */
    private final Set<String> replicas = new HashSet<>();

    MomentInProgress(long at) {
        this.at = at;
    }

    long at() {
        return at;
    }

    boolean isComplete() {
        return missing.isEmpty() && arrived;
    }

    Moment result() {
        return new Moment(at, lateMs, List.copyOf(shares));
    }

    /**
     * Takes the answers of the nodes. If two nodes claim a slot, the higher config epoch wins.
     *
     * @param askedLateMs how much later than the moment the answers were complete
     * @param before the moment before this one, or null
     */
    void add(List<NodeAnswer> answers, long askedLateMs, @Nullable Moment before) {
        List<NodeAnswer> primaries = answers.stream().filter(NodeAnswer::primary)
                .sorted(Comparator.comparingLong(NodeAnswer::configEpoch).reversed()).toList();
        if (missing.isEmpty()) {
            primaries.stream().filter(primary -> !primary.arriving().isEmpty())
                    .forEach(primary -> shares.add(new Share(primary.id(), primary.offset(), primary.arriving(), true)));
            arrived = true;
            return;
        }
        for (NodeAnswer primary : primaries) {
            SlotSet found = primary.slots().and(missing);
            if (found.isEmpty()) {
                continue;
            }
            missing = missing.minus(found);
            Succession succession = replicas.contains(primary.nodeId()) && before != null ? takeOver(primary, found, before) : null;
            if (succession != null) {
                shares.add(new Share(succession.previousId(), succession.until(), found));
            } else {
                shares.add(new Share(primary.id(), primary.offset(), found));
            }
            // also after a failover, because the former owner may have lived on for a while
            lateMs = Math.max(lateMs, askedLateMs);
        }
        arrived = missing.isEmpty() && primaries.stream().allMatch(primary -> primary.arriving().isEmpty());
        answers.stream().filter(answer -> !answer.primary()).forEach(answer -> replicas.add(answer.nodeId()));
    }

    /**
     * Where the primary has taken over; null if its log does not continue that of the owner of these slots at the moment before. There may
     * have been other primaries since that moment, and their writes count.
     */
    private static @Nullable Succession takeOver(NodeAnswer primary, SlotSet slots, Moment before) {
        boolean continues = before.shares().stream()
                .anyMatch(share -> share.slots().intersects(slots) && primary.successionOf(share.id()) != null);
        return continues ? primary.successions().getFirst() : null;
    }
}
