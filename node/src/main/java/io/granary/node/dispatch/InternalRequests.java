package io.granary.node.dispatch;

import io.granary.resp.Frame;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.Request;
import io.granary.resp.Segments;
import io.netty.buffer.ByteBuf;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/** The requests that the node itself makes ({@link InternalCommands}), and their replies. */
public final class InternalRequests {
    private InternalRequests() {}

    /** A request in memory of its own, because the log reads long arguments only at the end of the step. */
    public static Request of(byte[]... arguments) {
        MemorySegment[] segments = new MemorySegment[arguments.length];
        for (int i = 0; i < segments.length; i++) {
            segments[i] = MemorySegment.ofArray(arguments[i]);
        }
        return of(Arena.ofAuto(), segments);
    }

    /** A request in memory of the arena, which has to stay open until the end of the step. */
    public static Request of(Arena arena, MemorySegment... arguments) {
        long size = 0;
        for (MemorySegment argument : arguments) {
            size += argument.byteSize();
        }
        MemorySegment bytes = arena.allocate(Math.max(1, size));
        Request request = new Request();
        request.begin(bytes);
        long at = 0;
        for (MemorySegment argument : arguments) {
            Segments.copy(argument, 0, bytes, at, argument.byteSize());
            request.add(Math.toIntExact(at), Math.toIntExact(argument.byteSize()));
            at += argument.byteSize();
        }
        return request;
    }

    /** Takes the only reply of a buffer. */
    static Frame takeReply(ReplyBuffer replies) {
        List<ByteBuf> chunks = new ArrayList<>();
        replies.drain(chunks::add);
        Frame reply = Frame.of(chunks);
        replies.reuse();
        return reply;
    }
}
