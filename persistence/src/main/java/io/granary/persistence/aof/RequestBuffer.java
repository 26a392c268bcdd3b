package io.granary.persistence.aof;

import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** A sequence of requests in native memory, in the format of the append-only file. For one thread. */
final class RequestBuffer implements AutoCloseable {

    private static final byte[] LINE_END = {'\r', '\n'};

    private final NativeBytes bytes = new NativeBytes();

    /** Begins a request with this number of arguments. */
    RequestBuffer request(long arguments) {
        return head('*', arguments);
    }

    private RequestBuffer head(char kind, long number) {
        return append((kind + Long.toString(number) + "\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    private RequestBuffer append(byte[] text) {
        bytes.append(text);
        return this;
    }

    RequestBuffer argument(MemorySegment source, long offset, long length) {
        head('$', length);
        bytes.append(source, offset, length);
        return append(LINE_END);
    }

    RequestBuffer argument(PackedElement element) {
        return argument(element.bytes(), element.offset(), element.length());
    }

    RequestBuffer argument(byte[] text) {
        return head('$', text.length).append(text).append(LINE_END);
    }

    RequestBuffer argument(String text) {
        return argument(text.getBytes(StandardCharsets.US_ASCII));
    }

    RequestBuffer argument(long number) {
        return argument(Long.toString(number));
    }

    long length() {
        return bytes.length();
    }

    /** The requests in the buffer. The result is valid until the next request is added. */
    ByteBuffer content() {
        return bytes.segment().asSlice(0, bytes.length()).asByteBuffer();
    }

    void clear() {
        bytes.clear();
    }

    @Override
    public void close() {
        bytes.close();
    }
}
