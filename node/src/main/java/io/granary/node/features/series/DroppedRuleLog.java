package io.granary.node.features.series;

import io.granary.node.features.NodeFeature;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.DroppedRules;
import java.util.concurrent.TimeUnit;

/** Logs the compaction rules that had no destination: the first one at once, and then a summary at most once a minute. */
public final class DroppedRuleLog implements NodeFeature {

    private static final long PERIOD_MS = 1000;
    private static final long PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final DroppedRules rules;
    private final NodeLog log;
    private final Clock clock;
    private long nextNanos;

    public DroppedRuleLog(DroppedRules rules, NodeLog log, Clock clock) {
        this.rules = rules;
        this.log = log;
        this.clock = clock;
        nextNanos = clock.nanos();
    }

    @Override
    public void schedule(Tasks tasks) {
        tasks.every(PERIOD_MS, "the log of dropped compaction rules", this::tick);
    }

    private void tick() {
        DroppedRules.Report report = clock.nanos() - nextNanos < 0 ? null : rules.take();
        if (report != null) {
            nextNanos = clock.nanos() + PAUSE_NANOS;
            log.warning("Compaction rules without a destination were dropped: " + report.count() + ", such as "
                    + log.userData(report.example()) + ". The destination has been removed, is another key, or is in another slot. "
                    + "In a cluster, the keys of a rule must share a hash tag");
        }
    }
}
