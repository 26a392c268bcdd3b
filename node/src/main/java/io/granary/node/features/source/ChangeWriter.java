package io.granary.node.features.source;

import io.granary.gossip.Backoff;
import io.granary.node.client.BlockedClient;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.fault.Faults;
import io.granary.node.features.source.ChangeQueue.Entry;
import io.granary.node.features.source.PostponedChanges.Postponed;
import io.granary.node.system.Clock;
import io.granary.node.system.Signal;
import io.granary.resp.ReplyWriter;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.sources.Change;
import io.granary.sources.Outcome;
import io.granary.sources.SourceDefinition.Writes;
import io.granary.sources.SourceException;
import io.granary.sources.SourceKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Tells one source of the changes in its queue.
 *
 * <p>There is one batch at a time, with at most one change for each key. So the source gets the changes of a key in their order. A
 * change leaves the queue only when the source has it and the key has not changed again. After a failure, a failover or the move of a
 * slot, the source may get a change twice. An earlier primary may even tell it of a change after the new primary has told it of a later
 * one: the version of the change shows this.
 *
 * <p>A change that fails although the source works, because its row is locked for example, is postponed. A second thread repeats these
 * changes, so that the other ones do not wait for the same lock again and again. A postponed key belongs to this thread until the source
 * has its change.
 */
final class ChangeWriter {

    private static final int BATCH = 200;
    private static final long BATCH_BYTES = 8L * 1024 * 1024;
    /** How often all slots are searched for changes that another node has left. */
    private static final long SEARCH_MS = 1000;
    private static final Backoff RETRY_MS = new Backoff(50, 1000);

    private final KeySource source;
    private final ChangeQueue queue;
    private final SourceThreads threads;
    private final Keyspace keyspace;
    private final IntPredicate owned;
    private final Consumer<ByteBuffer> written;
    private final Clock clock;
    private final Faults faults;
    private final Signal news = new Signal();
    private final Confirmations confirmations = new Confirmations();
    private final PostponedChanges postponed = new PostponedChanges();
    private long searchedMs;
    /** The latest slot whose changes were read. */
    private int latestSlot = -1;

    /**
     * @param owned whether this node alone has the keys of a slot
     * @param written told of each key whose change the source has, while the lock of its slot is held
     */
    ChangeWriter(
            KeySource source, ChangeQueue queue, SourceThreads threads, Keyspace keyspace, IntPredicate owned,
            Consumer<ByteBuffer> written, Clock clock, Faults faults) {
        this.source = source;
        this.queue = queue;
        this.threads = threads;
        this.keyspace = keyspace;
        this.owned = owned;
        this.written = written;
        this.clock = clock;
        this.faults = faults;
    }

    ChangeQueue queue() {
        return queue;
    }

    /** The clients that wait until the source has their changes. */
    Confirmations confirmations() {
        return confirmations;
    }

    /** Notes that the queue has a new change. */
    void changed() {
        news.raise();
    }

    /** Answers a client with OK when the queue is empty. */
    void awaitEmpty(BlockedClient client, BooleanSupplier gone) {
        threads.store(commands -> {
            if (search(commands) && queue.size() == 0) {
                client.answer(ReplyWriter::ok);
            } else if (!gone.getAsBoolean()) {
                threads.storeAfter(RETRY_MS.first(), _ -> awaitEmpty(client, gone));
            }
        });
    }

    // ---- threads ----

    /** Begins with the changes that an earlier process or another node has left. */
    void start() {
        repeat(this::collect, () -> news.await(SEARCH_MS));
        repeat(this::collectPostponed, () -> postponed.await(clock::unixMs));
    }

    /** Waits for further changes. */
    private interface Pause {
        void await() throws InterruptedException;
    }

    /** Writes batch after batch on a thread of its own, until the node stops. */
    private void repeat(Function<BackgroundCommands, List<Entry>> next, Pause pause) {
        threads.ask(() -> {
            try {
                write(next, pause);
            } catch (InterruptedException _) {
                // the node stops
            } catch (RuntimeException | Error fault) {
                faults.report("the changes for the source " + source.definition().name(), fault);
                threads.storeAfter(RETRY_MS.most(), _ -> repeat(next, pause));
            }
        });
    }

    private void write(Function<BackgroundCommands, List<Entry>> next, Pause pause) throws InterruptedException {
        long retryMs = RETRY_MS.first();
        while (!Thread.currentThread().isInterrupted()) {
            List<Entry> batch = source.paused() ? List.of() : threads.compute(next);
            if (batch.isEmpty()) {
                pause.await();
            } else if (write(batch)) {
                retryMs = RETRY_MS.first();
            } else {
                Thread.sleep(retryMs);
                retryMs = RETRY_MS.after(retryMs);
            }
        }
    }

    // ---- what to write ----

    private List<Entry> collect(BackgroundCommands commands) {
        if (Math.abs(clock.unixMs() - searchedMs) >= SEARCH_MS) {
            search(commands);
            searchedMs = clock.unixMs();
        }
        List<Integer> slots = queue.slots(latestSlot).stream().filter(owned::test).toList();
        // the lease rests while no client writes, and only changes are a reason to renew it
        if (slots.isEmpty() || !commands.holdsLease()) {
            return List.of();
        }
        List<Entry> batch = new ArrayList<>();
        long bytes = 0;
        for (int slot : slots) {
            if (batch.size() >= BATCH || bytes >= BATCH_BYTES) {
                break;
            }
            int room = BATCH - batch.size();
            List<Entry> more = new ArrayList<>();
            long left = BATCH_BYTES - bytes;
            commands.inSlot(slot, () -> more.addAll(queue.read(slot, room, left, postponed, commands)));
            batch.addAll(more);
            latestSlot = slot;
            bytes += more.stream().mapToLong(entry -> entry.encoded().length).sum();
        }
        return Collections.unmodifiableList(batch);
    }

