package io.granary.node.replication;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** Splits the received bytes into lines. A line may arrive in several parts. */
final class LineGatherer {

    private final int lengthMax;
    private final StringBuilder line = new StringBuilder();

    LineGatherer(int lengthMax) {
        this.lengthMax = lengthMax;
    }

    /** Reads up to the end of a line, and returns the line without its end. Returns null if the line is incomplete or too long. */
    @Nullable String next(ByteBuf in) {
        while (in.isReadable() && !isTooLong()) {
            byte b = in.readByte();
            if (b == '\n') {
                String whole = line.toString();
                line.setLength(0);
                return whole;
            }
            if (b != '\r') {
                line.append((char) (b & 0xff));
            }
        }
        return null;
    }

    boolean isTooLong() {
        return line.length() > lengthMax;
    }

    /** The beginning of the incomplete line. */
    String beginning(int length) {
        return line.substring(0, Math.min(length, line.length()));
    }
}
