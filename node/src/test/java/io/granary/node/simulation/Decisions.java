package io.granary.node.simulation;

import io.granary.gossip.Input;
import io.granary.gossip.Output;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Shows each {@link Decision} of a play to the watchers. */
final class Decisions {

    private final List<Consumer<Decision>> watchers = new ArrayList<>();
    private final Map<String, Long> anchorsMs = new HashMap<>();

    void watch(Consumer<Decision> watcher) {
        watchers.add(watcher);
    }

    void made(Host host, long nowMs, Input input, List<Output> outputs) {
        if (watchers.isEmpty() || host.isEnding()) {
            return;
        }
        if (input instanceof Input.Started) {
            anchorsMs.remove(host.name());
        }
        // the thread may have stalled since it has read its clock
        long anchorMs = anchorsMs.merge(host.name(), nowMs - TimeUnit.NANOSECONDS.toMillis(host.nanos()), Math::max);
        Decision decision = new Decision(host, nowMs, anchorMs, input, outputs);
        watchers.forEach(watcher -> watcher.accept(decision));
    }
}
