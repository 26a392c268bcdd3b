package io.granary.node.process;

import io.granary.node.system.Clock;
import io.granary.node.system.HumanBytes;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What a {@link MemoryBudget} tells the operator. From any thread. */
public final class MemoryReport {

    private static final long REFUSAL_LASTS_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long ABORT_LASTS_NANOS = TimeUnit.HOURS.toNanos(1);

    private final MemoryLimit limit;
    private final MemoryLedger ledger;
    private final Clock clock;
    private volatile long refusedNanos;
    private volatile long abortedNanos;
    private volatile long splitNanos;

    MemoryReport(MemoryLimit limit, MemoryLedger ledger, Clock clock) {
        this.limit = limit;
        this.ledger = ledger;
        this.clock = clock;
        refusedNanos = clock.nanos() - REFUSAL_LASTS_NANOS;
        abortedNanos = clock.nanos() - ABORT_LASTS_NANOS;
        splitNanos = abortedNanos;
    }

    public void noteRefusal() {
        refusedNanos = clock.nanos();
    }

    /** Notes that a script or transaction has run out of memory after its first write. */
    public void noteAbort() {
        abortedNanos = clock.nanos();
    }

    /** Notes that the changes of a script have become several entries of the replication log. */
    public void noteSplit() {
        splitNanos = clock.nanos();
    }

    /** How a lack of memory has weakened the atomicity of a unit in the last hour; null if it has not. */
    public @Nullable String lostAtomicity() {
        if (clock.nanos() - abortedNanos < ABORT_LASTS_NANOS) {
            return "has ended a script or transaction after its first write in the last hour, because it ran out of memory. "
                    + "Its earlier writes remain";
        }
        return clock.nanos() - splitNanos < ABORT_LASTS_NANOS
                ? "has replicated a script in several parts in the last hour, because its changes fit neither in memory nor on disk"
                : null;
    }

    /** Whether a request was refused, or a buffer given up, in the last minute. */
    public boolean hasRefusedLately() {
        return limit.isSet() && clock.nanos() - refusedNanos < REFUSAL_LASTS_NANOS;
    }

    /** For a message: "200.00M of the 256.00M that it may use (memory-limit)". */
    public String usage() {
        return HumanBytes.of(ledger.usedBytes()) + " of the " + HumanBytes.of(limit.bytes()) + " that it may use (" + limit.origin() + ")";
    }

    /** The reason for a refusal, and the remedy. */
    public String shortage() {
        return "the node has " + usage() + ". Give it more memory, or lower maxmemory";
    }
}
