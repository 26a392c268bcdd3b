package io.granary.gossip;

/** Exponential backoff: a delay that doubles after each failure, from {@code first} up to {@code most}. The caller chooses the unit. */
public record Backoff(long first, long most) {

    /** No delay needs more doublings to reach its limit, and no shift by this many bits overflows. */
    private static final int DOUBLINGS_MAX = 30;

    /** The delay that follows another one. The first delay follows 0. */
    public long after(long delay) {
        return Math.clamp(2 * delay, first, most);
    }

    /** The first delay, doubled this many times. */
    public long doubled(int times) {
        return Math.min(most, first << Math.min(times, DOUBLINGS_MAX));
    }
}
