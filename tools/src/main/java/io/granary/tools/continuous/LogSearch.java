package io.granary.tools.continuous;

import io.granary.tools.continuous.Journal.Succession;
import io.granary.tools.continuous.Moment.Share;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the recording that contains an offset of a replication log. A log that continues another one has the same content up to the offset
 * at which it took over.
 *
 * @param recordings those that are used first come first
 */
record LogSearch(Collection<Succession> successions, Collection<Recording> recordings, Ends ends) {

    /** Tells the offset at which a recording ends. */
    interface Ends {
        long of(Recording recording) throws IOException;
    }

    /** A recording and an offset in its log. */
    record Found(Recording recording, long offset) {}

    /** Returns null if no recording has this part of the log. */
    @Nullable Found find(Share share) throws IOException {
        return find(share.id(), share.offset());
    }

    private @Nullable Found find(String id, long offset) throws IOException {
        Set<String> same = sameUpTo(id, offset);
        for (Recording recording : recordings) {
            if (recording.reaches(same, offset, ends.of(recording))) {
                return new Found(recording, offset);
            }
        }
        // a failover has lost the end of this log before the backup received it
        OptionalLong kept = successions.stream().filter(each -> each.previousId().equals(id) && each.until() < offset && losesRest(each))
                .mapToLong(Succession::until).max();
        return kept.isPresent() ? find(id, kept.getAsLong()) : null;
    }

    /**
     * Whether a log lacks all that its predecessor has behind the succession. A replica tells the offset that it had when it learned the
     * new replication ID, and its primary may have had more.
     */
    private boolean losesRest(Succession succession) {
        return !sameUpTo(succession.previousId(), succession.until() + 1).contains(succession.id());
    }

    /** The replication IDs of all logs that are equal to this one up to the offset. */
    private Set<String> sameUpTo(String log, long offset) {
        Set<String> same = new HashSet<>(Set.of(log));
        Deque<String> left = new ArrayDeque<>(same);
        while (!left.isEmpty()) {
            String id = left.pop();
            for (Succession each : successions) {
                String other = each.id().equals(id) ? each.previousId() : each.previousId().equals(id) ? each.id() : id;
                if (offset <= each.until() && same.add(other)) {
                    left.push(other);
                }
            }
        }
        return same;
    }
}
