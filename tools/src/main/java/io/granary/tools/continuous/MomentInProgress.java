package io.granary.tools.continuous;

import io.granary.slots.SlotSet;
import io.granary.tools.continuous.Journal.Succession;
import io.granary.tools.continuous.Moment.Share;
import io.granary.tools.continuous.Owners.Claim;
import io.granary.tools.continuous.Owners.Move;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A moment for which not all slots have been found yet. Usually the first answers of the nodes contain all slots. A slot has no owner
 * while it moves to another primary, and during a failover. No client can write to the slot meanwhile, so the next owner can tell its data
 * at this moment.
 *
 * <p>If the keys of a slot move one by one, the answer of the source counts together with the next answer of the target. So a key that
 * moves in between is in both answers, and not in none. If the move has ended in between, the new owner has all keys.
 */
final class MomentInProgress {

    private final long at;
    private final List<Share> shares = new ArrayList<>();
    private SlotSet missing = SlotSet.ALL;
    private long lateMs;
    /** Those of the last answers. */
    private List<Move> moves = List.of();
    /**
     * The nodes that were replicas after this moment, and the slots that their primaries had all the time. If one of them is a primary
     * later, it has taken over these slots after this moment.
     */
    private final Map<String, SlotSet> replicas = new HashMap<>();

    MomentInProgress(long at) {
        this.at = at;
    }

    long at() {
        return at;
    }

    boolean isComplete() {
        return missing.isEmpty();
    }

    SlotSet missing() {
        return missing;
    }

    Moment result() {
        return new Moment(at, lateMs, List.copyOf(shares));
    }

    /**
     * Takes the next answers of the nodes.
     *
     * @param askedLateMs how much later than the moment the answers were complete
     * @param before the moment before this one, or null
     */
    void add(Owners owners, long askedLateMs, @Nullable Moment before) {
        // also after a failover, because the former owner may have lived on for a while
        lateMs = Math.max(lateMs, askedLateMs);
        for (Claim claim : owners.claims()) {
            NodeAnswer primary = claim.primary();
            SlotSet inherited = replicas.remove(primary.nodeId());
            Succession succession = inherited != null && before != null ? takeOver(primary, inherited, before) : null;
            if (inherited != null && succession != null) {
                addShare(succession.previousId(), succession.until(), claim.slots().and(inherited));
            }
            addShare(primary.id(), primary.offset(), claim.slots());
        }
        for (Move earlier : moves) {
            owners.moves().stream().filter(now -> now.isSameAs(earlier) && missing.contains(now.slot())).findFirst().ifPresent(now -> {
                addShare(earlier.source().id(), earlier.source().offset(), SlotSet.of(now.slot()));
                now.targets().forEach(target -> shares.add(new Share(target.id(), target.offset(), SlotSet.of(now.slot()), true)));
            });
        }
        moves = owners.moves();
        owners.replicas().forEach((id, slots) -> replicas.merge(id, slots, SlotSet::and));
    }

    /** Lets a log count for those of these slots that are missing. */
    private void addShare(String id, long offset, SlotSet slots) {
        if (slots.intersects(missing)) {
            shares.add(new Share(id, offset, slots.and(missing)));
            missing = missing.minus(slots);
        }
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
