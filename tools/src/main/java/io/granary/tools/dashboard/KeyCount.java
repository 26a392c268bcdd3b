package io.granary.tools.dashboard;

import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.StrayKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Counts the keys of a cluster. The source of a slot migration still reports the moved keys until it has deleted them, so the sum of all
 * nodes would be too large. The count stands still during that time. For one thread.
 */
final class KeyCount {

    /** How a count relates to the true number. The page writes the words before it. */
    enum Accuracy {
        EXACT(""),
        /** Slots are moving. */
        APPROXIMATE("about"),
        /** The keys of some slots are missing. */
        LOWER_BOUND("at least");

        final String words;

        Accuracy(String words) {
            this.words = words;
        }
    }

    record Count(long keys, Accuracy accuracy) {}

    /** @param endedNs when the node had no key of its former slots any more */
    private record Deletion(String node, CompletableFuture<Long> endedNs) {

        /** A later answer may have been on its way at that moment, so the one after it counts. */
        boolean isReflectedIn(Picture before, Picture now) {
            return endedNs.isDone() && now.node(node).filter(source -> source.problem() == null).map(source -> before.node(node)
                    .map(earlier -> earlier.sample().atNs() - endedNs.join() > 0 && earlier.sample().atNs() != source.sample().atNs())
                    .orElse(false)).orElse(true);
        }
    }

    private static final int HANDOVER_SECONDS_MAX = 10;

    private final Access access;
    private final List<Deletion> deletions = new ArrayList<>();
    private Picture before = Picture.EMPTY;
    private long keys;

    KeyCount(Access access) {
        this.access = access;
    }

    /** Called with each picture. */
    Count in(Picture now) {
        deletions.removeIf(deletion -> deletion.isReflectedIn(before, now));
        // a migration key by key leaves no keys behind
        if (now.opened().isEmpty()) {
            now.nodes().stream().filter(node -> !node.slots().isEmpty()).forEach(this::watchDeletion);
        }
        before = now;
        if (!deletions.isEmpty()) {
            return new Count(keys, Accuracy.APPROXIMATE);
        }
        keys = now.owners().stream().mapToLong(NodePicture::servedKeys).sum();
        boolean moving = !now.migrations().isEmpty() || !now.opened().isEmpty();
        return new Count(keys, !now.missingKeys().isEmpty() ? Accuracy.LOWER_BOUND : moving ? Accuracy.APPROXIMATE : Accuracy.EXACT);
    }

    private void watchDeletion(NodePicture node) {
        SlotSet lost = before.topology().slotsOf(node.id()).minus(node.slots());
        if (!lost.isEmpty()) {
            deletions.add(new Deletion(node.id(), CompletableFuture.supplyAsync(() -> {
                awaitDeletion(node.address(), lost);
                return System.nanoTime();
            }, Thread::startVirtualThread)));
        }
    }

    /** The picture may show the new owner before the source has heard of it. */
    private void awaitDeletion(Address source, SlotSet lost) {
        try {
            Deadline.inSeconds(HANDOVER_SECONDS_MAX).await(() -> !NodeReport.of(source, access).slots().intersects(lost));
            StrayKeys.awaitDeletion(source, lost, access, _ -> { });
        } catch (IOException _) {
            // only an interruption ends the wait in this way
        }
    }
}
