package io.granary.node.dispatch;

import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.Restriction;
import io.granary.node.metrics.LoopStatistics;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.KeyRights;

/** Answers requests that do not run: refused requests, bytes that are not a valid request, and HTTP. */
final class Refusals {

    private final DispatchServices services;
    private final ReplyWriter reply;
    private final LoopStatistics statistics;

    Refusals(DispatchServices services, ReplyWriter reply, LoopStatistics statistics) {
        this.services = services;
        this.reply = reply;
        this.statistics = statistics;
    }

    /** Answers with an error and counts it. */
    void error(String text) {
        reply.error(text);
        statistics.error(text);
    }

    /**
     * Answers with an error that comes from the cluster. A client of the standalone server knows no cluster. It continues at the node
     * that serves it now, where the same request runs. Then this method returns false, because the request is not answered.
     */
    boolean redirect(Caller caller, String text) {
        forgetPreparation(caller);
        if (caller.standalone() && caller instanceof ClientSession session) {
            session.relocation().begin();
            return false;
        }
        error(text);
        return true;
    }

    /**
     * Refuses a unit before it runs. If it is a command inside a transaction, EXEC is then refused, too. Returns false if the unit
     * runs at another node instead: see {@link #redirect}.
     */
    boolean reject(Caller caller, Unit unit, CommandException reason, boolean redirected) {
        forgetPreparation(caller);
        boolean wantsReplica = caller instanceof ClientSession reader && reader.atStandaloneReplica();
        if (reason == Errors.READ_ONLY && !wantsReplica && passesOn(caller, unit)) {
            return true;
        }
        unit.skip();
        // A promotion disconnects the readers, but it misses one that is still connecting.
        boolean staysHere = wantsReplica && services.condition().replica();
        if (caller.standalone() && caller instanceof ClientSession session
                && (redirected || (!staysHere && Restriction.movesClient(reason)))) {
            session.relocation().begin();
            return false;
        }
        String text = reason.text();
        if (!unit.isUnknown()) {
            statistics.rejected(unit.command().index());
        }
        if (unit.isTransaction()) {
            services.watches().endTransaction(caller);
            if (!redirected) {
                text = Errors.discarded(reason).text();
            }
        }
        caller.transaction().breakOff();
        error(text);
        return true;
    }

    private static void forgetPreparation(Caller caller) {
        if (caller instanceof ClientSession session) {
            session.suspension().preparation(null);
            session.suspension().discardProgress();
            session.profile().forgetSteps();
        }
    }

    /**
     * Passes on a write that a replica need not refuse: one that changes an index over all slots, which every node can do, or one for
     * the primary. Returns whether it has done so. Then the client is answered here.
     */
    private boolean passesOn(Caller caller, Unit unit) {
        if (!(caller instanceof ClientSession session) || unit.isUnknown() || unit.isTransaction() || session.transaction().open()) {
            return false;
        }
        ClusterIndexes all = services.clusterIndexes(session, unit.command(), unit.request());
        KeyRights rights = services.newPermissions().rights(caller, unit.request());
        try {
            if (all == null) {
                return services.forPrimary().forward(session, unit.command(), unit.request(), rights);
            }
            all.answer(session, unit.command(), unit.request(), rights);
        } catch (CommandException refused) {
            error(refused.text());
        }
        return true;
    }

    /** Answers bytes that are not a valid request, and closes the connection. */
    void undecodable(ClientSession session) {
        RequestDecoder decoder = session.decoder();
        if (decoder.foreignProtocol()) {
            cutOff(session);
        } else if (decoder.error().isEmpty()) {
            session.registry().inputTooLong(session);
            session.close();
        } else {
            session.registry().protocolError(session, decoder.error());
            error("ERR " + decoder.error());
            session.closeAfterReply();
        }
    }

    /** Whether an unknown command is in fact an HTTP header. */
    static boolean speaksHttp(Request request) {
        return request.is(0, "POST") || request.is(0, "HOST:");
    }

    /**
     * Closes the connection of a client that speaks HTTP without an answer: a browser that was tricked into the request would
     * show any answer as a page.
     */
    void cutOff(ClientSession session) {
        session.registry().foreignProtocol(session);
        session.close();
    }
}
