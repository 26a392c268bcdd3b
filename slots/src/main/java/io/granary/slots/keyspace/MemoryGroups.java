package io.granary.slots.keyspace;

import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;
import org.jspecify.annotations.Nullable;

/**
 * The memory groups of a keyspace, and the exact number of keys and bytes in each of them.
 *
 * <p>The group of a key follows from its database and its name. It is found when the key is created, and its number is stored in the
 * header of the record. So a later change of the key counts its bytes for the right group without another look-up. No file and no
 * message contains groups: each node finds them again.
 *
 * <p>When the groups change, {@link Regrouping} visits all keys in short steps. Until it has reached a key, the key counts for its old
 * group. The sums are exact at every moment, because the header says for which group a record counts. Number {@link #NONE} means that
 * the record counts for no group. All records have this number while there are no groups, and then nothing is counted.
 *
 * <p>The bytes of a group are those of its records and their large values. The hash tables belong to no group. The counters have
 * several parts, so that threads which use different heaps seldom write to the same cache line.
 */
public final class MemoryGroups {

    /** The number of a record that counts for no group. */
    static final int NONE = 0;

    /** In place of the number of a group: all keys, whatever their groups are. */
    public static final int ANY = 0;

    public static final int DEFAULT = 1;

    /** One more than the highest number of a group. */
    public static final int NUMBERS = 64;

    /** The most groups beside the default group. */
    public static final int NAMED_MAX = NUMBERS - DEFAULT - 1;

    private static final int PARTS = 16;
    private static final int LINE = 8;
    private static final int BYTES = 0;
    private static final int KEYS = 1;
    private static final int EXPIRING = 2;
    private static final int EVICTED = 3;

    private final DatabaseNumbers numbersOfDatabases;
    private final Map<String, Integer> numbers = new HashMap<>();

    private volatile @Nullable Rules rules;

    /** Created with the first group, so that a node without groups has none. */
    private volatile @Nullable AtomicLongArray counters;

    /** Changes when keys may belong to other groups than before. */
    private volatile int version;

    /**
     * The groups at one time.
     *
     * @param byNumber null for a number that no group has
     * @param countsFrequency whether a group has a policy of its own that counts accesses
     */
    private record Rules(
            List<MemoryGroup> groups, @Nullable MemoryGroup[] byNumber, GroupMatcher matcher, boolean countsFrequency) {}

    MemoryGroups(DatabaseNumbers numbersOfDatabases) {
        this.numbersOfDatabases = numbersOfDatabases;
    }

    /** Whether there are groups. */
    public boolean active() {
        return rules != null;
    }

    /** The groups in their order, without a default group that the operator has not defined. */
    public List<MemoryGroup> defined() {
        Rules now = rules;
        return now == null ? List.of() : now.groups;
    }

    /**
     * Replaces all groups. Keys that are in place change their group during the following calls of {@link Keyspace#reclaim}.
     *
     * @param groups at most {@link #NAMED_MAX}, and the default group if it has limits; an empty list turns the groups off
     * @throws IllegalStateException if keys of earlier groups still use too many numbers
     */
    public synchronized void define(List<MemoryGroup> groups) {
        if (groups.equals(defined())) {
            return;
        }
        if (counters == null) {
            counters = new AtomicLongArray(PARTS * NUMBERS * LINE);
        }
        forgetUnusedNumbers(groups);
        rules = groups.isEmpty() ? null : rulesOf(groups);
        version++;
    }

    /** Forgets the numbers of groups that are gone and have no keys any more. */
    private void forgetUnusedNumbers(List<MemoryGroup> groups) {
        List<String> names = groups.stream().map(MemoryGroup::name).toList();
        numbers.entrySet().removeIf(
                each -> !names.contains(each.getKey()) && keys(each.getValue()) == 0 && bytes(each.getValue()) == 0);
    }

    private Rules rulesOf(List<MemoryGroup> groups) {
        @Nullable MemoryGroup[] byNumber = new MemoryGroup[NUMBERS];
        byNumber[DEFAULT] = MemoryGroup.PLAIN_DEFAULT;
        List<MemoryGroup> named = new ArrayList<>();
        List<Integer> taken = new ArrayList<>();
        for (MemoryGroup group : groups) {
            if (group.name().equals(MemoryGroup.DEFAULT)) {
                byNumber[DEFAULT] = group;
            } else {
                int number = numbers.computeIfAbsent(group.name(), _ -> unusedNumber());
                byNumber[number] = group;
                named.add(group);
                taken.add(number);
            }
        }
        boolean frequency = groups.stream().anyMatch(group -> group.policy() != null && group.policy().countsFrequency());
        return new Rules(List.copyOf(groups), byNumber,
                new GroupMatcher(named, taken.stream().mapToInt(Integer::intValue).toArray()), frequency);
    }

