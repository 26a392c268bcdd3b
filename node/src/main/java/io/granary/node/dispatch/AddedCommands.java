package io.granary.node.dispatch;

import io.granary.resp.Frame;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.keyspace.SlotStore;
import java.util.Objects;

/**
 * Runs commands that the node adds to a command of a client, such as the entry in the queue of a source. All of them are one unit in
 * the log.
 */
final class AddedCommands {

    private final DispatchServices services;
    private final NodeCall outer;
    private final ReplyBuffer replies;
    private final NodeCall call;

    AddedCommands(DispatchServices services, NodeCall outer) {
        this.services = services;
        this.outer = outer;
        replies = new ReplyBuffer(outer.caller().allocator());
        call = new NodeCall(new ReplyWriter(replies), outer) {
            @Override
            protected void noted(SlotStore keys, int keyArg) {
                // These commands follow from a change. They are none of their own.
            }

            @Override
            public void absent(int keyArg) {
                // as above
            }
        };
    }

    InternalCommands in(int database) {
        return arguments -> run(database, arguments);
    }

    private Frame run(int database, byte[][] arguments) {
        Request request = InternalRequests.of(arguments);
        Command<NodeCall> command = Objects.requireNonNull(services.table().find(request));
        call.begin(outer.caller(), services.callSettings());
        call.begin(request, database, outer.store().slot(), outer.nowMs());
        call.checkKeysOf(command);
        try {
            command.body().run(call);
            if (command.is(CommandFlag.WRITE) && call.recording()) {
                call.recordChanges();
                // the command of the client may be refused, and then sets no slot itself
                call.effects().slot(outer.store().slot());
            }
            return InternalRequests.takeReply(replies);
        } catch (CommandException refusal) {
            return new Frame.ErrorFrame(refusal.text());
        } finally {
            // these commands are rare, and this class does not learn when the event loop ends
            replies.close();
        }
    }
}
