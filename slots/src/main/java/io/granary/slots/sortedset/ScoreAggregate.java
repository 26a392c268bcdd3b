package io.granary.slots.sortedset;

/** How an operation combines the scores of a member in several sets: the option AGGREGATE. */
enum ScoreAggregate {
    /** The sum of positive and negative infinity is 0. */
    SUM,
    MIN,
    MAX,
    /** The sum of the weights of the sets that contain the member. Its scores do not matter. */
    COUNT;

    /** What a member contributes to the result if a set with a weight contains it. */
    double weighted(double weight, double score) {
        return numberOrZero(this == COUNT ? weight : weight * score);
    }

    double of(double one, double other) {
        return switch (this) {
            case SUM, COUNT -> numberOrZero(one + other);
            case MIN -> other < one ? other : one;
            case MAX -> other > one ? other : one;
        };
    }

    private static double numberOrZero(double score) {
        return Double.isNaN(score) ? 0 : score;
    }
}
