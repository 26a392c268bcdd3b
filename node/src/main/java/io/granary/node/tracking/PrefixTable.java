package io.granary.node.tracking;

import static io.granary.slots.roster.TableMemory.NONE;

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

    private final TableMemory memory;
    private final StampedLock lock = new StampedLock();
    private final Roster roster;
    /** The number of entries for each length of a prefix. A key is looked up once for each length. */
    private final NavigableMap<Integer, Integer> lengths = new TreeMap<>();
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
            lengths.merge(prefix.length, 1, Integer::sum);
            size = roster.size();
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
                lengths.computeIfPresent(prefix.length, (_, entries) -> entries == 1 ? null : entries - 1);
                size = roster.size();
            }
            return roster.first(name) == NONE;
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /** The prefixes with which a key begins. */
    List<byte[]> matching(MemorySegment key, long offset, int keyLength) {
        List<byte[]> matching = new ArrayList<>();
        long stamp = lock.readLock();
        try {
            for (int length : lengths.headMap(keyLength, true).keySet()) {
                byte[] prefix = new byte[length];
                MemorySegment.copy(key, ValueLayout.JAVA_BYTE, offset, prefix, 0, length);
                if (roster.first(memory.name(prefix)) != NONE) {
                    matching.add(prefix);
                }
            }
        } finally {
            lock.unlockRead(stamp);
        }
        return matching;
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
