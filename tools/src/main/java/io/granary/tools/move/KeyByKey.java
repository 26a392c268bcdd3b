package io.granary.tools.move;

import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.Survey;
import io.granary.tools.cluster.Together;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Moves slots key by key with CLUSTER SETSLOT and MIGRATE, which every kind of node supports.
 *
 * <p>Several lanes take slots from one queue, a handful at a time. A lane sends each command for all slots of its handful
 * together, so that many slots share one round trip. A Granary node writes each of these commands to disk, and to its replicas,
 * before it accepts the next one of the same lane. So it gets fewer slots at a time, in more lanes.
 */
final class KeyByKey implements Way {

    private static final int LANES = 4;
    private static final int LANES_OF_OURS = 8;
    private static final int SLOTS_AT_ONCE = 64;
    private static final int SLOTS_AT_ONCE_OF_OURS = 16;

    private final Access access;
    private final MoveStyle style;
    private final Survey survey;
    private final SlotCosts keys;
    private final Progress progress;
    private final StopSign stop;

    /** @param keys the number of keys of each slot, for the progress */
    KeyByKey(Access access, MoveStyle style, Survey survey, SlotCosts keys, Progress progress, StopSign stop) {
        this.access = access.waiting(Math.max(access.timeoutMs(), 2 * style.timeoutMs()));
        this.style = style;
        this.survey = survey;
        this.keys = keys;
        this.progress = progress;
        this.stop = stop;
    }

    @Override
    public void move(NodeReport source, NodeReport target, SlotSet slots) throws IOException {
        requireDatabases(source, target);
        boolean ours = source.isGranary() || target.isGranary();
        Queue<List<Integer>> handfuls = handfuls(slots, ours ? SLOTS_AT_ONCE_OF_OURS : SLOTS_AT_ONCE);
        int lanes = Math.min(ours ? LANES_OF_OURS : LANES, handfuls.size());
        List<Together.Task> tasks = new ArrayList<>();
        for (int i = 0; i < lanes; i++) {
            tasks.add(() -> runLane(source, target, handfuls));
        }
        Together.run(tasks, stop);
    }

    private void requireDatabases(NodeReport source, NodeReport target) throws IOException {
        try (Connection toSource = Connection.open(source.address(), access);
                Connection toTarget = Connection.open(target.address(), access)) {
            Databases.requireAt(target, toTarget::callAll, source, toSource::callAll);
        }
    }

    private static Queue<List<Integer>> handfuls(SlotSet slots, int size) {
        return new ConcurrentLinkedQueue<>(Lists.partition(Ints.asList(slots.toArray()), size));
    }

    private void runLane(NodeReport source, NodeReport target, Queue<List<Integer>> handfuls) throws IOException {
        try (Lane lane = new Lane(access, style, source, target, survey)) {
            for (List<Integer> some = handfuls.poll(); some != null && !stop.isSet(); some = handfuls.poll()) {
                lane.move(some);
                progress.moved(some.size(), some.stream().mapToLong(keys::of).sum());
            }
        }
    }
}
