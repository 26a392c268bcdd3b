package io.granary.node.dispatch;

import io.granary.node.client.ClientSession;
import io.granary.node.routing.Router;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestDecoder;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import java.lang.foreign.MemorySegment;

/**
 * Gives a session what its client had at another node: scripts, subscriptions, and the queue of an open transaction. The requests for them
 * were admitted and answered there. So nothing that delays or refuses requests applies to them here: the client counts its replies, and
 * would take a second one for that of a later request.
 */
final class RepeatedRequests {

    private final RequestBatch batch;
    private final Admission admission;
    private final Execution execution;
    private final ReplyWriter reply;

    RepeatedRequests(RequestBatch batch, Admission admission, Execution execution, ReplyWriter reply) {
        this.batch = batch;
        this.admission = admission;
        this.execution = execution;
        this.reply = reply;
    }

    /** Runs all requests before {@code to}. Returns false if this node cannot give the client the same state. */
    boolean run(ClientSession session, MemorySegment in, int to) {
        for (int at = 0; at < to; at = batch.decodedTo()) {
            RequestDecoder.Result last = batch.fill(session, in, at, to);
            if (last != RequestDecoder.Result.COMPLETE) {
                return false;
            }
            for (int i = 0; i < batch.count(); i++) {
                Unit unit = batch.unit(i);
                if (!run(session, unit)) {
                    return false;
                }
                unit.request().trim();
            }
        }
        return true;
    }

    private boolean run(ClientSession session, Unit unit) {
        if (unit.isUnknown() || !unit.command().accepts(unit.request().count())) {
            return false;
        }
        Command<NodeCall> command = unit.command();
        if (session.transaction().open()) {
            // EXEC checks the rights
            return admission.queue(session, unit, reply);
        }
        // the scripts are those of the server, not of this client
        if (command.group() != Group.SCRIPTING && admission.permissions().refusal(session, command, unit.request()) != null) {
            return false;
        }
        long errors = reply.errors();
        // a shard channel needs no lock of its slot
        unit.set(unit.request(), command, Router.NO_KEYS, 0);
        return execution.run(session, unit) && reply.errors() == errors;
    }
}
