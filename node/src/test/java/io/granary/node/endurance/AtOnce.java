package io.granary.node.endurance;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Acts on several nodes concurrently. Ending or starting a node takes simulated time, in which the next one would react. */
public final class AtOnce {

    private AtOnce() {}

    /** Returns when the action has ended for all nodes. */
    public static <T> void each(List<T> nodes, Consumer<T> action) {
        nodes.stream().map(node -> CompletableFuture.runAsync(() -> action.accept(node), Thread::startVirtualThread)).toList()
                .forEach(CompletableFuture::join);
    }
}
