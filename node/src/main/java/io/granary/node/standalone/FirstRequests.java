package io.granary.node.standalone;

import io.granary.node.client.ClientState;
import io.granary.node.dispatch.Dispatcher;
import io.granary.node.dispatch.NodeCall;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.resp.RequestDecoder.Result;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Group;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.lang.foreign.MemorySegment;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the first requests of a client may run at a second owner of the standalone server, after the first one has failed
 * without an answer. Most clients begin with requests such as HELLO, SELECT and INFO, which change nothing. So they need not connect
 * again.
 */
final class FirstRequests {

    private final CommandTable<NodeCall> table;

    FirstRequests(CommandTable<NodeCall> table) {
        this.table = table;
    }

    /** Whether all complete requests only concern the connection, or only read. An incomplete one has not run. */
    boolean mayRunTwice(ByteBuf sent) {
        return all(sent, FirstRequests::changesNothing, false);
    }

    /** Whether a request must not run after its client has closed the connection. */
    boolean needReceiver(ByteBuf sent) {
        return !all(sent, command -> command == null || !Dispatcher.needsReceiver(command.flagBits()), true);
    }

    /** Tests the commands of the complete requests. Returns {@code ifMalformed} at bytes that are no request. */
    private boolean all(ByteBuf sent, Predicate<@Nullable Command<NodeCall>> test, boolean ifMalformed) {
        MemorySegment bytes = MemorySegment.ofArray(ByteBufUtil.getBytes(sent));
        RequestDecoder decoder = new RequestDecoder(ClientState.STREAM_LIMITS);
        Request request = new Request();
        int at = 0;
        while (at < bytes.byteSize()) {
            Result result = decoder.decode(bytes, at, (int) bytes.byteSize(), request);
            if (result == Result.INCOMPLETE) {
                return true;
            }
            if (result == Result.ERROR) {
                return ifMalformed;
            }
            if (result == Result.COMPLETE && !test.test(table.find(request))) {
                return false;
            }
            at = decoder.consumed();
        }
        return true;
    }

    private static boolean changesNothing(@Nullable Command<NodeCall> command) {
        return command != null && (command.group() == Group.CONNECTION || command.is(CommandFlag.READONLY)
                || command.name().equalsIgnoreCase("INFO"));
    }
}
