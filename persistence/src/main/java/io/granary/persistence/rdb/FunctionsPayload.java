package io.granary.persistence.rdb;

import io.granary.slots.command.HeapRoom;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;

/**
 * The payload that FUNCTION DUMP returns and FUNCTION RESTORE accepts: function libraries as in an RDB, with the footer of a
 * DUMP payload.
 */
public final class FunctionsPayload {

    /** The RDB version of the first Redis with functions. */
    private static final int VERSION = 10;

    private FunctionsPayload() {}

    /**
     * Creates the payload of some libraries in memory from the arena.
     *
     * @param codes the code of each library
     * @param pack whether to compress long strings ({@code rdbcompression})
     */
    public static MemorySegment of(List<byte[]> codes, boolean pack, Arena arena) {
        long bytes = codes.stream().mapToLong(code -> code.length + Long.BYTES).sum();
        return DumpPayload.payload(VERSION, out -> {
            for (byte[] code : codes) {
                RdbWriter.function(code, out);
            }
        }, bytes * 2, pack, arena);
    }

    /**
     * Reads the code of each library from a payload with a correct footer.
     *
     * @param codeBytesMax the maximum length of a library's code; longer code is refused before memory is allocated
     * @throws RdbException with the message of Redis if the payload contains anything else
     */
    public static List<byte[]> read(MemorySegment bytes, long offset, long length, long codeBytesMax)
            throws RdbException {
        List<byte[]> codes = new ArrayList<>();
        long totalBytes = 0;
        long unclaimedBytes = 0;
        try (NativeBytes code = new NativeBytes();
                RdbInput in = new RdbInput(bytes, offset, length - DumpPayload.FOOTER_BYTES, codeBytesMax)) {
            while (in.left() > 0) {
                int opcode = in.unsignedByte();
                if (opcode != RdbFormat.FUNCTION) {
                    throw new RdbException(opcode == RdbFormat.FUNCTION_EARLY
                            ? "Pre-GA function format not supported" : "given type is not a function", in.position());
                }
                in.string(code);
                totalBytes += code.length();
                HeapRoom.requireWithin(HeapLimit.LIBRARIES, totalBytes);
                // short libraries are claimed together, because each alone would not ask
                unclaimedBytes += code.length();
                HeapRoom.require(unclaimedBytes);
                unclaimedBytes = unclaimedBytes > AllocationGate.LARGE_BYTES ? 0 : unclaimedBytes;
                codes.add(code.toArray());
            }
            return codes;
        } catch (IOException e) {
            throw e instanceof RdbException refusal ? refusal : new RdbException("Failed loading library payload", 0);
        }
    }
}
