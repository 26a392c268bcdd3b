package io.granary.tools.sites.plays;

import java.util.random.RandomGenerator;

/**
 * Something that happens to a site or to the line.
 *
 * @param atActiveSite which site it hits, or from which site the line is cut
 * @param choice chooses the node, the slot or the bandwidth. Node 0 is the runner
 */
record Fault(Kind kind, boolean atActiveSite, int choice) {

    private static final int CHOICES = 60;
    private static final int FAULTS_PER_RUNNER = 3;

    enum Kind {
        KILL, POWER, PAUSE,
        /** A node reaches no other node of its site, but it still reaches the other site. */
        ISOLATION,
        KILL_SITE, POWER_SITE,
        FAILOVER, SLOT_MOVE,
        /** All nodes of a site save a snapshot. A site without append-only files returns to it after a restart. */
        SAVE,
        CUT, ONE_WAY_CUT, RESET, NARROW_LINE
    }

    static Fault random(RandomGenerator random) {
        return new Fault(Kind.values()[random.nextInt(Kind.values().length)], random.nextBoolean(),
                random.nextInt(FAULTS_PER_RUNNER) == 0 ? 0 : random.nextInt(CHOICES));
    }

    @Override
    public String toString() {
        return kind + "-" + (atActiveSite ? "active" : "standby") + "-" + choice;
    }
}
