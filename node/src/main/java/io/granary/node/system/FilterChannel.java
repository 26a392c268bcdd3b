package io.granary.node.system;

import java.io.IOException;
import java.nio.channels.ReadableByteChannel;

/** A channel that reads from another one, and is closed together with it. */
public abstract class FilterChannel implements ReadableByteChannel {

    protected final ReadableByteChannel source;

    protected FilterChannel(ReadableByteChannel source) {
        this.source = source;
    }

    @Override
    public final boolean isOpen() {
        return source.isOpen();
    }

    @Override
    public final void close() throws IOException {
        source.close();
    }
}
