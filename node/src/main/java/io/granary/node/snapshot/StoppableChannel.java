package io.granary.node.snapshot;

import io.granary.node.system.FilterChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.function.BooleanSupplier;

/** A channel that ends with an exception as soon as a stop is requested. */
public final class StoppableChannel extends FilterChannel {

    /** The rest of the source is not needed. */
    public static final class Stopped extends IOException {

        private static final long serialVersionUID = 1;
    }

    private final BooleanSupplier stop;

    public StoppableChannel(ReadableByteChannel source, BooleanSupplier stop) {
        super(source);
        this.stop = stop;
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        if (stop.getAsBoolean()) {
            throw new Stopped();
        }
        return source.read(into);
    }
}
