package io.granary.slots.keyspace;

import java.util.random.RandomGenerator;

/**
 * Chooses stores at random, so that each key has about the same chance to lie in a random bucket of the next store. It reads the numbers
 * of keys of all slots once for many choices. It takes no lock, and only one thread may use it.
 */
final class StoreDraw {

    /** The usual number of keys in a bucket. A smaller store has this weight, because its one bucket shows all its keys. */
    static final int KEYS_PER_BUCKET = 8;

    private static final int CHOICES_MIN = 64;
    private static final int CHOICES_MAX = 2048;

    private final Keyspace keyspace;
    private final boolean onlyExpiring;
    private int[] choices = {};
    private int left;
    private long keys;

    StoreDraw(Keyspace keyspace, boolean onlyExpiring) {
        this.keyspace = keyspace;
        this.onlyExpiring = onlyExpiring;
    }

    /** The number of keys at the last {@link #renew}. */
    long keys() {
        return keys;
    }

    boolean hasNext() {
        return left > 0;
    }

    /** The next store, as {@code database * slots + slot}. */
    int next(RandomGenerator random) {
        int at = (int) ((Integer.toUnsignedLong(random.nextInt()) * left) >>> Integer.SIZE);
        int chosen = choices[at];
        choices[at] = choices[--left];
        return chosen;
    }

    /**
     * Lays the weights of all stores end to end, and chooses the stores at equal distances from a random point on.
     *
     * @param byBytes whether a store weighs as much as its memory. That favours large keys, but has to read each store
     */
    void renew(RandomGenerator random, boolean byBytes) {
        left = 0;
        long total = weigh(byBytes);
        if (total == 0) {
            return;
        }
        int count = Math.clamp(total / KEYS_PER_BUCKET, CHOICES_MIN, CHOICES_MAX);
        if (choices.length < count) {
            choices = new int[Math.min(2 * count, CHOICES_MAX)];
        }
        long distance = random.nextLong(total);
        for (int index = 0; index < keyspace.databases(); index++) {
            Database database = keyspace.database(index);
            int end = end(index);
            for (int slot = database.first(); slot < end; slot++) {
                for (distance -= weight(database, slot, byBytes) * count; distance < 0 && left < count; distance += total) {
                    choices[left++] = index * keyspace.slots() + slot;
                }
            }
        }
    }

    private long weigh(boolean byBytes) {
        long total = 0;
        long all = 0;
        for (int index = 0; index < keyspace.databases(); index++) {
            Database database = keyspace.database(index);
            int end = end(index);
            for (int slot = database.first(); slot < end; slot++) {
                all += keys(database, slot);
                total += weight(database, slot, byBytes);
            }
        }
        keys = all;
        return total;
    }

    /** The slot after the last one of a database that may be chosen. */
    private int end(int index) {
        Database database = keyspace.database(index);
        return keyspace.isCopy(index) || (onlyExpiring && !database.mayExpire()) ? 0 : database.end();
    }

    long keys(Database database, int slot) {
        return onlyExpiring ? database.expiring(slot) : database.size(slot);
    }

    private long weight(Database database, int slot, boolean byBytes) {
        long count = keys(database, slot);
        SlotStore store = byBytes && count > 0 ? database.storeIfPresent(slot) : null;
        return store != null ? Math.max(1, store.bytes()) : Math.max(count, Math.min(count, 1) * KEYS_PER_BUCKET);
    }
}
