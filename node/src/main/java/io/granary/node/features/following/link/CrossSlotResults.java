package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.ReservedNames;
import io.granary.resp.RequestWriter;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;

/**
 * The results of cross-slot commands, stored with the state of the link ({@link RunnerStore}). They are stored before any of them is
 * applied. A command that is retried after a failure thus has the same result, although its keys may have changed since.
 */
final class CrossSlotResults {

    private static final String FIELD = "result:";
    private static final int READ_MAX = 500;

    private final byte[] key = ReservedNames.link(FollowPlan.CLUSTER_HOME);
    /** The beginning of the fields with results of this copy. Another copy may have the same positions. */
    private final String prefix;
    /** The positions of the results that are stored. */
    private final TreeSet<Long> stored = new TreeSet<>();
    private final List<String> ofOtherCopies = new ArrayList<>();

    /** @param copyNumber the number of the copy */
    CrossSlotResults(long copyNumber) {
        prefix = FIELD + copyNumber + ":";
    }

    /** Finds out which results are stored, also those of an earlier runner. */
    void find(ReadConnection home) throws IOException {
        stored.clear();
        ofOtherCopies.clear();
        for (String field : home.fields(FollowPlan.CLUSTER_HOME, key)) {
            if (field.startsWith(prefix)) {
                stored.add(Long.parseLong(field.substring(prefix.length())));
            } else if (field.startsWith(FIELD)) {
                ofOtherCopies.add(field);
            }
        }
    }

    /** Whether the result of the command at a position is stored. */
    boolean has(long position) {
        return stored.contains(position);
    }

    /** The positions of the next stored results. */
    List<Long> from(long position) {
        return stored.tailSet(position).stream().limit(READ_MAX).toList();
    }

    /** Requests a result. The reply is a {@link ReadConnection#string}. */
    void request(long position, ReadConnection home) throws IOException {
        home.requestField(FollowPlan.CLUSTER_HOME, key, prefix + position);
    }

    /** Records that there is no result at this position. */
    void forget(long position) {
        stored.remove(position);
    }

    /** Adds the requests that store a result, unless there is one already, and drop results that are no longer needed. */
    void store(long position, NativeBytes result, long oldestNeeded, SlotParts parts) {
        ofOtherCopies.forEach(field -> drop(field, parts));
        ofOtherCopies.clear();
        while (!stored.isEmpty() && stored.first() <= oldestNeeded) {
            drop(prefix + Objects.requireNonNull(stored.pollFirst()), parts);
        }
        RequestWriter<RuntimeException> request = Requests.begin(parts.request(FollowPlan.CLUSTER_HOME, 0), "HSETNX", 4);
        request.argument(key);
        request.argument(prefix + position);
        request.argument(result.segment().asSlice(0, result.length()));
        stored.add(position);
        result.close();
    }

    private void drop(String field, SlotParts parts) {
        RequestWriter<RuntimeException> request = Requests.begin(parts.request(FollowPlan.CLUSTER_HOME, 0), "HDEL", 3);
        request.argument(key);
        request.argument(field);
    }
}
