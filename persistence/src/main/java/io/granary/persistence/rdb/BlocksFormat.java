package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.sketch.Header;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.function.Function;

/**
 * The format of a type whose blocks are strings in an RDB. Their bytes are written as they arrive, so a large value is never in memory
 * twice. They are not compressed: the bytes of a sketch in use look random. Bytes that have not arrived are written as zeros.
 *
 * <p>The output's buffer collects the header. When the header is complete, the number of bytes that were written of the blocks follows it.
 */
abstract class BlocksFormat<H extends Header> extends SketchFormat {

    private static final MemorySegment ZEROS = Layouts.nativeCopy(new byte[4096]);

    private final Function<NativeBytes, H> headers;

    BlocksFormat(ValueType type, int encoding, String name, Function<NativeBytes, H> headers) {
        super(type, encoding, name);
        this.headers = headers;
    }

    /** Describes any small value. It takes the place of one whose header has not arrived. */
    abstract void describeAny(H header);

    /** Writes the fields before the first block. */
    abstract void writeHeader(H header, RdbOutput out) throws IOException;

    void beforeBlock(H header, int block, RdbOutput out) throws IOException {
        // Types override this if a block has fields of its own.
    }

    void afterBlock(H header, int block, RdbOutput out) throws IOException {
        // Types override this if a block has fields of its own.
    }

    @Override
    final void take(MemorySegment bytes, long offset, long length, RdbOutput out) throws IOException {
        H header = headers.apply(out.collected());
        long done = 0;
        while (header.missing() > 0 && done < length) {
            long count = Math.min(header.missing(), length - done);
            header.bytes().append(bytes, offset + done, count);
            done += count;
            if (header.missing() == 0) {
                beginBlocks(header, out);
            }
        }
        while (done < length) {
            long count = Math.min(header.leftInBlock(written(header)), length - done);
            if (count == 0) {
                throw new IOException("a value of the type " + module() + " has more bytes than its header announces");
            }
            writeBytes(header, bytes, offset + done, count, out);
            done += count;
        }
    }

    @Override
    final void finish(NativeBytes collected, RdbOutput out) throws IOException {
        H header = headers.apply(collected);
        if (header.missing() != 0) {
            describeAny(header);
            beginBlocks(header, out);
        }
        for (long left = header.leftInBlock(written(header)); left > 0; left = header.leftInBlock(written(header))) {
            writeBytes(header, ZEROS, 0, Math.min(ZEROS.byteSize(), left), out);
        }
    }

    private void beginBlocks(H header, RdbOutput out) throws IOException {
        writeHeader(header, out);
        header.bytes().resize(header.length() + Long.BYTES).set(LONG, header.length(), 0);
    }

    private static long written(Header header) {
        return header.bytes().segment().get(LONG, header.length());
    }

    /** Writes bytes of one block, and the fields before and after them. */
    private void writeBytes(H header, MemorySegment bytes, long offset, long length, RdbOutput out) throws IOException {
        long position = written(header);
        int block = 0;
        long start = 0;
        while (start + header.blockLength(block) <= position) {
            start += header.blockLength(block++);
        }
        if (position == start) {
            beforeBlock(header, block, out);
            out.length(ModuleData.STRING);
            out.length(header.blockLength(block));
        }
        out.bytes(bytes, offset, length);
        if (position + length == start + header.blockLength(block)) {
            afterBlock(header, block, out);
        }
        header.bytes().segment().set(LONG, header.length(), position + length);
    }
}
