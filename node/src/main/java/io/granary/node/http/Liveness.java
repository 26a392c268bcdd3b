package io.granary.node.http;

import io.granary.node.condition.NodeCondition;
import io.granary.node.network.EventLoops;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether every event loop still runs tasks. Only the thread of the metrics port uses this class. An event loop that
 * hangs gets a single task, however often the probe asks.
 */
public final class Liveness {

    private static final long TIMEOUT_MS = 2000;
    private static final long POLL_MS = 5;

    private final NodeCondition condition;
    private final EventLoops loops;
    private @Nullable Round round;

    public Liveness(NodeCondition condition, EventLoops loops) {
        this.condition = condition;
        this.loops = loops;
    }

    /** One task for each event loop, and the probes that wait for the tasks. */
    private final class Round {
        private final AtomicInteger missing = new AtomicInteger(loops.count());
        private final List<Consumer<String>> waiting = new ArrayList<>();
    }

    /** Passes on the reason why the node is not alive, or an empty text if it is. The answer comes within {@code TIMEOUT_MS}. */
    void ask(ScheduledExecutorService executor, Consumer<String> told) {
        if (condition.halted()) {
            told.accept("stopped after an internal fault");
            return;
        }
        if (round == null || round.missing.get() == 0) {
            round = new Round();
            loops.each(round.missing::decrementAndGet);
        }
        round.waiting.add(told);
        if (round.waiting.size() == 1) {
            poll(executor, round, executor.schedule(() -> { }, TIMEOUT_MS, TimeUnit.MILLISECONDS));
        }
    }

    /** The number of polls does not tell the time, because each one may come late on a busy machine. */
    private void poll(ScheduledExecutorService executor, Round asked, Future<?> timeout) {
        int missing = asked.missing.get();
        if (missing > 0 && !timeout.isDone()) {
            executor.schedule(() -> poll(executor, asked, timeout), POLL_MS, TimeUnit.MILLISECONDS);
            return;
        }
        timeout.cancel(false);
        String reason = missing == 0 ? ""
                : missing + " of " + loops.count() + " event loops have not answered for " + TIMEOUT_MS + " ms";
        List<Consumer<String>> waiting = List.copyOf(asked.waiting);
        asked.waiting.clear();
        waiting.forEach(each -> each.accept(reason));
    }
}
