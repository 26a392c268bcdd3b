package io.granary.node.replication;

import io.granary.node.system.FilterChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;

/** A source of bytes that calls a listener once more than a few bytes were read. */
final class NoticedSource extends FilterChannel {

    private final Runnable notice;
    private long unnoticed;

    /** @param notice called once, before the read returns that reaches {@code unnoticed} bytes */
    NoticedSource(ReadableByteChannel source, long unnoticed, Runnable notice) {
        super(source);
        this.unnoticed = unnoticed;
        this.notice = notice;
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        int read = source.read(into);
        if (unnoticed > 0) {
            unnoticed -= Math.max(0, read);
            if (unnoticed <= 0) {
                notice.run();
            }
        }
        return read;
    }
}
