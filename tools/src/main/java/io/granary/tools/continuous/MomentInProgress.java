package io.granary.tools.continuous;

import io.granary.slots.SlotSet;
import io.granary.tools.continuous.Moment.Share;
import io.granary.tools.continuous.Owners.Claim;
import io.granary.tools.continuous.Owners.Move;
import java.util.ArrayList;
import java.util.List;

/**
 * A moment for which not all slots have been found yet. Usually the first answers of the nodes contain all slots. A slot has no owner
 * while it moves to another primary, and during a failover. Then its next owner counts, up to the offset that it tells first.
 *
 * <p>The offset at which a new primary has taken over would be nearer to the moment, but it is not safe. Between two answers, a slot may
 * leave the shard before the failover and return after it. Then the former log lacks its keys, and not even the config epochs show this.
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
     */
    void add(Owners owners, long askedLateMs) {
        lateMs = Math.max(lateMs, askedLateMs);
        for (Claim claim : owners.claims()) {
            addShare(claim.primary().id(), claim.primary().offset(), claim.slots());
        }
        for (Move earlier : moves) {
            owners.moves().stream().filter(now -> now.isSameAs(earlier) && missing.contains(now.slot())).findFirst().ifPresent(now -> {
                addShare(earlier.source().id(), earlier.source().offset(), SlotSet.of(now.slot()));
                now.targets().forEach(target -> shares.add(new Share(target.id(), target.offset(), SlotSet.of(now.slot()), true)));
            });
        }
        moves = owners.moves();
    }

    /** Lets a log count for those of these slots that are missing. */
    private void addShare(String id, long offset, SlotSet slots) {
        if (slots.intersects(missing)) {
            shares.add(new Share(id, offset, slots.and(missing)));
            missing = missing.minus(slots);
        }
    }
}
