package io.granary.node.slotmigration;

import io.granary.node.config.LongSetting;
import io.granary.slots.SlotSet;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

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
        int first = -1;
        for (MigrationJob job : jobs) {
            for (int slot = slots.next(0); !job.state().isFinal() && job.operation() == operation && slot >= 0;
                    slot = slots.next(slot + 1)) {
                if (job.slots().contains(slot) && (first < 0 || slot < first)) {
                    first = slot;
                }
            }
        }
        return first;
    }

    synchronized int running(MigrationJob.Operation operation) {
        return (int) jobs.stream().filter(job -> job.operation() == operation && !job.state().isFinal()).count();
    }
}
