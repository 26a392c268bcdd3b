package io.granary.tools.backup;

import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.NodeEntry;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.OpenSlot;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.StrayKeys;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Together;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Snapshots of all primaries that begin at one moment, at which no slot changes its owner.
 *
 * <p>Each slot has exactly one owner, and each connection verifies the ID of that owner. So the snapshots have each slot exactly once.
 *
 * <p>All primaries are asked at once. When all of them have begun, the owners of the slots must be the same as before. Otherwise,
 * or if a primary was busy and has begun much later than the others, all snapshots are given up and begin again. After the
 * beginning, slots may move: their keys are in the snapshot of the first owner.
 *
 * @param survey the cluster at this moment
 * @param spreadNanos the snapshots began within this time
 */
record CommonMoment(Survey survey, List<Snapshot> snapshots, long spreadNanos) implements AutoCloseable {

    private static final int ATTEMPTS_MAX = 20;

    /** After this number of attempts, snapshots that do not begin at the same time are accepted. */
    private static final int ATTEMPTS_FOR_SPREAD = 5;
    private static final long GOOD_SPREAD_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Begins the snapshots of all primaries of the cluster. */
    static CommonMoment begin(Survey cluster, Access access) throws IOException {
        String problem = "";
        for (int i = 1; i <= ATTEMPTS_MAX; i++) {
            Survey survey = idle(cluster, access);
            Map<Integer, Integer> keysOfOpenSlots = keysOfOpenSlots(survey, access);
            List<Snapshot> snapshots = new ArrayList<>();
            boolean good = false;
            try {
                long spread = begin(survey, access, snapshots);
                boolean still = owners(cluster.again(access)).equals(owners(survey))
                        && keysOfOpenSlots(survey, access).equals(keysOfOpenSlots);
                good = still && (spread <= GOOD_SPREAD_NANOS || i >= ATTEMPTS_FOR_SPREAD);
                if (good) {
                    return new CommonMoment(survey, snapshots, spread);
                }
                problem = still ? "a primary was busy" : "slots change their owner all the time";
            } finally {
                if (!good) {
                    closeAll(snapshots);
                }
            }
        }
        throw new IOException("the snapshots could not begin at one moment: " + problem + "; try again later");
    }

    private static long begin(Survey survey, Access access, List<Snapshot> snapshots) throws IOException {
        for (NodeReport primary : survey.primaries()) {
            try {
                snapshots.add(new Snapshot(primary, access));
            } catch (IOException failure) {
                throw new NodeFailure(primary, failure);
            }
        }
        long asked = System.nanoTime();
        for (Snapshot snapshot : snapshots) {
            snapshot.request();
        }
        List<Together.Task> waits = new ArrayList<>();
        for (Snapshot snapshot : snapshots) {
            waits.add(() -> {
                try {
                    snapshot.awaitBegin();
                } catch (IOException failure) {
                    throw new NodeFailure(snapshot.primary(), failure);
                }
            });
        }
        Together.run(waits, new StopSign());
        // redis-server waits for some seconds before it begins, but all primaries wait for the same time
        long[] begun = snapshots.stream().mapToLong(snapshot -> snapshot.begunNanos() - asked).sorted().toArray();
        return begun.length == 0 ? 0 : begun[begun.length - 1] - begun[0];
    }

    /** Waits until each slot has exactly one owner and no primary is making another snapshot, or until the timeout. */
    private static Survey idle(Survey cluster, Access access) throws IOException {
        Survey last = Deadline.inMs(access.timeoutMs()).poll(() -> cluster.again(access), now -> now.coveredSlots() == Slot.COUNT
                && now.coveredTwice().isEmpty() && now.primaries().stream().noneMatch(CommonMoment::makesSnapshot));
        if (last.coveredSlots() < Slot.COUNT) {
            throw new IOException((Slot.COUNT - last.coveredSlots()) + " slots have no owner that answers");
        }
        if (!last.coveredTwice().isEmpty()) {
            throw new IOException("the slots " + last.coveredTwice() + " have several owners");
        }
        return last;
    }

    private static boolean makesSnapshot(NodeReport primary) {
        return primary.info().text("rdb_bgsave_in_progress").equals("1")
                || primary.info().text("aof_rewrite_in_progress").equals("1");
    }

    /**
     * The primaries with their slots, their open slots and their config epochs. A changed epoch reveals a slot that has left
     * and come back.
     */
    private static List<NodeEntry> owners(Survey survey) {
        return survey.primaries().stream().map(NodeReport::self).toList();
    }

    /**
     * How many keys the sources of open slots have in all databases. A key that moves by itself between two snapshots could be in
     * neither of them. If the number is the same before and after the beginning, no key has moved.
     */
    static Map<Integer, Integer> keysOfOpenSlots(Survey survey, Access access) throws IOException {
        Map<Integer, Integer> keys = new HashMap<>();
        for (NodeReport primary : survey.primaries()) {
            SlotSet leaving = SlotSet.of(primary.self().open().stream().filter(open -> !open.importing()).mapToInt(OpenSlot::slot));
            int[] counts = StrayKeys.counts(primary, leaving, access);
            leaving.forEach(slot -> keys.put(slot, counts[slot]));
        }
        return keys;
    }

    private static void closeAll(List<Snapshot> snapshots) throws IOException {
        for (Snapshot snapshot : snapshots) {
            snapshot.close();
        }
    }

    @Override
    public void close() throws IOException {
        closeAll(snapshots);
    }
}
