package io.granary.node.dispatch;

import io.granary.node.process.MemoryBudget;
import io.granary.node.system.Machine;
import io.granary.resp.ReplyBuffer;
import java.util.function.LongPredicate;

/**
 * Ends commands whose reply becomes too long, such as {@code SRANDMEMBER key -1000000000}. A reply is in memory as a whole before its
 * client gets it. Redis ends the client only when the reply is complete, and dies if there is not enough memory.
 *
 * <p>Only a command that does not write can be ended: the others would leave a part of their work behind. Their replies are no longer than
 * the data that they remove.
 */
final class LongReplies {

    static final String NO_MEMORY = "ERR the reply needs more memory than this server has left";

    /** The budget is asked only once for so many bytes, because that reads files of the system. */
    private static final long MEASURED_BYTES = 8L << 20;

    private final MemoryBudget budget;

    /** Whether the running command may be ended. */
    private boolean mayEnd;

    LongReplies(MemoryBudget budget) {
        this.budget = budget;
    }

    void begin(boolean writes) {
        mayEnd = !writes;
    }

    void end() {
        mayEnd = false;
    }

    /**
     * Ends the running command if the output buffer limit of its client is exceeded, or if the budget has no room for more.
     *
     * @param bytes the length of the replies that are not sent yet
     * @param endsClient closes the client if so many bytes exceed its limit; returns whether it is closed
     */
    void check(long bytes, LongPredicate endsClient) {
        if (!mayEnd) {
            return;
        }
        if (endsClient.test(bytes)) {
            throw new ReplyTooLongException("ERR the client is closed");
        }
        if (bytes % MEASURED_BYTES < ReplyBuffer.WATCHED_BYTES && (budget.refuses(MEASURED_BYTES) || bytes > Machine.availableBytes())) {
            throw new ReplyTooLongException(budget.report().hasRefusedLately() ? NO_MEMORY + " (memory-limit)" : NO_MEMORY);
        }
    }
}
