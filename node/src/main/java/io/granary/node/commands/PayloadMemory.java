package io.granary.node.commands;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.process.SystemLimit;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.GrowingResult;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.GrowthWatch;
import io.granary.slots.memory.MemoryExhaustedException;
import org.jspecify.annotations.Nullable;

/**
 * The memory of one RESTORE. Its request was admitted with its packed length, so the rest is claimed while the value grows. The RESTORE of
 * a primary, a migration or a file fails only at the {@link SystemLimit}, which ends the stream or the load.
 */
final class PayloadMemory {

    /** The admission of a request covers a buffer and a copy of its length. */
    private static final int ADMITTED_COPIES = 2;

    private final SlotCall call;
    private final long admittedBytes;
    /** Null for the request of a client. */
    private final @Nullable SystemLimit systemLimit;
    private final GrowthWatch watch;
    private final GrowingResult strings;
    private long unpackedBytes;

    PayloadMemory(SlotCall call) {
        this.call = call;
        admittedBytes = ADMITTED_COPIES * call.request().extent();
        systemLimit = call instanceof NodeCall node && node.caller().trusted() ? node.systemLimit() : null;
        watch = new GrowthWatch(admittedBytes, systemLimit == null ? this::refusesClient : systemLimit::isExceededBy);
        strings = GrowingResult.inPlace(call);
    }

    private boolean refusesClient(long bytes) {
        try {
            call.requireMemory(bytes + GrowthWatch.STEP_BYTES);
            return false;
        } catch (CommandException _) {
            return true;
        }
    }

    /** Runs a step that can fail without an effect. */
    <T, X extends Exception> T during(ScopedValue.CallableOp<T, X> step) throws X {
        return watch.during(step);
    }

    /** Claims a buffer for a compressed string, and its copy in the value. So a cache learns the need at once. */
    void beforeUnpacking(long length) {
        strings.add(2 * length);
        unpackedBytes += length;
        // one read from a primary may hold hundreds of payloads, each of which is too small for the watch
        if (systemLimit != null && unpackedBytes > 2 * admittedBytes && length < GrowthWatch.STEP_BYTES
                && systemLimit.isGroupExceededBy(length)) {
            throw new MemoryExhaustedException("the unpacked payload does not fit into the memory of this node");
        }
    }

    /** Claims copies of a value that is larger than its request. */
    void requireCopies(int copies, long bytes) {
        if (bytes > admittedBytes) {
            call.requireMemory(copies * bytes);
        }
    }

    /** See {@link NodeCall#requireHeadroom}. */
    void requireHeadroom(int keyArg, long bytes, long builtBytes) {
        if (call instanceof NodeCall node) {
            node.requireHeadroom(keyArg, bytes, builtBytes);
        }
    }
}
