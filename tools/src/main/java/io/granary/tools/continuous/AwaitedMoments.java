package io.granary.tools.continuous;

import io.granary.tools.continuous.Journal.Succession;
import io.granary.tools.continuous.Moment.Share;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The moments whose data is still on its way. The nodes tell the ends of their logs a little before the receivers have them.
 *
 * <p>Some data never arrives: if a shard changes its primary twice within a second, the receiver cannot continue the log, and begins with a
 * new snapshot. The moments in between cannot be restored, so they must not be in the journal.
 */
final class AwaitedMoments {

    /** A receiver may be without its primary for so many seconds. */
    private static final int MOMENTS_MAX = 3600;
    /** So many moments are looked at in each round, more of them only once a second. */
    private static final int FEW = 4;
    private static final int SUCCESSIONS_MAX = 1000;

    /** Oldest first. */
    private final List<Moment> moments = new ArrayList<>();
    private boolean longer;
    private final Set<Succession> successions = new LinkedHashSet<>();

    /** Notes which logs continue others. */
    void learn(List<NodeAnswer> answers) {
        answers.forEach(answer -> successions.addAll(answer.successions()));
        while (successions.size() > SUCCESSIONS_MAX) {
            successions.remove(successions.iterator().next());
        }
    }

    /** The successions that the nodes have told, without very old ones. */
    Collection<Succession> successions() {
        return successions;
    }

    void add(Moment moment) {
        moments.add(moment);
        longer = true;
        if (moments.size() > MOMENTS_MAX) {
            moments.removeFirst();
        }
    }

    void clear() {
        moments.clear();
    }

    /**
     * Removes the moments whose data has arrived, and all before them: if the data of a later moment is there, nothing earlier is on its
     * way.
     *
     * @param recorded the recordings and the offsets at which they end
     * @param missed gets the removed moments that cannot be restored
     * @return those that can be restored, oldest first
     */
    List<Moment> takeArrived(Map<Recording, Long> recorded, Collection<Moment> missed) throws IOException {
        if (moments.size() > FEW && !longer) {
            return List.of();
        }
        longer = false;
        LogSearch search = new LogSearch(successions, recorded.keySet(), recording -> recorded.getOrDefault(recording, -1L));
        int end = moments.size();
        while (end > 0 && !hasAll(search, moments.get(end - 1))) {
            end--;
        }
        List<Moment> arrived = new ArrayList<>();
        List<Moment> over = moments.subList(0, end);
        for (Moment moment : over) {
            (hasAll(search, moment) ? arrived : missed).add(moment);
        }
        over.clear();
        return Collections.unmodifiableList(arrived);
    }

    private static boolean hasAll(LogSearch search, Moment moment) throws IOException {
        for (Share share : moment.shares()) {
            if (search.find(share) == null) {
                return false;
            }
        }
        return true;
    }
}
