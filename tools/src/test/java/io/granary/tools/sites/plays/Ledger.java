package io.granary.tools.sites.plays;

import static org.assertj.core.api.Assertions.fail;

import io.granary.node.simulation.Simulation;
import io.granary.slots.SlotSet;
import io.granary.tools.sites.Site;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * All that the applications have seen, and all events that excuse a missing write. There are only two excuses: {@code take-over --lost} has
 * stated the loss, or a site whose settings allow it has lost the write itself. All times are those of the simulator.
 */
final class Ledger {

    /** The standby's clock states the loss, and it may be so wrong. */
    private static final long CLOCK_ERROR_NANOS = TimeUnit.MILLISECONDS.toNanos(21);

    private final Map<Integer, Answer> acknowledged = new LinkedHashMap<>();
    private final Set<Integer> refused = new HashSet<>();
    /** The answers of the active sites. */
    private final List<Answer> answers = new ArrayList<>();
    /** What standbys and closed sites have shown, with its first reading. */
    private final Map<Content, Answer> copies = new LinkedHashMap<>();
    private final NavigableMap<Long, StatedLoss> losses = new TreeMap<>();
    private final List<OwnLoss> ownLosses = new ArrayList<>();
    private final List<ReplacedLoss> replacedLosses = new ArrayList<>();
    private int writes;
    private boolean evictions;

