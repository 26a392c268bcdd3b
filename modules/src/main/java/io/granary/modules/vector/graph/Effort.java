package io.granary.modules.vector.graph;

/**
 * How long a search goes on. It keeps some candidates, and ends when it has followed the links of all of them. Mostly it has found the
 * nearest elements long before. So it also ends when many elements, one after the other, have led to no nearer ones.
 *
 * @param candidates the number of elements to keep
 * @param nearest the number of elements, of those to keep, that have to be right
 * @param idleMax the number of elements without such a result after which the search ends
 * @param followedMax the number of elements after which it ends in any case
 */
record Effort(int candidates, int nearest, long idleMax, long followedMax) {

    /** A few more elements than a client usually wants. So the search does not end while it is still on its way to the nearest ones. */
    private static final int NEAREST_MIN = 32;

    /** The share of the candidates that a search may follow in vain. */
    private static final int IDLE_SHARE = 4;

    /** New elements need good neighbours, but not the best ones: with twice the share, searches find no more elements. */
    private static final int IDLE_SHARE_OF_NEW = 8;

    private static final int IDLE_MIN = 16;

    /** For a client that wants some of the nearest elements. */
    static Effort ofSearch(int wanted, int candidates) {
        return new Effort(candidates, nearest(wanted, candidates), Math.max(candidates / IDLE_SHARE, IDLE_MIN), Long.MAX_VALUE);
    }

    /** For a client that wants only elements of a certain kind. Most of those on the way may be of another kind. */
    static Effort withFilter(int candidates, long followedMax) {
        return new Effort(candidates, candidates, Long.MAX_VALUE, followedMax);
    }

    /**
     * As {@link #ofSearch}, for a client that wants only elements of a certain kind.
     *
     * @param share the share of the elements that are of this kind, above 0
     */
    static Effort ofShare(int wanted, int candidates, double share, long followedMax) {
        return new Effort(candidates, nearest(wanted, candidates), (long) (Math.max(candidates / IDLE_SHARE, IDLE_MIN) / share),
                followedMax);
    }

    /** For an element that needs neighbours. */
    static Effort ofNew(int links, int candidates) {
        return new Effort(candidates, nearest(links, candidates), Math.max(candidates / IDLE_SHARE_OF_NEW, IDLE_MIN), Long.MAX_VALUE);
    }

    private static int nearest(int wanted, int candidates) {
        return Math.min(Math.max(wanted, NEAREST_MIN), candidates);
    }
}
