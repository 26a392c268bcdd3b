package io.granary.node.tracking;

import static io.granary.slots.roster.TableMemory.NONE;

import io.granary.resp.Segments;
import io.granary.slots.roster.Name;
import io.granary.slots.roster.Roster;
import io.granary.slots.roster.TableMemory;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.locks.StampedLock;

/** The IDs of the clients that have subscribed to each prefix, stored off-heap. From any thread; it takes no lock of the node. */
final class PrefixTable {

    private static final int GROUP_BITS = 14;
    private static final int ODD_BITS = 0x9e3779b9;

    private final TableMemory memory;
    private final StampedLock lock = new StampedLock();
    private final Roster roster;
    /** The number of entries for each length of a prefix. */
    private final NavigableMap<Integer, Integer> lengths = new TreeMap<>();
    /** A counting filter: the number of entries for each group of rolling hashes. Most other keys need neither a copy nor the lock. */
    private int[] groupSizes = {};
    private volatile int[] sortedLengths = {};
    private volatile int size;

    PrefixTable(TableMemory memory) {
        this.memory = memory;
        roster = new Roster(memory);
    }

    /** The number of distinct prefixes. */
    int size() {
        return size;
    }

    /** Returns false if the client already has the prefix. If there is no memory, it throws and changes nothing. */
    boolean add(byte[] prefix, long client) {
        Name name = memory.name(prefix);
        long stamp = lock.writeLock();
        try {
            if (roster.find(name, client) != NONE) {
                return false;
            }
            roster.add(name, client, Roster.FIELDS);
            count(prefix, 1);
            return true;
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /** Returns whether no client of the prefix is left. */
    boolean remove(byte[] prefix, long client) {
        Name name = memory.name(prefix);
        long stamp = lock.writeLock();
        try {
            long entry = roster.find(name, client);
            if (entry != NONE) {
                roster.remove(entry);
                memory.free(entry);
                count(prefix, -1);
            }
            return roster.first(name) == NONE;
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    private void count(byte[] prefix, int change) {
        int hash = 0;
        for (byte next : prefix) {
            hash = roll(hash, next);
        }
        if (groupSizes.length == 0) {
            groupSizes = new int[1 << GROUP_BITS];
        }
        groupSizes[group(hash)] += change;
        lengths.merge(prefix.length, change, (entries, _) -> entries + change == 0 ? null : entries + change);
        // This write also publishes the filter.
        int[] known = sortedLengths;
        sortedLengths = lengths.size() == known.length ? known : lengths.keySet().stream().mapToInt(Integer::intValue).toArray();
        size = roster.size();
    }

    private static int roll(int hash, byte next) {
        return (hash + Byte.toUnsignedInt(next) + 1) * ODD_BITS;
    }

    private static int group(int hash) {
        return hash >>> (Integer.SIZE - GROUP_BITS);
    }

    /** The prefixes with which a key begins. */
    List<byte[]> matching(MemorySegment key, long offset, int keyLength) {
        List<byte[]> matching = new ArrayList<>();
        int[] sorted = sortedLengths;
        int hash = 0;
        int length = 0;
        for (int i = 0; i < sorted.length && sorted[i] <= keyLength; i++) {
            for (; length < sorted[i]; length++) {
                hash = roll(hash, Segments.getByte(key, offset + length));
            }
            if (groupSizes[group(hash)] > 0) {
                byte[] prefix = key.asSlice(offset, length).toArray(ValueLayout.JAVA_BYTE);
                if (holds(memory.name(prefix))) {
                    matching.add(prefix);
                }
            }
        }
        return matching;
    }

    private boolean holds(Name prefix) {
        long stamp = lock.readLock();
        try {
            return roster.first(prefix) != NONE;
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /** The clients of a prefix, in the order in which they have subscribed. */
    List<Long> clients(byte[] prefix) {
        List<Long> clients = new ArrayList<>();
        long stamp = lock.readLock();
        try {
            for (long entry = roster.first(memory.name(prefix)); entry != NONE; entry = roster.next(entry)) {
                clients.add(roster.client(entry));
            }
        } finally {
            lock.unlockRead(stamp);
        }
        return clients;
    }
}
