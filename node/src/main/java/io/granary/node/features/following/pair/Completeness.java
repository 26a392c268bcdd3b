package io.granary.node.features.following.pair;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.gossip.ClusterView;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.Applied;
import io.granary.node.features.following.link.Checkpoint;
import io.granary.node.features.following.link.LastSteps;
import io.granary.node.features.following.link.Link;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.RunnerStore;
import io.granary.node.features.following.link.RunnerStore.CompleteCopy;
import io.granary.node.features.following.link.SlotCopies;
import io.granary.slots.Slot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * Determines the recovery point of a standby: the time of the latest {@link Round} whose offsets the owners have confirmed.
 *
 * <p>WHY NO EARLIER WRITE IS MISSING. The time is taken before the first request is sent. Each slot has exactly one primary in the round,
 * which has replied under its lease. Its log therefore contains each write to the slot that was acknowledged before that time, unless the
 * active site has lost it. Only the clock of this node is used.
 *
 * <p>The time is stored in the home slot together with a checkpoint of all slots: the number of each copy, and the last step of each owner.
 * An owner may lose changes later, so a take-over compares this checkpoint with the markers ({@link LostSite}), even on a runner that has
 * never reached the active site.
 */
final class Completeness {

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

    /** The recovery point; 0 if there is none, or this node is not the runner of a standby. */
    long upToMs() {
        return upToMs;
    }

    synchronized void onRound(Round round) {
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

    /** Called when this node is not the runner of a standby. */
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
            CompleteCopy found = stored(plan);
            upToMs = found == null ? 0 : found.upToMs();
            read = plan;
        }
        List<Applied> applied = links.stream().map(Link::applied).filter(Objects::nonNull).toList();
        Round reached = takeReached(applied);
        if (reached != null) {
            try (RunnerStore store = services.siteStore()) {
                store.write(state(plan, reached, applied));
            }
            upToMs = reached.askedMs();
        }
    }

    private synchronized @Nullable Round takeReached(List<Applied> applied) {
        for (int i = open.size() - 1; i >= 0; i--) {
            Round round = open.get(i);
            if (round.owners().stream().allMatch(primary -> applied.stream().anyMatch(primary::isIncludedIn))) {
                open.subList(0, i + 1).clear();
                return round;
            }
        }
        return null;
    }

    private CompleteCopy state(FollowPlan plan, Round round, List<Applied> applied) {
        ClusterView view = services.view().get();
        long[] copyNumbers = new long[Slot.COUNT];
        StringJoiner lastSteps = new StringJoiner(" ");
        for (SiteReport primary : round.owners()) {
            Checkpoint checkpoint = applied.stream().filter(primary::isIncludedIn).findFirst().orElseThrow().checkpoint();
            long[] previous = new long[Slot.COUNT];
            primary.slots().forEach(slot -> {
                copyNumbers[slot] = checkpoint.copyNumbers()[slot];
                previous[slot] = checkpoint.previous()[slot];
            });
            lastSteps.add(LastSteps.text(copyNumbers, previous, view));
        }
        return new CompleteCopy(plan.firstCopyNumber(), round.askedMs(), SlotCopies.text(copyNumbers), lastSteps.toString());
    }

    /** The stored checkpoint; null if the standby was never complete in this plan. */
    @Nullable CompleteCopy stored(FollowPlan plan) throws IOException {
        try (RunnerStore store = services.siteStore()) {
            return store.completeCopy(plan);
        }
    }
}
