package io.granary.node.features.following.link;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.gossip.ClusterView;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.StoredLink.State;
import io.granary.slots.Slot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Finds the time up to which a standby is complete: that of the latest {@link Round} whose offsets the owners have confirmed.
 *
 * <p>WHY NO EARLIER WRITE IS MISSING. The time is taken before the first question is sent. Each slot has exactly one primary in the round,
 * which has answered under its lease. So its log contains each write to the slot that was acknowledged before that time, unless the active
 * site has lost it. Only the clock of this node is used.
 *
 * <p>The time is stored in the home slot together with a checkpoint of all slots: the number of each copy, and the last step of each owner. An
 * owner may lose changes later. So a take-over compares this checkpoint with the markers ({@link LostSite}), also on a runner that has never
 * reached the active site.
 */
final class Completeness {

    private static final String NAME = "-complete";
    private static final int ROUNDS_MAX = 64;

    private final LinkServices services;
    /** The rounds that the owners have not reached, oldest first. */
    @GuardedBy("this")
    private final List<Round> open = new ArrayList<>();
    /** The plan whose time this runner has read. Only for {@link #advance} and {@link #forget}. */
    private @Nullable FollowPlan read;
    private volatile long upToMs;

    Completeness(LinkServices services) {
        this.services = services;
    }

    /** The time; 0 if there is none, or this node is not the runner of a standby. */
    long upToMs() {
        return upToMs;
    }

    synchronized void heard(Round round) {
        Site site = services.following().site();
        if (site == null || services.following().state() != SiteState.STANDBY || !round.of(site).coversAllSlots()) {
            return;
        }
        if (open.size() == ROUNDS_MAX) {
            // a standby that is far behind reaches the old rounds first, so they only get sparser
            for (int i = ROUNDS_MAX - 1; i > 0; i -= 2) {
                open.remove(i);
            }
        }
        open.add(round.of(site));
    }

    /** This node is not the runner of a standby. */
    void forget() {
        read = null;
        upToMs = 0;
        synchronized (this) {
            open.clear();
        }
    }

    /** Stores a later time if the links have reached one. For one thread at a time. */
    void advance(FollowPlan plan, Collection<Link> links) throws IOException {
        if (!plan.equals(read)) {
            State found = stored(plan);
            upToMs = found == null ? 0 : found.offset();
            read = plan;
        }
        List<Applied> applied = links.stream().map(Link::applied).filter(Objects::nonNull).toList();
        Round reached = takeReached(applied);
        if (reached != null) {
            try (StoredLink stored = open()) {
                stored.write(state(plan, reached, applied));
            }
            upToMs = reached.askedMs();
        }
    }

    private synchronized @Nullable Round takeReached(List<Applied> applied) {
        for (int i = open.size() - 1; i >= 0; i--) {
            Round round = open.get(i);
            if (round.owners().stream().allMatch(primary -> applied.stream().anyMatch(link -> link.includes(primary)))) {
                open.subList(0, i + 1).clear();
                return round;
            }
        }
        return null;
    }

    private State state(FollowPlan plan, Round round, List<Applied> applied) {
        ClusterView view = services.view().get();
        long[] copyNumbers = new long[Slot.COUNT];
        StringJoiner lastSteps = new StringJoiner(" ");
        for (SiteReport primary : round.owners()) {
            Checkpoint checkpoint = applied.stream().filter(link -> link.includes(primary)).findFirst().orElseThrow().checkpoint();
            long[] previous = new long[Slot.COUNT];
            primary.slots().forEach(slot -> {
                copyNumbers[slot] = checkpoint.copyNumbers()[slot];
                previous[slot] = checkpoint.previous()[slot];
            });
            lastSteps.add(LastSteps.text(copyNumbers, previous, view));
        }
        return new State(plan.firstCopyNumber(), "", round.askedMs(), 0, List.of(), SlotCopies.text(copyNumbers), lastSteps.toString(), "");
    }

    /** A planned switch has left these slots complete up to a time. The plan of the copy is not in force yet. */
    void begin(long copyNumber, long timeMs, String slots, String lastSteps) throws IOException {
        try (StoredLink stored = open()) {
            stored.write(new State(copyNumber, "", timeMs, 0, List.of(), slots, lastSteps, ""));
        }
    }

    /** The stored checkpoint, with the time in place of the offset; null if the standby was never complete in this plan. */
    @Nullable State stored(FollowPlan plan) throws IOException {
        try (StoredLink stored = open()) {
            State found = stored.read();
            return found == null || found.copyNumber() != plan.firstCopyNumber() ? null : found;
        }
    }

    private StoredLink open() {
        return new StoredLink(services.commands().get(), Target.CLUSTER_HOME, NAME);
    }
}
