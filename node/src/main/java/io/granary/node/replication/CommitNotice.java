package io.granary.node.replication;

import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;

/**
 * The log entry {@code REPLCONF GETACK offset}, which says that a write quorum has committed the log up to this offset. It travels with the
 * log into the files of each node, so a node can tell after any restart whether its later writes were acknowledged. Redis, Valkey and
 * earlier releases ignore the argument.
 *
 * <p>The offset 0 revokes the earlier notices: from here on, a write may be acknowledged although no notice follows.
 */
public final class CommitNotice {

    /** Stands for a revocation. It exceeds each offset, so the maximum of several notices does not hide it. */
    public static final long REVOKED = Long.MAX_VALUE;

    private CommitNotice() {}

    public static byte[] encode(long offset) {
        return RequestEncoder.encode("REPLCONF", "GETACK", Long.toString(offset == REVOKED ? 0 : offset));
    }

    /** The offset that a request of the log announces, or {@link #REVOKED}; 0 if it is no such notice. */
    public static long offsetIn(Request request) {
        if (request.count() != 3 || request.is(2, "*") || !request.is(1, "GETACK")) {
            return 0;
        }
        String offset = request.toText(2);
        if (offset.equals("0")) {
            return REVOKED;
        }
        return offset.matches("[0-9]{1,18}") ? Long.parseLong(offset) : 0;
    }
}
