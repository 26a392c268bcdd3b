package io.granary.node.features.search;

import io.granary.gossip.ClusterView;
import io.granary.modules.search.NodeSearch;
import io.granary.modules.search.index.Catalog;
import io.granary.modules.search.index.LinkWriter;
import io.granary.modules.search.index.NodeIndexes;
import io.granary.modules.search.schema.Definition;
import io.granary.modules.search.text.Synonyms;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.Claimant;
import io.granary.node.shards.LaterReplies;
import io.granary.node.shards.ServedSlots;
import io.granary.node.shards.Shards;
import io.granary.node.shards.SlotQuestion;
import io.granary.node.shared.SharedIndexes;
import io.granary.node.system.Clock;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.CommandException;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.NativeBytes;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The indexes over all slots of this node. One search at a time uses them. Short searches run on the thread that asks for them, longer ones
 * and the work of idle time on a thread of their own. There is no such thread without an index.
 */
final class LocalSearches implements Shards.Local, AutoCloseable {

    private static final int WAITING_MAX = 1000;
    private static final long END_MS = 5000;
    private static final byte[] DELETE = "DEL".getBytes(StandardCharsets.US_ASCII);
    /** So long may a search keep the thread of its caller, which serves other clients. Its last step may take as long again. */
    private static final long BRIEF_NANOS = TimeUnit.MICROSECONDS.toNanos(500);
    private static final long UPKEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    /** So long a search reads the keys for a new index before the next one has its turn. */
    private static final long READING_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    /** Leaves a part of the core to clients. */
    private static final long UPKEEP_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final int QUIET_TICKS_MAX = 10;
    /** Whether the launcher has given virtual threads the stack for the deepest query. In an application's JVM, they have less. */
    private static final boolean LARGE_STACKS = Boolean.getBoolean("granary.large-stacks");

    /** The commands that do not wait for an index which still reads all keys, and how long they wait for a smaller part of this work. */
    private static final Map<String, Long> CATCH_UP_MS_MAX = Map.of("FT.INFO", 500L, "FT._LIST", 0L, "FT.EXPLAIN", 0L, "FT.EXPLAINCLI", 0L);

    /** The node that has asked knows this text, and asks again. */
    static final String STILL_READS = "ERR a new index still reads the keys that were there before it. FT.INFO shows the progress";
    private static final String TOO_MANY = "ERR more than " + WAITING_MAX + " searches wait on a node";

    private final Keyspace keyspace;
    private final ServedSlots servedSlots;
    private final NodeCondition condition;
    private final Clock clock;
    private final Supplier<CallSettings> settings;
    /** The names of the indexes; null before the first {@link #define}, which brings those from before the start. */
    private volatile @Nullable Set<String> names;
    /** The thread that has it may use the indexes. */
    private final ReentrantLock turn = new ReentrantLock();
    private final NodeIndexes indexes;
    private final ThreadPoolExecutor thread;
    private final LaterReplies replies;
    private final RandomGenerator random;
    private final Faults faults;
    private final LinkFile links;
    private final Supplier<BackgroundCommands> writes;
    private volatile boolean closed;
    private volatile List<Definition> temporary = List.of();
    /** Only {@link #tick} uses this. */
    private int quietTicks;
    /** Whether the thread has upkeep to do, or does it. */
    private volatile boolean upkeepWaits;

    /**
     * @param linked whether this node is a primary, or has been in sync with its primary since it began to follow it
     * @param writes makes what deletes keys
     */
    LocalSearches(
            Keyspace keyspace, Supplier<@Nullable ClusterView> view, NodeCondition condition, BooleanSupplier linked, Clock clock,
            LaterReplies replies, RandomGenerator random, Faults faults, LinkFile links, Supplier<CallSettings> settings,
            Supplier<BackgroundCommands> writes) {
        this.keyspace = keyspace;
        this.writes = writes;
        this.links = links;
        this.settings = settings;
        servedSlots = new ServedSlots(view, condition, linked);
        this.condition = condition;
        this.clock = clock;
        this.replies = replies;
        this.random = random;
        this.faults = faults;
        indexes = new NodeIndexes(keyspace);
        thread = faults.threads().with(ThreadPriority.PROMPT).pool("search", 1, new ArrayBlockingQueue<>(WAITING_MAX));
    }

