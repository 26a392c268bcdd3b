package io.granary.node.condition;

import io.granary.node.changes.ImplicitDeletes;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Eviction;
import io.granary.slots.keyspace.EvictionPolicy;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;

/**
 * The eviction of one memory group, and the writes that it could not make room for. Each group has its own lock, so that writes to a
 * full group do not delay writes to another one.
 */
final class GroupEviction {

    private final Eviction eviction;
    private final RandomGenerator random;
    private final ImplicitDeletes removals;
    private final ReentrantLock turn = new ReentrantLock();
    private final LongAdder refused = new LongAdder();
    private volatile boolean exhausted;
    private volatile CommandException full = Errors.OUT_OF_MEMORY;

    GroupEviction(Eviction eviction, RandomGenerator random, ImplicitDeletes removals) {
        this.eviction = eviction;
        this.random = random;
        this.removals = removals;
    }

    void configure(String group, EvictionPolicy policy, int samples, int decayMinutes) {
        eviction.configure(policy, samples, decayMinutes);
        full = new CommandException(Errors.OUT_OF_MEMORY.text() + " Memory group: " + group);
    }

    /** Evicts keys until a limit is no longer exceeded, or the time is over. Returns false if no key may be evicted. */
    boolean makeRoom(BooleanSupplier exceeded, long nowMs, BooleanSupplier outOfTime) {
        turn.lock();
        try {
            boolean room = eviction.makeRoom(exceeded, nowMs, random, outOfTime, removals);
            exhausted = !room;
            return room;
        } finally {
            turn.unlock();
        }
    }

    /** Whether the last eviction has ended because it found no key. */
    boolean isExhausted() {
        return exhausted;
    }

    /** Whether the latest search without success has found blessed keys. */
    boolean leftOnlyBlessed() {
        return eviction.leftOnlyBlessed();
    }

    /** The error for writes while the group is full. */
    CommandException full() {
        return full;
    }

    void countRefused() {
        refused.increment();
    }

    long refused() {
        return refused.sum();
    }

    void resetRefused() {
        refused.reset();
    }
}
