package io.granary.node.snapshot;

import io.granary.node.system.FilterChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;

/** A channel that counts the bytes that were read from it. */
final class CountingChannel extends FilterChannel {

    /** Written by the reading thread alone. */
    private volatile long bytes;

    CountingChannel(ReadableByteChannel source) {
        super(source);
    }

    long bytes() {
        return bytes;
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        int read = source.read(into);
        long before = bytes;
        bytes = before + Math.max(0, read);
        return read;
    }
}