    private int unusedNumber() {
        for (int number = DEFAULT + 1; number < NUMBERS; number++) {
            if (!numbers.containsValue(number)) {
                return number;
            }
        }
        throw new IllegalStateException("keys of earlier groups are still being moved to their new groups");
    }

    /** The group with a number; null if there is none. */
    public @Nullable MemoryGroup withNumber(int number) {
        Rules now = rules;
        return now == null ? null : now.byNumber[number];
    }

    /** The number of a group; 0 if it is not defined. */
    public int numberOf(MemoryGroup group) {
        Rules now = rules;
        return now == null ? NONE : Math.max(NONE, Arrays.asList(now.byNumber).indexOf(group));
    }

    /** The policy by which a record of a group is evicted, on a node with this {@code maxmemory-policy}. */
    EvictionPolicy policy(int number, EvictionPolicy ofNode) {
        MemoryGroup group = withNumber(number);
        return group == null ? ofNode : group.policy(ofNode);
    }

    /** As the method above, for a key that may have no record. */
    public EvictionPolicy policy(int database, MemorySegment key, long offset, int length, EvictionPolicy ofNode) {
        return active() ? policy(of(database, key, offset, length), ofNode) : ofNode;
    }

    /** Whether the access clocks of some groups count accesses, whatever {@code maxmemory-policy} says. */
    public boolean countFrequency() {
        Rules now = rules;
        return now != null && now.countsFrequency;
    }

    /** The number of a key's group; 0 if there are no groups. */
    public int of(int database, MemorySegment key, long offset, int length) {
        Rules now = rules;
        return now == null ? NONE : now.matcher.of(numbersOfDatabases.forClients(database), key, offset, length, DEFAULT);
    }

    /** Whether the record with a header counts for a group, which may be {@link #ANY}. */
    static boolean covers(int group, long header) {
        return group == ANY || RecordLayout.group(header) == group;
    }

    /** Whether a record counts for a group, which may be {@link #ANY}. The lock of its slot is held. */
    public static boolean covers(int group, SlotStore store, long record) {
        return covers(group, store.header(record));
    }

    // -- changes of keys, with the slot's lock held unless a flushed table is freed

    void added(int slot, int group, long bytes, boolean expires) {
        if (group != NONE) {
            add(slot, group, BYTES, bytes);
            add(slot, group, KEYS, 1);
            addExpiring(slot, group, expires ? 1 : 0);
        }
    }

    void removed(int slot, int group, long bytes, boolean expired) {
        if (group != NONE) {
            add(slot, group, BYTES, -bytes);
            add(slot, group, KEYS, -1);
            addExpiring(slot, group, expired ? -1 : 0);
        }
    }

    void addBytes(int slot, int group, long bytes) {
        if (group != NONE) {
            add(slot, group, BYTES, bytes);
        }
    }

    void addExpiring(int slot, int group, int delta) {
        if (group != NONE && delta != 0) {
            add(slot, group, EXPIRING, delta);
        }
    }

    void evicted(int slot, int group) {
        if (group != NONE) {
            add(slot, group, EVICTED, 1);
        }
    }

    private void add(int slot, int group, int counter, long delta) {
        AtomicLongArray all = counters;
        if (all != null) {
            all.getAndAdd(((slot & (PARTS - 1)) * NUMBERS + group) * LINE + counter, delta);
        }
    }

    // -- sums, from any thread

    private long sum(int group, int counter) {
        AtomicLongArray all = counters;
        long sum = 0;
        for (int i = group * LINE + counter; all != null && i < PARTS * NUMBERS * LINE; i += NUMBERS * LINE) {
            sum += all.getOpaque(i);
        }
        return sum;
    }

    /** The exact number of bytes that the keys of a group take, with flushed keys whose memory is not free yet. */
    public long bytes(int group) {
        return sum(group, BYTES);
    }

    /** The number of keys in a group, with flushed keys whose memory is not free yet. */
    public long keys(int group) {
        return sum(group, KEYS);
    }

    /** The number of keys in a group that have an expiry. */
    public long expiring(int group) {
        return sum(group, EXPIRING);
    }

    /** The number of keys of a group that were evicted. */
    public long evicted(int group) {
        return sum(group, EVICTED);
    }

    /** Counts evicted keys from 0 on again (CONFIG RESETSTAT). */
    public void resetEvicted() {
        AtomicLongArray all = counters;
        for (int i = EVICTED; all != null && i < all.length(); i += LINE) {
            all.set(i, 0);
        }
    }

    // -- changes of the groups

    /** Changes when keys may belong to other groups than before. */
    int version() {
        return version;
    }

    /** Called when keys have changed their database, or come from a node that may have had other groups. */
    synchronized void keysHaveMoved() {
        if (active()) {
            version++;
        }
    }
}