    /** Sets which indexes there are. The next search knows them. */
    void define(SharedIndexes.Definitions latest) {
        Map<String, Definition> parsed = new HashMap<>();
        latest.indexes().forEach((name, arguments) -> {
            try {
                parsed.put(name, Definition.parse(name, arguments));
            } catch (CommandException _) {
                // a later version has written it
            }
        });
        Set<String> before = names;
        List<String> created = before == null ? List.of() : parsed.keySet().stream().filter(name -> !before.contains(name)).toList();
        names = parsed.keySet();
        temporary = parsed.values().stream().filter(definition -> definition.idleSecondsMax() > 0).toList();
        Map<String, Synonyms> synonyms = new HashMap<>();
        latest.synonyms().forEach((name, pairs) -> synonyms.put(name, new Synonyms(pairs)));
        indexes.define(new Catalog(parsed, latest.aliases(), synonyms), created);
    }

    /** The names of the indexes that do not fit into the memory. */
    List<String> unfit() {
        return indexes.unfit();
    }

    /** The indexes with the option TEMPORARY. */
    List<Definition> temporary() {
        return temporary;
    }

    private <T> T inTurn(Supplier<T> work) {
        turn.lock();
        try {
            return work.get();
        } finally {
            turn.unlock();
        }
    }

    // -- searches

    /**
     * Searches in the slots of this node. A short search runs on the thread of the caller, which may be an event loop: to wake another
     * thread costs more. The thread for searches runs the others, also those that come while a search runs.
     *
     * @param asked the slots that count
     * @param statistics for scores: see {@link NodeSearch#run}
     * @param done gets the reply, which it releases: the slots that the search has covered, and what it has found
     */
    @Override
    public void search(Request request, SlotQuestion asked, String statistics, Consumer<ByteBuf> done) {
        long timeoutMs = ClientSearch.timeoutMs(request);
        Search search = new Search(request, asked, statistics, clock.unixMs() + timeoutMs, new AtomicBoolean());
        ByteBuf found = thread.getQueue().isEmpty() ? searchBriefly(search) : null;
        if (found != null) {
            done.accept(found);
            return;
        }
        // the error has to arrive while the other node still waits for it
        searchLater(search, clock.nanos() + TimeUnit.MILLISECONDS.toNanos(timeoutMs) / 10 * 9, done);
    }

    /**
     * A search and its state.
     *
     * @param endMs when the node that has asked stops waiting. The time in the queue counts, so the searches of the past do not pile up
     * @param lackedMemory whether the memory limit has ended the latest attempt
     */
    private record Search(Request request, SlotQuestion asked, String statistics, long endMs, AtomicBoolean lackedMemory) {}

    /** @param endNanos how long to wait for a new index */
    private void searchLater(Search search, long endNanos, Consumer<ByteBuf> done) {
        try {
            thread.execute(() -> {
                if (!CATCH_UP_MS_MAX.containsKey(search.request.toText(0)) && inTurn(this::stillReads)) {
                    // requests that do not wait for a new index have their turn in between
                    if (clock.nanos() - endNanos < 0) {
                        searchLater(search, endNanos, done);
                    } else {
                        done.accept(replies.write(reply -> ServedSlots.answerForNone(reply, () -> reply.error(STILL_READS))));
                    }
                    return;
                }
                Claimant claimant = replies.newClaimant();
                ByteBuf reply = replyInTurn(search);
                while (search.lackedMemory.getAndSet(false) && claimant.await(0)) {
                    reply.release();
                    reply = replyInTurn(search);
                }
                done.accept(reply);
            });
        } catch (RejectedExecutionException _) {
            // while the node stops, the others ask again until it has a successor
            done.accept(replies.write(reply -> ServedSlots.answerForNone(reply, closed ? reply::nullBulk : () -> reply.error(TOO_MANY))));
        }
    }

