package io.granary.slots.keyspace;

/** The best candidates of all samples of an {@link Eviction}, in ascending order of their scores. */
final class EvictionPool {

    private static final int CAPACITY = 32;

    private final long[] places = new long[CAPACITY];
    private final long[] records = new long[CAPACITY];
    private final long[] scores = new long[CAPACITY];
    private int size;

    /** Adds a candidate if the pool has room, or if the candidate is better than the worst one. */
    void offer(long place, long record, long score) {
        if (size < CAPACITY || score > scores[0]) {
            insert(place, record, score);
        }
    }

    private void insert(long place, long record, long score) {
        int at = 0;
        while (at < size && scores[at] < score) {
            at++;
        }
        for (int i = at; i < size && scores[i] == score; i++) {
            if (records[i] == record) {
                return;
            }
        }
        if (size == CAPACITY) {
            move(1, 0, --at);
        } else {
            move(at, at + 1, size++ - at);
        }
        places[at] = place;
        records[at] = record;
        scores[at] = score;
    }

    private void move(int from, int to, int count) {
        System.arraycopy(places, from, places, to, count);
        System.arraycopy(records, from, records, to, count);
        System.arraycopy(scores, from, scores, to, count);
    }

    int size() {
        return size;
    }

    /** The place of a candidate. The best one has rank 0. */
    long place(int rank) {
        return places[size - 1 - rank];
    }

    long bestRecord() {
        return records[size - 1];
    }

    long bestScore() {
        return scores[size - 1];
    }

    void dropBest() {
        size--;
    }
}
