package io.granary.tools.loader;

import io.granary.node.commands.StagedRestore;
import io.granary.persistence.rdb.RdbValue;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.resp.Frame;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.TargetMemory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Sends long lists and streams {@linkplain RestoreParts in parts} to a node that compresses.
 *
 * @param connection to the node; it has selected the database, and awaits no reply
 * @param memory the guard of that connection
 */
record PartSender(Connection connection, TargetMemory memory) {

    /** A node with an older replica does not compress, whatever its directive says, and refuses parts. */
    boolean isAccepted() throws IOException {
        return InfoText.parse(connection.text("INFO", "memory")).number("compression_slots") > 0;
    }

    /**
     * Returns the error that one RESTORE of the whole value would have got, or another frame after a success.
     *
     * @param expiryMs unix time; negative for none
     */
    Frame send(byte[] key, RdbValue value, long expiryMs, boolean replace) throws IOException {
        return StagedRestore.run(key, Long.toHexString(ThreadLocalRandom.current().nextLong()),
                (temporary, receiver) -> RestoreParts.write(temporary, value, request -> sendPart(temporary, request, receiver)),
                expiryMs, replace, request -> memory.callAll(List.<Object[]>of(request.toArray()), 0).getFirst());
    }

    private void sendPart(byte[] temporary, List<MemorySegment> request, RestoreParts.Receiver receiver) throws IOException {
        long bytes = request.stream().mapToLong(MemorySegment::byteSize).max().orElseThrow();
        if (bytes > RestoreParts.WHOLE_BYTES_MAX && bytes > connection.argumentBytesMax()) {
            throw new IOException(Refusals.text(StagedRestore.realKey(temporary),
                    "an element or its pending entries are longer than proto-max-bulk-len; raise it, and repeat the command"));
        }
        memory.beforeBatch(bytes);
        receiver.accept(request);
    }
}