    /** What a site has answered to a write or a read. */
    record Answer(Place place, Site site, long epoch, long askedNanos, long answeredNanos, Content content) {

        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%s at %s in epoch %d, from %.6f to %.6f: %s", place, site, epoch, askedNanos / 1e9,
                    answeredNanos / 1e9, content);
        }
    }

    private record StatedLoss(long completeNanos, SlotSet incomplete) {

        /** The first writes are older than the pair, so each complete copy has them, also if it knows no time. */
        boolean covers(int number, Answer write) {
            return incomplete.contains(write.place.slot()) || (!Content.isFirst(number) && write.answeredNanos > completeNanos);
        }
    }

    private record OwnLoss(Site site, long nanos) {}

    private record ReplacedLoss(long epoch, long nanos) {

        boolean covers(Answer write, Answer later) {
            return later.epoch == epoch && nanos > write.askedNanos && nanos < later.answeredNanos;
        }
    }

    // ---- what happens ----

    int nextWrite() {
        return writes++;
    }

    void acknowledged(int number, Answer answer) {
        acknowledged.put(number, answer);
        answers.add(answer);
    }

    void refused(int number) {
        refused.add(number);
    }

    void readAtActiveSite(Answer answer) {
        answers.add(answer);
    }

    void readAtOtherSite(Answer answer) {
        copies.putIfAbsent(answer.content, answer);
    }

    /** An epoch has begun with {@code take-over --lost}. Only the first call for an epoch counts. */
    void lost(long epoch, long completeUpToMs, SlotSet incomplete) {
        long agoNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis() - completeUpToMs);
        losses.putIfAbsent(epoch, new StatedLoss(Simulation.nowNanos() - agoNanos - CLOCK_ERROR_NANOS, incomplete));
    }

    /** A fault has hit a site that does not promise to keep its writes. */
    void mayLoseWrites(Site site) {
        ownLosses.add(new OwnLoss(site, Simulation.nowNanos()));
    }

    /** The same for a replaced site. If it is cut off, it still answers in its old epoch, and only these answers are excused. */
    void mayLoseWritesOf(long epoch) {
        replacedLosses.add(new ReplacedLoss(epoch, Simulation.nowNanos()));
    }

    /** The sites are full caches, which may evict each key with a lifetime. */
    void mayEvict() {
        evictions = true;
    }

    // ---- questions ----

    boolean hasEvictions() {
        return evictions;
    }

    List<Integer> acknowledgedOf(Content content) {
        return content.writes().stream().filter(acknowledged::containsKey).toList();
    }

    boolean beganWithLoss(long epoch) {
        return losses.containsKey(epoch);
    }

    /** Whether a place may have all its keys, after all that has happened. */
    boolean isUnharmed(Place place) {
        return ownLosses.isEmpty() && !wasIncomplete(place, Long.MAX_VALUE);
    }

    boolean hasOwnLoss() {
        return !ownLosses.isEmpty();
    }

    boolean hasWriteSince(long nanos, Place place) {
        return acknowledged.values().stream().anyMatch(write -> write.place.equals(place) && write.askedNanos > nanos);
    }

    /** The writes of the epoch before a take-over that the new site has never shown. The surplus must have them. */
    List<Answer> surplusOf(long epoch) {
        long completeNanos = losses.get(epoch).completeNanos + 2 * CLOCK_ERROR_NANOS;
        return acknowledged.values().stream().filter(write -> write.epoch == epoch - 1)
                .filter(write -> answers.stream().noneMatch(
                        later -> later.epoch >= epoch && later.place.equals(write.place) && later.content.continues(write.content)))
                .filter(write -> ownLosses.stream().noneMatch(
                        loss -> loss.nanos > write.askedNanos && (loss.site != write.site || loss.nanos < completeNanos)))
                .toList();
    }

    // ---- the verdict ----

    void check() {
        copies.values().forEach(this::requireRealHistory);
        copies.values().forEach(this::requireRealRenewals);
        acknowledged.values().forEach(this::requireFullLifetime);
        for (Answer answer : answers) {
            requireRealHistory(answer);
            requireRealRenewals(answer);
            if (!answer.content.isConsistent() && !wasIncomplete(answer.place, answer.epoch)) {
                fail("The keys belong to different moments: %s", answer);
            }
            acknowledged.forEach((number, write) -> {
                requireKept(number, write, answer);
                requireOneWriter(write, answer);
            });
        }
    }

    private boolean wasIncomplete(Place place, long upToEpoch) {
        return losses.headMap(upToEpoch, true).values().stream().anyMatch(loss -> loss.incomplete.contains(place.slot()));
    }

    private void requireRealHistory(Answer answer) {
        Set<Integer> seen = new HashSet<>();
        for (int number : answer.content.writes()) {
            Answer write = acknowledged.get(number);
            if (!seen.add(number)) {
                fail("Write %d is repeated: %s", number, answer);
            } else if (refused.contains(number)) {
                fail("Write %d was refused, but is there: %s", number, answer);
            } else if (write != null && !answer.content.continues(write.content)) {
                fail("No active site has had this state: %s%nWrite %d had another past: %s", answer, number, write);
            }
        }
    }

    /** A site that has dropped the key by itself counts the later renewals from 0. */
    private void requireRealRenewals(Answer answer) {
        List<Integer> numbers = answer.content.writes();
        Answer last = numbers.isEmpty() ? null : acknowledged.get(numbers.getLast());
        if (last != null && answer.content.renewals() != 0 && answer.content.renewals() != last.content.renewals()) {
            fail("A renewed key differs: %s%nIts last write was %s", answer, last);
        }
    }

    /** A write within the lifetime that the write before it has set finds the key, also at another site. */
    private void requireFullLifetime(Answer write) {
        List<Integer> numbers = write.content.writes();
        Answer before = numbers.size() < 2 ? null : acknowledged.get(numbers.get(numbers.size() - 2));
        if (before == null || write.content.renewals() == before.content.renewals() + 1) {
            return;
        }
        boolean mayBeGone = evictions || wasIncomplete(write.place, write.epoch)
                || write.answeredNanos - before.askedNanos + 2 * CLOCK_ERROR_NANOS > TimeUnit.MILLISECONDS.toNanos(Content.LIFETIME_MS);
        if (!mayBeGone || write.content.renewals() != 1) {
            fail("A key has lost a renewal: %s%nThe write before it was %s", write, before);
        }
    }

    private void requireKept(int number, Answer write, Answer later) {
        boolean precedes = write.epoch < later.epoch || (write.epoch == later.epoch && write.answeredNanos < later.askedNanos);
        if (precedes && write.place.equals(later.place) && !later.content.continues(write.content)
                && losses.subMap(write.epoch, false, later.epoch, true).values().stream().noneMatch(loss -> loss.covers(number, write))
                && replacedLosses.stream().noneMatch(loss -> loss.covers(write, later))
                && ownLosses.stream().noneMatch(loss -> loss.nanos > write.askedNanos && loss.nanos < later.answeredNanos)) {
            fail("Write %d is lost: %s%nIt is missing in %s%nThe stated losses are %s", number, write, later, losses);
        }
    }

    /** Only a site that has been given up may go on writing. */
    private void requireOneWriter(Answer write, Answer other) {
        if (write.epoch < other.epoch && write.askedNanos > other.answeredNanos && !beganWithLoss(write.epoch + 1)) {
            fail("Both sites were active. The new one has answered %s%nThen the old one has acknowledged %s", other, write);
        }
    }
}
