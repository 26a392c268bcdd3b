package io.granary.persistence.rdb;

import io.granary.modules.DataTypes;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * Turns one value after another into a {@link DumpPayload}, in the same buffer. The payloads are not compressed, because compression takes
 * longer than sending the bytes that it saves. For one thread.
 */
public final class PayloadWriter implements AutoCloseable {

    private final NativeBytes payload = new NativeBytes();
    private final RdbOutput out = new RdbOutput(payload.asChannel(), false, Long.MAX_VALUE);

    /** The result is valid until the next call. */
    public MemorySegment of(RdbValue value, DumpPayload.Receiver receiver) throws IOException {
        value.gather();
        DumpPayload.Content content = DumpPayload.content(
                receiver, value.type(), encodingOf(value), value.bytes().segment(), 0, value.bytes().length());
        payload.clear();
        content.body().write(out);
        out.flush();
        long end = payload.length();
        MemorySegment whole = payload.resize(end + DumpPayload.FOOTER_BYTES);
        DumpPayload.writeFooter(whole, end, content.version());
        return whole.asSlice(0, payload.length());
    }

    /** For a value that was gathered. Its form does not show everything, for example not whether a member of a sorted set expires. */
    public static Encoding encodingOf(RdbValue value) {
        return Encoding.ofKind(DataTypes.KINDS.kindOf(
                value.type(), value.form(), value.bytes().segment(), 0, value.bytes().length(), CollectionLimits.NONE));
    }

    @Override
    public void close() {
        out.close();
        payload.close();
    }
}
