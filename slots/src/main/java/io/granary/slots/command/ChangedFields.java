package io.granary.slots.command;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/** The fields of a hash that the next event of its key concerns. Used only while a client wants the events of fields. */
public final class ChangedFields {

    /** Beyond this size the fields are not reported. The change itself cannot be refused any more. */
    private static final long BYTES_MAX = 4 * 1024 * 1024;

    private List<byte[]> fields = new ArrayList<>();
    private long bytes;

    public void add(MemorySegment source, long offset, int length) {
        bytes += length + Long.BYTES;
        if (bytes <= BYTES_MAX) {
            fields.add(Layouts.toArray(source, offset, length));
        }
    }

    /** Returns the fields and forgets them. The list is empty if there were none, or too many. */
    public List<byte[]> take() {
        List<byte[]> taken = bytes <= BYTES_MAX ? fields : List.of();
        fields = new ArrayList<>();
        bytes = 0;
        return taken;
    }
}
