package io.granary.tools.backup;

import io.granary.node.commands.StagedRestore;
import io.granary.persistence.rdb.RdbValue;
import io.granary.persistence.rdb.RestoreParts;
import io.granary.resp.Frame;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.MemoryCheck;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;

/**
 * Sends long lists and streams {@linkplain RestoreParts in parts} to a node that compresses.
 *
 * @param connection to the node; it has selected the database, and awaits no reply
 * @param checksMemory whether each part must fit without an eviction
 */
public record PartSender(Connection connection, Address node, int database, MemoryCheck memory, boolean checksMemory) {

    /**
     * Returns the error that one RESTORE of the whole value would have got, or another frame after a success.
     *
     * @param expiryMs unix time; negative for none
     */
    public Frame send(byte[] key, RdbValue value, long expiryMs, boolean replace) throws IOException {
        return StagedRestore.run(key,
                (temporary, receiver) -> RestoreParts.write(temporary, value, request -> sendPart(temporary, request, receiver)),
                expiryMs, replace, request -> connection.callAll(List.<Object[]>of(request.toArray())).getFirst());
    }

    private void sendPart(byte[] temporary, List<MemorySegment> request, RestoreParts.Receiver receiver) throws IOException {
        synchronized (memory.turn(node)) {
            if (checksMemory) {
                // under the name of a present key, the part would count as its replacement
                byte[] absent = Arrays.copyOf(temporary, temporary.length + 1);
                long bytes = request.stream().mapToLong(MemorySegment::byteSize).sum();
                memory.fitting(List.of(absent), List.of(bytes), database, node, connection);
            }
            receiver.accept(request);
        }
    }
}