    private List<Entry> collectPostponed(BackgroundCommands commands) {
        List<Postponed> due = new ArrayList<>();
        for (Postponed each : postponed.due(BATCH, clock.unixMs())) {
            if (owned.test(each.slot())) {
                due.add(each);
            } else {
                // the slot has moved away with the change
                postponed.remove(each.key());
            }
        }
        if (due.isEmpty() || !commands.holdsLease()) {
            return List.of();
        }
        List<Entry> batch = new ArrayList<>();
        long bytes = 0;
        for (Postponed each : due) {
            if (bytes >= BATCH_BYTES) {
                break;
            }
            AtomicReference<@Nullable Entry> found = new AtomicReference<>();
            boolean read = commands.inSlot(each.slot(), () -> found.set(queue.get(each.key().array(), each.slot(), commands)));
            Entry entry = found.get();
            if (entry != null) {
                batch.add(entry);
                bytes += entry.encoded().length;
            } else if (read) {
                // another node has written it
                postponed.remove(each.key());
            }
        }
        return Collections.unmodifiableList(batch);
    }

    /**
     * Finds the slots with changes, also those that this node has got from another one or from its files, and counts the changes.
     * Returns false if it cannot read some slots now, for example because writes are paused.
     */
    private boolean search(BackgroundCommands commands) {
        long[] count = {0};
        boolean complete = true;
        for (int slot = 0; slot < keyspace.slots(); slot++) {
            SlotStore store = keyspace.storeIfPresent(0, slot);
            if (store == null || store.size() == 0 || !owned.test(slot)) {
                continue;
            }
            int here = slot;
            complete &= commands.inSlot(slot, () -> {
                if (store.find(queue.name(here)) != SlotStore.NONE) {
                    queue.mayHave(here);
                    count[0] += queue.count(here, commands);
                }
            });
        }
        if (complete) {
            queue.size(count[0]);
        }
        return complete;
    }

    // ---- what has become of it ----

    /** Returns false if the source takes no change at the moment. */
    private boolean write(List<Entry> batch) throws InterruptedException {
        List<Entry> sent = new ArrayList<>();
        List<Entry> unsuitable = new ArrayList<>();
        List<Change> changes = new ArrayList<>();
        for (Entry entry : batch) {
            SourceKey key = source.definition().pattern().match(entry.key());
            QueuedChange change = entry.change();
            if (key != null && change.writable()) {
                sent.add(entry);
                changes.add(new Change(key, change.version(), change.row()));
            } else {
                unsuitable.add(entry);
            }
        }
        List<Outcome> outcomes;
        try {
            outcomes = changes.isEmpty() ? List.of() : source.backend().write(changes);
        } catch (SourceException failure) {
            source.failed(failure, clock.unixMs());
            source.countRetry();
            return false;
        }
        source.worked();
        threads.compute(commands -> {
            unsuitable.forEach(entry -> settle(entry, "has no place for a value of this type", commands));
            for (int i = 0; i < outcomes.size(); i++) {
                switch (outcomes.get(i)) {
                    case Outcome.Written _ -> settle(sent.get(i), null, commands);
                    case Outcome.Refused(String reason) -> settle(sent.get(i), reason, commands);
                    case Outcome.Failed(String reason) -> postpone(sent.get(i), reason, false, commands);
                    case Outcome.Unclear(String reason) -> postpone(sent.get(i), reason, true, commands);
                }
            }
            return true;
        });
        return !unsuitable.isEmpty()
                || outcomes.stream().anyMatch(outcome -> outcome instanceof Outcome.Written || outcome instanceof Outcome.Refused);
    }

    /** Whether some changes wait for another attempt. From any thread. */
    boolean repeatsChanges() {
        return !postponed.isEmpty();
    }

    private void postpone(Entry entry, String reason, boolean unclear, BackgroundCommands commands) {
        source.postponed(reason, clock.unixMs());
        if (!postponed.add(ByteBuffer.wrap(entry.key()), entry.slot(), unclear, clock.unixMs())) {
            settle(entry, reason, commands);
        }
    }

    private void settle(Entry entry, @Nullable String refusal, BackgroundCommands commands) {
        ByteBuffer key = ByteBuffer.wrap(entry.key());
        postponed.remove(key);
        if (refusal == null) {
            postponed.taken(clock.unixMs());
        }
        boolean heard = confirmations.isAwaited(key, entry.version());
        commands.inOwnSlot(entry.slot(), () -> {
            // a row that was read before the source had the change is out of date
            written.accept(key);
            if (refusal != null && !heard) {
                // first, so that the change stays in the queue if there is no memory for this
                queue.reject(entry, refusal, commands);
            }
            boolean newest = queue.remove(entry, commands);
            if (refusal != null && newest && source.definition().writes() == Writes.THROUGH) {
                // the next read gets what the source has
                commands.run("DEL".getBytes(StandardCharsets.US_ASCII), entry.key());
            }
        });
        source.countChange(refusal == null);
        confirmations.end(key, entry.version(), refusal);
    }
}
