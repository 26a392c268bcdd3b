package io.granary.node.dispatch;

import io.granary.node.client.ClientSession;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.KeyRights;

/** Answers the requests that concern search indexes over all slots of the cluster. Every node answers them. */
public interface ClusterIndexes {

    /** Whether a request concerns such an index. Only for the databases of the cluster. */
    boolean concern(Command<?> command, Request request);

    /**
     * Blocks the client until the cluster has answered. On the client's event loop.
     *
     * @throws CommandException if the request is refused at once
     */
    void answer(ClientSession session, Command<?> command, Request request, KeyRights rights);

    /**
     * Answers a script, which cannot wait. Returns false if the request needs other nodes.
     *
     * @throws CommandException if the request is refused
     */
    boolean answerScript(ReplyWriter reply, Command<?> command, Request request, KeyRights rights);
}
