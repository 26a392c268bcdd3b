package io.granary.node.dispatch;

import io.granary.node.client.ClientSession;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.KeyRights;

/** Sends writes to the primary that this replica would refuse, if they concern the whole cluster. */
@FunctionalInterface
public interface WritesForPrimary {

    /**
     * Blocks the client until the primary has answered the request. Returns false if the client gets an error instead. Called on the
     * client's event loop, without locks.
     *
     * @throws CommandException if the user may not make the change
     */
    boolean forward(ClientSession session, Command<?> command, Request request, KeyRights rights);
}
