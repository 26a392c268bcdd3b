package io.granary.node.dispatch;

import io.granary.node.client.ClientSession;
import io.granary.node.client.LoopBuffers;
import io.granary.resp.Request;
import io.granary.slots.command.Command;

/**
 * Runs the units of one event loop that run scripts. A long script can be suspended there while the event loop serves other
 * clients.
 */
public interface SuspendableScripts {

    /** Runs an admitted unit. Returns false if the client has to wait before its unit can run. */
    boolean run(ClientSession session, Unit unit);

    /** Whether a request runs a script or function with the flag {@code no-writes}. */
    boolean declaresNoWrites(Command<?> command, Request request);

    /** Runs a task when the client's script ends. Returns false if no script of the client is running. */
    boolean afterScriptOf(ClientSession session, Runnable task);

    void close();

    /** Makes this interface for each dispatcher. */
    @FunctionalInterface
    interface Factory {
        SuspendableScripts create(Dispatcher dispatcher, LoopBuffers buffers);
    }
}
