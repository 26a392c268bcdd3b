package io.granary.node.replay;

import io.granary.resp.Segments;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.foreign.MemorySegment;

/**
 * Passes the commands of a file to a stream that applies them on several threads. The batches of a file have any length, but that stream
 * needs chunks of one size. So short batches are gathered, and long ones are cut. For one thread.
 */
public final class ParallelReplay implements AutoCloseable {

    private final AppliedStream parallel;
    private final AppliedStream serial;
    private final Runnable afterChunk;
    private final int chunkBytes;
    private final ByteBuf buffer;
    private final MemorySegment chunk;
    private int gatheredBytes;

    /** @param serial the stream to which {@code parallel} leaves all unusual requests */
    public ParallelReplay(AppliedStream parallel, AppliedStream serial, Runnable afterChunk) {
        this.parallel = parallel;
        this.serial = serial;
        this.afterChunk = afterChunk;
        chunkBytes = parallel.wantedBytes();
        buffer = Unpooled.directBuffer(chunkBytes);
        chunk = MemorySegment.ofBuffer(buffer.nioBuffer(0, chunkBytes));
    }

    /** Takes whole commands and whole transactions. The last of them may wait for {@link #flush}. */
    public void add(MemorySegment commands) throws StreamException {
        int end = (int) commands.byteSize();
        int from = 0;
        if (end > chunkBytes - gatheredBytes) {
            flush();
        }
        while (end - from > chunkBytes) {
            Segments.copy(commands, from, chunk, 0, chunkBytes);
            int applied = parallel.apply(chunk, 0, chunkBytes);
            if (applied == 0) {
                // a command or transaction is longer than a chunk
                serial.apply(commands, from, end);
                applied = end - from;
            }
            from += applied;
            afterChunk.run();
        }
        Segments.copy(commands, from, chunk, gatheredBytes, end - from);
        gatheredBytes += end - from;
    }

    public void flush() throws StreamException {
        if (gatheredBytes > 0) {
            parallel.apply(chunk, 0, gatheredBytes);
            gatheredBytes = 0;
            afterChunk.run();
        }
    }

    @Override
    public void close() {
        buffer.release();
    }
}
