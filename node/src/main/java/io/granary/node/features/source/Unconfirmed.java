package io.granary.node.features.source;

import io.granary.node.client.BlockedClient;
import io.granary.node.client.BlockedCommand;
import io.granary.node.client.Preparation;
import io.granary.resp.ReplyWriter;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The reply to a command whose change a source has to confirm first. The source may answer before the event loop has put the reply
 * here.
 */
final class Unconfirmed implements Preparation, BlockedCommand {

    private final KeySource source;
    /** How many changes the source has not confirmed yet. */
    private int open;
    private List<ByteBuf> reply = List.of();
    private int term;
    private @Nullable BlockedClient client;
    private boolean ended;
    private @Nullable String refusal;

    Unconfirmed(KeySource source) {
        this.source = source;
    }

    /** Adds a change of the command. */
    synchronized void add() {
        open++;
    }

    /** The longest wait of the client. */
    long timeoutMs() {
        return source.definition().times().timeout();
    }

    /** Keeps the reply until the source has confirmed the change. */
    synchronized void keep(List<ByteBuf> written, int leaseTerm, BlockedClient blocked) {
        reply = written;
        term = leaseTerm;
        client = blocked;
        if (ended) {
            answer();
        }
    }

    /** The source has one of the changes or, with a reason, refuses it. */
    synchronized void end(@Nullable String reason) {
        open--;
        if (!ended && (open == 0 || reason != null)) {
            ended = true;
            refusal = reason;
            answer();
        }
    }

    /** Whether its client waits no longer. */
    synchronized boolean isOver() {
        return ended;
    }

    private void answer() {
        if (client == null || !client.claim()) {
            return;
        }
        List<ByteBuf> kept = reply;
        reply = List.of();
        String reason = refusal;
        client.reply(term, writer -> {
            if (reason == null) {
                kept.forEach(writer::raw);
            } else {
                writer.error(source.error(reason).text());
            }
        }, () -> kept.forEach(ByteBuf::release));
    }

    @Override
    public void timedOut(ReplyWriter writer) {
        writer.error(source.error("has not confirmed the change in time; it is written as soon as the source works").text());
    }

    /** Frees the reply after a timeout, or when the client is gone. */
    @Override
    public synchronized void ended() {
        if (!ended) {
            ended = true;
            reply.forEach(ByteBuf::release);
            reply = List.of();
        }
    }
}
