package io.granary.node.slotmigration;

import io.granary.node.config.LongSetting;
import io.granary.slots.SlotSet;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;

/** The running slot migrations and the latest completed ones, newest first. */
final class JobLog {

    private final LongSetting lengthMax;
    private final Deque<MigrationJob> jobs = new ArrayDeque<>();

    /** @param lengthMax beyond this length the oldest completed jobs are removed */
    JobLog(LongSetting lengthMax) {
        this.lengthMax = lengthMax;
    }

    synchronized void add(MigrationJob job) {
        jobs.addFirst(job);
        trim();
    }

    /** Removes the oldest completed jobs beyond the maximum length. */
    synchronized void trim() {
        long tooMany = jobs.size() - lengthMax.value();
        for (Iterator<MigrationJob> oldest = jobs.descendingIterator(); tooMany > 0 && oldest.hasNext(); ) {
            if (oldest.next().state().isFinal()) {
                oldest.remove();
                tooMany--;
            }
        }
    }

    synchronized List<MigrationJob> all() {
        return List.copyOf(jobs);
    }

    /** The first of these slots that a running job moves in this direction, or -1. */
    synchronized int taken(MigrationJob.Operation operation, SlotSet slots) {
        return runningJobs(operation).map(MigrationJob::slots).reduce(SlotSet.EMPTY, SlotSet::plus).and(slots).next(0);
    }

    synchronized int running(MigrationJob.Operation operation) {
        return (int) runningJobs(operation).count();
    }

    private Stream<MigrationJob> runningJobs(MigrationJob.Operation operation) {
        return jobs.stream().filter(job -> job.operation() == operation && !job.state().isFinal());
    }
}
