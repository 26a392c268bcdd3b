package io.granary.tools.sites.plays;

import io.granary.node.simulation.Simulation;
import io.granary.tools.sites.Site;

/** What the play knows about the roles of the sites. It follows the nodes with a delay. */
final class Roles {

    private final Site first;
    private final Site second;
    private long epoch;
    private boolean changing;
    private boolean certain = true;
    private boolean intactCopy;
    private long intactSinceNanos;

    Roles(Site first, Site second) {
        this.first = first;
        this.second = second;
    }

    long epoch() {
        return epoch;
    }

    Site activeIn(long anEpoch) {
        return anEpoch % 2 == 0 ? first : second;
    }

    Site active() {
        return activeIn(epoch);
    }

    /** The site that is not active. It may be closed. */
    Site standby() {
        return activeIn(epoch + 1);
    }

    void heardOf(long anEpoch) {
        intactCopy &= anEpoch <= epoch;
        epoch = Math.max(epoch, anEpoch);
    }

    /** Whether a take-over runs. */
    boolean areChanging() {
        return changing;
    }

    void beginChange() {
        changing = true;
        certain = false;
    }

    /** The nodes may still complete a take-over whose command has failed. */
    void endChange(boolean succeeded) {
        changing = false;
        certain = succeeded;
    }

    boolean mayBeActive(Site site) {
        return site == active() || !certain;
    }

    /** The standby has been seen to follow, with all keys. */
    void settled() {
        certain = true;
        intactSinceNanos = intactCopy ? intactSinceNanos : Simulation.nowNanos();
        intactCopy = true;
    }

    /** Something happens to the nodes of a site that can interrupt the load of a copy. */
    void disturb(Site site) {
        intactCopy &= site != standby();
    }

    /** Whether a site is a standby that has no reason to lack keys. */
    boolean hasIntactCopy(Site site) {
        return intactCopy && site == standby();
    }

    boolean hasIntactCopySince(Site site, long nanos) {
        return hasIntactCopy(site) && intactSinceNanos <= nanos;
    }
}
