package io.granary.modules.tdigest;

import io.granary.modules.sketch.SketchValue;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;

/** The t-digest of a key, and its copy in a buffer. The caller holds the slot's lock. */
final class TDigestValue {

    private static final CommandException NOT_FOUND = new CommandException("ERR T-Digest: key does not exist");

    private final SlotCall call;
    private final int key;
    private final long record;
    private final TDigest digest;
    private final SketchValue bytes;

    /**
     * Reads the header.
     *
     * @param record the result of the look-up of the argument {@code key}
     */
    TDigestValue(SlotCall call, int key, long record) {
        this.call = call;
        this.key = key;
        this.record = SketchValue.require(call, record, ValueType.T_DIGEST, NOT_FOUND);
        digest = new TDigest(call.buffer(SketchValue.HEADER_BUFFER));
        bytes = new SketchValue(call, key, record, digest);
    }

    /** The copy. It has only the header, unless {@link #whole} was called. */
    TDigest digest() {
        return digest;
    }

    /** The copy with all centroids. */
    TDigest whole() {
        bytes.readBlocks();
        return digest;
    }

    /** Stores the header, and the centroids that were added to a copy of the header. */
    void storeAdded() {
        bytes.own(0, digest.length());
        bytes.replace(bytes.length(), 0, digest.bytes().segment(), digest.length(), digest.bytes().length() - digest.length());
        bytes.writeHeader();
    }

    /** Stores the whole copy after a merge, and replicates it. The value must not be used afterwards. */
    void storeMerged() {
        long stored = SketchValue.put(call, key, record, ValueType.T_DIGEST, digest);
        if (call.recording()) {
            TDigestCommands.KIND.repeat(call.effects(), call.store(), stored, digest.bytes());
        }
    }
}