    private ByteBuf replyInTurn(Search search) {
        return inTurn(() -> reply(search, SearchCall.ANY_TIME));
    }

    /** Reads some of the keys that were there before a new index. Returns whether there are more. */
    private boolean stillReads() {
        long end = clock.nanos() + READING_NANOS;
        try {
            indexes.takeNotes(clock.unixMs());
            while (indexes.areNew() && clock.nanos() - end < 0) {
                indexes.catchUp();
            }
            return indexes.areNew() && !closed;
        } catch (MemoryExhaustedException | HeldLongException _) {
            // the search gets this error
            return false;
        }
    }

    /** Runs a short search. Returns null if it takes longer, if another search runs, or if this thread may lack the stack. */
    private @Nullable ByteBuf searchBriefly(Search search) {
        boolean smallStack = !LARGE_STACKS && Thread.currentThread().isVirtual();
        if (smallStack || deletes(search.request) || closed || !turn.tryLock()) {
            return null;
        }
        try {
            if (!indexes.areNearlyUpToDate()) {
                return null;
            }
            return reply(search, clock.nanos() + BRIEF_NANOS);
        } catch (SearchCall.LongerException _) {
            return null;
        } finally {
            turn.unlock();
        }
    }

    private ByteBuf reply(Search search, long stepsEndNanos) {
        return replies.write(reply -> servedSlots.answer(reply, search.asked, served -> run(search, served, stepsEndNanos, reply)));
    }

    @Override
    public boolean writes(Request request) {
        return deletes(request);
    }

    /** Whether a request to the nodes deletes keys. */
    static boolean deletes(Request request) {
        return request.is(0, "FT.DROPINDEX");
    }

    private void run(Search search, SlotSet served, long stepsEndNanos, ReplyWriter reply) {
        Request request = search.request;
        long mark = reply.buffer().mark();
        try {
            long nowMs = clock.unixMs();
            if (nowMs > search.endMs) {
                throw new CommandException(Shards.TIMED_OUT);
            }
            indexes.takeNotes(nowMs);
            long catchUpMs = CATCH_UP_MS_MAX.getOrDefault(request.toText(0), Long.MAX_VALUE);
            boolean more = true;
            while (more && (clock.unixMs() - nowMs < catchUpMs || (catchUpMs > 0 && !indexes.areNew()))) {
                more = catchUp(catchUpMs == Long.MAX_VALUE);
                if (more && SearchCall.isOver(clock, stepsEndNanos)) {
                    throw SearchCall.LongerException.INSTANCE;
                }
            }
            SearchCall call = new SearchCall(keyspace, reply, settings.get(), random, search.asked, clock, search.endMs, stepsEndNanos);
            if (deletes(request)) {
                call.begin(request, 0, 0, clock.unixMs());
                delete(call, served);
                reply.ok();
                return;
            }
            call.begin(request, 0, 0, nowMs);
            replies.withinLimit(() -> NodeSearch.run(call, indexes, served, search.statistics, search.asked.scope()));
        } catch (CommandException failure) {
            if (LaterReplies.isOwnShortage(failure) && stepsEndNanos != SearchCall.ANY_TIME) {
                // only the thread for searches can wait for evictions
                throw SearchCall.LongerException.INSTANCE;
            }
            search.lackedMemory.set(LaterReplies.isOwnShortage(failure));
            reply.buffer().rewind(mark);
            reply.error(failure.text());
        } catch (MemoryExhaustedException _) {
            reply.buffer().rewind(mark);
            reply.error("OOM a node has no memory for the search index");
        } catch (HeldLongException busy) {
            if (stepsEndNanos != SearchCall.ANY_TIME) {
                throw SearchCall.LongerException.INSTANCE;
            }
            reply.buffer().rewind(mark);
            reply.error(String.valueOf(busy.getMessage()));
        } catch (SearchCall.LongerException longer) {
            throw longer;
        } catch (RuntimeException fault) {
            faults.report("a search over all shards", fault);
            reply.buffer().rewind(mark);
            reply.error("ERR the search has failed because of a fault of this node, which its log describes");
        }
    }

