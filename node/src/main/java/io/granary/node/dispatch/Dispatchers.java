package io.granary.node.dispatch;

import io.granary.node.client.LoopBuffers;
import java.util.random.RandomGenerator;

/**
 * Makes the dispatcher of each event loop.
 *
 * @param blockedOnKeys makes each dispatcher's access to the clients that are blocked on keys
 * @param scripts makes what runs the scripts of each dispatcher
 */
public record Dispatchers(DispatchServices services, BlockedOnKeys.Factory blockedOnKeys, SuspendableScripts.Factory scripts) {

    /** Makes a dispatcher. {@code random} is its own. */
    public Dispatcher make(LoopBuffers buffers, RandomGenerator random) {
        return new Dispatcher(services, blockedOnKeys, scripts, buffers, random);
    }
}
