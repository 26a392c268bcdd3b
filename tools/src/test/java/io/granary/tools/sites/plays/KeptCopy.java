package io.granary.tools.sites.plays;

import static org.assertj.core.api.Assertions.fail;

import io.granary.tools.sites.plays.Ledger.Answer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Checks the reads of one site: a standby gives up no acknowledged write, unless its own nodes fail or the operator allows it. */
final class KeptCopy {

    /** A standby empties a slot only when its new keys have arrived, and needs less time to load them. */
    private static final long REFILL_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    private final Roles roles;
    private final Ledger ledger;
    /** The latest read of each place that has lacked nothing. */
    private final Map<Place, Answer> shown = new HashMap<>();
    private final Map<Place, Long> lackingSinceNanos = new HashMap<>();

    KeptCopy(Roles roles, Ledger ledger) {
        this.roles = roles;
        this.ledger = ledger;
    }

    /** Returns false while the slot is refilled. */
    boolean check(Answer read) {
        Content content = read.content();
        Answer earlier = shown.get(read.place());
        boolean gaveUp = earlier != null && earlier.answeredNanos() < read.askedNanos()
                && roles.hasIntactCopySince(read.site(), earlier.askedNanos())
                && !content.writes().containsAll(ledger.acknowledgedOf(earlier.content()));
        boolean broken = roles.hasIntactCopy(read.site()) && ledger.isUnharmed(read.place())
                && (!content.isConsistent() || content.firstWrite().isEmpty());
        if (!gaveUp && !broken) {
            shown.put(read.place(), read);
            lackingSinceNanos.remove(read.place());
            return true;
        }
        long lackingNanos = read.askedNanos() - lackingSinceNanos.computeIfAbsent(read.place(), _ -> read.askedNanos());
        if ((gaveUp && !content.history().isEmpty()) || lackingNanos > REFILL_NANOS_MAX) {
            fail("The standby has given up its copy of %s%nEarlier it had %s", read, earlier);
        }
        return false;
    }
}
