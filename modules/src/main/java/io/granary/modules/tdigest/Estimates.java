package io.granary.modules.tdigest;

/**
 * What a t-digest tells about its observations. Each estimate merges the digest first. Without observations, it is NaN.
 *
 * <p>Half of the weight of a centroid is thought to lie on each side of its mean, spread evenly up to the next mean. But a centroid of
 * weight 1 is one observation at exactly its mean, and there is one observation at the minimum and one at the maximum.
 */
final class Estimates {

    private final TDigest digest;

    Estimates(TDigest digest) {
        this.digest = digest;
    }

    private double mean(int centroid) {
        return digest.mean(centroid);
    }

    private double weight(int centroid) {
        return (double) digest.weight(centroid);
    }

    private double total() {
        return (double) digest.observations();
    }

    /** Merges the digest. Returns its last centroid, or -1. */
    private int last() {
        digest.merge();
        return digest.merged() - 1;
    }

    /** The weight on each side of a centroid that is not spread. */
    private double exact(int centroid) {
        return digest.weight(centroid) == 1 ? 0.5 : 0;
    }

    // -- from a value to a share

    /** The share of the observations that are below a value, with half of those that equal it. */
    double shareBelow(double value) {
        int last = last();
        if (last < 0) {
            return Double.NaN;
        }
        if (value < digest.min() || value > digest.max()) {
            return value < digest.min() ? 0 : 1;
        }
        if (last == 0) {
            return 0.5;
        }
        if (value < mean(0)) {
            return shareInTail(0, value - digest.min(), mean(0) - digest.min());
        }
        if (value > mean(last)) {
            return 1 - shareInTail(last, digest.max() - value, digest.max() - mean(last));
        }
        double before = 0;
        for (int i = 0; i < last; i++) {
            if (mean(i) == value) {
                return (before + weightAt(i, value) / 2) / total();
            }
            if (mean(i) < value && value < mean(i + 1)) {
                return weightBelow(value, i, before) / total();
            }
            before += weight(i);
        }
        return 1 - 0.5 / total();
    }

    /** The share between an extreme observation and a value. The mean of the outermost centroid is {@code width} away from the extreme. */
    private double shareInTail(int centroid, double distance, double width) {
        return (distance == 0 ? 0.5 : 1 + distance / width * (weight(centroid) / 2 - 1)) / total();
    }

    /** The weight of all centroids from {@code first} on that have this mean. */
    private double weightAt(int first, double mean) {
        double weight = 0;
        for (int i = first; i < digest.merged() && mean(i) == mean; i++) {
            weight += weight(i);
        }
        return weight;
    }

    /** The weight below a value that lies between a centroid and the next one. */
    private double weightBelow(double value, int left, double before) {
        double spread = (weight(left) + weight(left + 1)) / 2 - exact(left) - exact(left + 1);
        double below = before + weight(left) / 2 + exact(left);
        return spread == 0 ? below : below + spread * (value - mean(left)) / (mean(left + 1) - mean(left));
    }

    /** The number of observations below a value, or above it. It is -1 for a value before the first one, and -2 without observations. */
    long rank(double value, boolean reverse) {
        if (digest.observations() == 0) {
            return -2;
        }
        if (value < digest.min() || value > digest.max()) {
            return (value < digest.min()) == reverse ? (long) total() : -1;
        }
        double below = shareBelow(value) * total();
        return (long) (reverse ? total() - Math.round(below) : Math.ceil(below - 0.5));
    }

    // -- from a share to a value

    /** The value below which this share of the observations lies. */
    double quantile(double share) {
        int last = last();
        if (last <= 0) {
            return last < 0 ? Double.NaN : mean(0);
        }
        double rank = share * total();
        if (weight(0) > 1 && rank < weight(0) / 2) {
            return digest.min() + (rank - 1) / (weight(0) / 2 - 1) * (mean(0) - digest.min());
        }
        if (rank > (double) (digest.observations() - 1)) {
            return digest.max();
        }
        if (weight(last) > 1 && total() - rank <= weight(last) / 2) {
            return digest.max() - (total() - rank - 1) / (weight(last) / 2 - 1) * (digest.max() - mean(last));
        }
        double center = weight(0) / 2;
        for (int i = 0; i < last; i++) {
            double nextCenter = center + (weight(i) + weight(i + 1)) / 2;
            if (nextCenter > rank) {
                return between(i, rank - center, nextCenter - rank);
            }
            center = nextCenter;
        }
        return digest.max();
    }

    /** The value with so much weight between it and the means of a centroid and of the next one. */
    private double between(int left, double toLeft, double toRight) {
        if (exact(left) > 0 && toLeft < 0.5) {
            return mean(left);
        }
        if (exact(left + 1) > 0 && toRight <= 0.5) {
            return mean(left + 1);
        }
        double ofLeft = toRight - exact(left + 1);
        double ofRight = toLeft - exact(left);
        double value = (mean(left) * ofLeft + mean(left + 1) * ofRight) / (ofLeft + ofRight);
        double high = value < mean(left + 1) ? value : mean(left + 1);
        return mean(left) > high ? mean(left) : high;
    }

    /** The observation with a rank, counted from 0. */
    double byRank(long rank, boolean reverse) {
        if (digest.observations() == 0) {
            return Double.NaN;
        }
        if (rank == 0) {
            return reverse ? digest.max() : digest.min();
        }
        if ((double) rank >= total()) {
            return reverse ? Double.NEGATIVE_INFINITY : Double.POSITIVE_INFINITY;
        }
        double share = (reverse ? total() - rank - 1 : rank) / total();
        return last() > 0 && share * total() < 1 ? digest.min() : quantile(share);
    }

    /** The mean of the observations between two quantiles. */
    double trimmedMean(double lowShare, double highShare) {
        int last = last();
        if (last <= 0) {
            return last < 0 ? Double.NaN : mean(0);
        }
        double low = Math.floor(total() * lowShare);
        double high = Math.ceil(total() * highShare);
        double before = 0;
        double sum = 0;
        double count = 0;
        for (int i = 0; i <= last && before < high; i++) {
            double taken = Math.min(high - before, weight(i) - Math.clamp(low - before, 0, weight(i)));
            sum += mean(i) * taken;
            count += taken;
            before += weight(i);
        }
        return sum / count;
    }
}