    /** @param needsAll false for a command that also answers while the indexes lack memory */
    private boolean catchUp(boolean needsAll) {
        try {
            return indexes.catchUp();
        } catch (MemoryExhaustedException full) {
            if (needsAll) {
                throw full;
            }
            return false;
        }
    }

    /** Deletes the keys of an index: FT.DROPINDEX with DD. */
    private void delete(SearchCall call, SlotSet slots) {
        try (BackgroundCommands changes = writes.get()) {
            NodeSearch.forEachKey(call, indexes, slots, key -> {
                byte[] name = key.getBytes(StandardCharsets.ISO_8859_1);
                if (!changes.inOwnSlot(Slot.of(name), () -> changes.run(DELETE, name))) {
                    throw new CommandException("ERR a node cannot delete keys now. The index still exists");
                }
            });
        }
    }

    // -- in idle time

    /** Takes a turn of upkeep soon, if there is an index. If no key has changed, it only looks for expired keys now and then. */
    void tick() {
        boolean urgent = indexes.hasNotes() || ++quietTicks >= QUIET_TICKS_MAX;
        if (urgent && indexes.exist() && !upkeepWaits && !condition.loading() && thread.getQueue().isEmpty()) {
            quietTicks = 0;
            upkeepWaits = true;
            try {
                thread.execute(this::upkeep);
            } catch (RejectedExecutionException _) {
                upkeepWaits = false;
            }
        }
    }

    /** Works in short turns, between which other threads may search. */
    private void upkeep() {
        try {
            boolean more = true;
            while (more && !closed && thread.getQueue().isEmpty()) {
                more = inTurn(this::upkeepStep);
                if (more) {
                    LockSupport.parkNanos(UPKEEP_PAUSE_NANOS);
                }
            }
        } finally {
            upkeepWaits = false;
        }
    }

    /** What the file with links gets. */
    private final class Links implements LinkFile.Source {

        private @Nullable LinkWriter writer;

        @Override
        public boolean write(NativeBytes into) {
            return inTurn(() -> indexes.read(all -> {
                LinkWriter present = writer == null ? new LinkWriter(all, "") : writer;
                writer = present;
                return present.step(all, into);
            }));
        }
    }

    /** Returns whether there is more to do. */
    private boolean upkeepStep() {
        long end = clock.nanos() + UPKEEP_NANOS;
        try {
            indexes.takeNotes(clock.unixMs());
            if (condition.replica()) {
                // only the primary knows the searches, so no time passes here
                indexes.use(clock.unixMs());
            }
            boolean more = true;
            while (more && clock.nanos() - end < 0) {
                more = indexes.catchUp() || (indexes.read(all -> links.restore(all, "")) && indexes.tidy());
            }
            if (indexes.read(all -> all.haveNewLinks() && !all.areIncomplete())) {
                links.save(Links::new);
            }
            return more;
        } catch (MemoryExhaustedException | HeldLongException _) {
            // the next search gets this error, or finds the lock free
            return false;
        }
    }

    /** Ends the thread. Call this before the data is freed. */
    @Override
    public void close() {
        closed = true;
        links.close();
        thread.shutdownNow();
        NodeThreads.awaitTermination(thread, END_MS);
        // a search on another thread ends within a step
        inTurn(() -> true);
    }
}
