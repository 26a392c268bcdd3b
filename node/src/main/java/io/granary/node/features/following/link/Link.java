package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.link.LinkStatus.Phase;
import io.granary.node.features.following.link.Place.Stage;
import io.granary.node.features.following.link.SourceServers.Server;
import io.granary.node.features.following.link.StoredLink.State;
import io.granary.node.network.ByteConnection;
import io.granary.node.network.Login;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The link of this node to one source. One thread receives ({@link Intake}), another brings what has arrived to the owners of the slots
 * ({@link CopySteps}), and stores how far it has come ({@link StoredLink}).
 */
final class Link implements AutoCloseable {

    private static final long STORE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long RETRY_MS = 200;
    private static final long REPLICAS_MS = 1000;
    /** Where the cluster stores which runner has received the log last. */
    private static final String RECEIVER = "-receiver";
    /** The source pays for each new copy, so the time between them grows. */
    private static final long NEW_COPY_MS = 5000;
    private static final long NEW_COPY_MS_MAX = 600_000;

    private final FollowPlan plan;
    private final String name;
    /** The name beside the stored state; empty for a source without cluster mode. */
    private final String storedName;
    private final boolean isNew;
    private final Terms terms;
    private volatile SourceShard shard;
    private final LinkServices services;
    private final Path folder;
    private final Target target;
    private final Signal news = new Signal();
    private final Thread thread = Thread.ofPlatform().daemon().name("follow-steps").unstarted(this::run);
    /** Names this run of the link. */
    private String runner = UUID.randomUUID().toString();
    private volatile SourceServers servers;
    private volatile @Nullable Intake intake;
    private volatile @Nullable Copy copy;
    private volatile @Nullable CopySteps steps;
    private volatile Place confirmed = Place.first(0);
    private volatile @Nullable String problem;
    /** How often the copy has begun again here. */
    private volatile int newCopies;
    private volatile @Nullable String newCopyReason;
    private long newCopyMs = NEW_COPY_MS / 2;
    private volatile boolean closed;
    private volatile boolean ended;
    /** The number of the copy of each slot, where the present copy begins. */
    private volatile long[] slots = new long[0];
    /** The position of the last step of some slots, where the present copy begins. */
    private volatile long[] last = new long[0];
    /** The slots of which the owners have everything up to the confirmed place. */
    private volatile SlotSet complete = SlotSet.EMPTY;
    /** The slots during a take-over; otherwise null. */
    private volatile @Nullable SlotSet keptSlots;
    private final Lag lag = new Lag();
    private long lastArrived;
    private volatile long bytesPerSecond;
    private @Nullable StoredLink stored;
    private @Nullable State storedState;
    private long storedNanos;

    /**
     * @param shardName the name of the link to a shard of a cluster; empty for a source without cluster mode
     * @param isNew whether a stored state is out of date
     * @param terms those of all links
     * @param files for the files of all links
     */
    Link(FollowPlan plan, String shardName, boolean isNew, SourceShard shard, Terms terms, LinkServices services, Path files) {
        this.plan = plan;
        this.shard = shard;
        this.terms = terms;
        this.services = services;
        storedName = shardName;
        this.isNew = isNew;
        folder = files.resolve(shardName.isEmpty() ? "link" : shardName);
        name = shardName.isEmpty() ? plan.host() + ":" + plan.port() : shardName;
        target = new Target(plan.standaloneServer(), plan.standaloneServer() < 0 && shard.isPart());
        servers = new SourceServers(plan, shard, services, List.of());
    }

    void start() {
        thread.start();
    }

    private void run() {
        try (StoredLink own = new StoredLink(services.commands().get(), target.home(), storedName)) {
            stored = own;
            State known = read(own);
            State found = isNew ? null : known;
            terms.seen(Math.max(plan.firstTerm(), known == null ? 0 : known.term()));
            Copy resumed = continued(found);
            confirmed = resumed == null ? confirmed : resumed.start();
            copy = resumed;
            slots = SlotTerms.parse(found == null ? "" : found.slots());
            last = LastSteps.parse(found == null ? "" : found.last());
            SourceServers source = new SourceServers(plan, shard, services, found == null ? List.of() : found.servers());
            servers = source;
            Intake begun = new Intake(plan, source, services, folder, copy, this::begin, lag);
            intake = begun;
            begun.start();
            while (!closed) {
                bringCopy(own, begun);
            }
        } catch (InterruptedException _) {
            // the link is closed
        } catch (IOException reason) {
            services.log().warning("Following " + name + " has failed: " + reason.getMessage());
        } catch (RuntimeException | Error fault) {
            services.faults().report("the link to a followed server", fault);
        } finally {
            ended = true;
            // the node may have closed the link before there was an intake
            Intake begun = intake;
            if (begun != null) {
                begun.close();
            }
        }
    }

    /** The copy of the last runner, if this node can continue it. */
    private @Nullable Copy continued(@Nullable State found) throws IOException {
        try (StoredLink receiver = new StoredLink(services.commands().get(), target.home(), storedName + RECEIVER)) {
            State last = receiver.read();
            State ofPlan = found != null && found.term() >= plan.firstTerm() ? found : null;
            if (ofPlan != null && last != null) {
                Copy own = Copy.reopen(ofPlan, folder, last.id(), news);
                if (own != null) {
                    runner = last.id();
                    services.log().notice("Going on with the received log of " + name + " up to offset " + own.log().end());
                    return own;
                }
            }
            deleteFiles(folder);
            Files.createDirectories(folder);
            // no step is sent before a later runner would learn of this one
            receiver.write(new State(0, runner, 0, 0, List.of()));
            services.acknowledgements().awaitAll(REPLICAS_MS);
            return ofPlan != null && ofPlan.isContinuable() ? Copy.resume(ofPlan, folder, runner, news) : null;
        }
    }

    /** Reads the state of the link as soon as this node may. */
    private @Nullable State read(StoredLink own) throws InterruptedException {
        while (true) {
            try {
                return own.read();
            } catch (IOException reason) {
                problem = reason.getMessage();
                TimeUnit.MILLISECONDS.sleep(RETRY_MS);
            }
        }
    }

    /** Makes a new copy. On the thread that receives. */
    private Copy begin(String id, long offset) throws IOException {
        Copy former = copy;
        if (former != null) {
            newCopies++;
            newCopyReason = former.isClosed() ? newCopyReason : "the source no longer had the changes since the connection was lost";
            former.close();
        }
        Copy begun = Copy.begin(terms.next(), id, offset, folder, runner, news);
        slots = SlotTerms.of(target.slots(shard), begun.term());
        last = new long[Slot.COUNT];
        copy = begun;
        if (closed) {
            begun.close();
        }
        news.raise();
        return begun;
    }

    /** Brings the present copy to the owners, until there is another one. */
    private void bringCopy(StoredLink own, Intake source) throws InterruptedException, StepRefusal, IOException {
        Copy present = copy;
        long[] begin = slots;
        if (present == null || present.isClosed() || present != copy) {
            news.await(RETRY_MS);
            return;
        }
        confirmed = present.start();
        complete = SlotSet.EMPTY;
        if (present.start().stage() == Stage.CLEAR) {
            own.write(new State(present.term(), "", 0, 0, servers.known(), SlotTerms.text(begin), ""));
        }
        MovedSlots moved = target.isPart() ? new MovedSlots(plan, servers, this::slots, terms, present, news, services) : null;
        CopySteps begun = new CopySteps(
                present, target, begin, last, moved, new LeftOut(plan.leaveOut()), new ClusterFunctions(services), services, () -> owners(present), news,
                checkpoint -> confirmed(present, checkpoint));
        steps = begun;
        try (moved) {
            begun.run();
        } catch (StepRefusal superseded) {
            services.log().notice("This node gives up the link to " + name + ": " + superseded.text());
            if (superseded.text().startsWith("TERM")) {
                // If this node is still the runner, no other one continues this copy
                own.write(new State(present.term(), "", 0, 0, servers.known()));
            }
            throw superseded;
        } catch (CopyFailure failure) {
            services.log().warning("The copy of " + name + " has to begin again: " + failure.reason());
            present.close();
            newCopyReason = failure.reason();
            boolean lasted = present.term() < FollowPlan.termAt(services.clock().unixMs() - 2 * NEW_COPY_MS_MAX);
            newCopyMs = lasted ? NEW_COPY_MS : Math.min(NEW_COPY_MS_MAX, 2 * newCopyMs);
            source.renew(newCopyMs, failure.reason());
        }
    }

    private Owners owners(Copy present) {
        Greeting greeting = new Greeting(Login.of(services.configuration()), name, present.term());
        return new Owners(services.view(), owner -> {
            ByteConnection connection = services.nodes().openBytes(owner);
            try {
                greeting.exchange(connection);
            } catch (IOException refused) {
                connection.close();
                throw refused;
            }
            return connection;
        }, services.allocator().get(), news);
    }

    /** The owners have everything up to a place. */
    private void confirmed(Copy present, Checkpoint checkpoint) {
        Place place = checkpoint.place();
        confirmed = place;
        complete = checkpoint.slots();
        problem = null;
        if (place.stage() != Stage.LOG) {
            return;
        }
        try {
            CopySteps now = steps;
            if (now != null && now.oldest().stage() == Stage.LOG) {
                present.deleteTo(now.oldest().offset());
            }
            store(present, checkpoint);
        } catch (IOException reason) {
            problem = reason.getMessage();
        }
    }

    /** Stores the state, but not more often than once a second. */
    private void store(Copy present, Checkpoint checkpoint) throws IOException {
        long now = services.clock().nanos();
        State before = storedState;
        StoredLink own = stored;
        if (own != null && (before == null || before.term() != present.term() || now - storedNanos > STORE_NANOS)) {
            Place place = checkpoint.place();
            State state = new State(present.term(), present.id(), place.offset(), place.database(), servers.known(),
                    SlotTerms.text(checkpoint.terms()), LastSteps.text(checkpoint.previous(), services.view().get()));
            if (!state.equals(before)) {
                own.write(state);
                storedState = state;
                storedNanos = now;
            }
        }
    }

    /** Deletes a folder with all files. */
    static void deleteFiles(Path folder) throws IOException {
        if (Files.exists(folder)) {
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    // ---- any thread

    /** Called once a second. */
    void tick() {
        Intake now = intake;
        if (now != null) {
            now.tick();
        }
        long arrived = arrivedBytes();
        bytesPerSecond = Math.max(0, arrived - lastArrived);
        lastArrived = arrived;
    }

    private long arrivedBytes() {
        Copy now = copy;
        ReceivedSnapshot snapshot = now == null ? null : now.snapshot();
        return (now == null ? 0 : now.log().end()) + (snapshot == null ? 0 : snapshot.received());
    }

    /** Measures the lag. Called several times a second. */
    void measure() {
        Copy now = copy;
        if (now != null && confirmed.stage() == Stage.LOG) {
            lag.look(now.log().end(), confirmed.offset(), services.clock().nanos());
        }
    }

    LinkStatus status() {
        measure();
        Copy now = copy;
        Intake receiving = intake;
        CopySteps sending = steps;
        ReceivedSnapshot snapshot = now == null ? null : now.snapshot();
        Place place = confirmed;
        Phase phase = place.stage() == Stage.LOG ? Phase.FOLLOWING : now == null ? Phase.CONNECTING : Phase.COPYING;
        long end = now == null ? 0 : now.log().end();
        return new LinkStatus(
                name, servers.present().toString(), phase, sending == null ? 0 : sending.keys(), now == null ? -1 : now.keysTotal(), snapshot == null ? 0 : snapshot.received(),
                snapshot == null ? 0 : snapshot.expected(), bytesPerSecond, phase == Phase.FOLLOWING ? place.offset() : -1, end,
                receiving != null && receiving.streams() ? lag.ms(end, place.offset(), services.clock().nanos()) : Lag.UNKNOWN, firstProblem(), newCopies,
                newCopies == 0 ? null : newCopyReason);
    }

    /** Why the link stands still. A problem with the source comes first. */
    private @Nullable String firstProblem() {
        Intake receiving = intake;
        CopySteps sending = steps;
        String ofSource = receiving == null ? null : receiving.problem();
        String ofOwners = sending == null ? null : sending.problem();
        return ofSource != null ? ofSource : ofOwners != null ? ofOwners : problem;
    }

    /** Whether the link has ended by itself. */
    boolean hasEnded() {
        return ended;
    }

    /** Whether the owners and their replicas have everything up to an offset of the source. */
    boolean hasReached(long offset) {
        Place now = confirmed;
        return now.stage() == Stage.LOG && now.offset() >= offset && hasAllSlots();
    }

    /** Whether the owners have all slots that belong to the source now. */
    boolean hasAllSlots() {
        return has(shard.slots());
    }

    /** Whether the owners have exactly these slots from the source. */
    boolean has(SlotSet slots) {
        return !target.isPart() || complete.equals(slots);
    }

    /** During a take-over, the link neither drops slots nor copies others, whatever moves at the source. */
    void keepSlots(boolean keeps) {
        keptSlots = keeps ? shard.slots() : null;
    }

    private SlotSet slots() {
        SlotSet kept = keptSlots;
        return kept == null ? shard.slots() : kept;
    }

    SourceShard shard() {
        return shard;
    }

    String name() {
        return name;
    }

    /** The primary of the shard and its replicas. */
    List<Server> servers() {
        return servers.known();
    }

    /** The source says which servers and slots the shard has now. */
    void told(SourceShard now) {
        if (!now.slots().equals(shard.slots())) {
            news.raise();
        }
        shard = now;
        servers.told(now);
    }

    /** Ends the link, because this node stops. It continues with its files if it is the next runner again. */
    void leave() {
        end(true);
    }

    /** Ends the link. The next runner continues it. */
    @Override
    public void close() {
        end(false);
    }

    private void end(boolean keepsFiles) {
        closed = true;
        thread.interrupt();
        Intake now = intake;
        if (now != null) {
            now.close();
        }
        try {
            Copy last = copy;
            if (last != null && keepsFiles) {
                last.leave();
            } else if (last != null) {
                last.close();
            }
            thread.join();
            if (!keepsFiles) {
                deleteFiles(folder);
            }
        } catch (IOException reason) {
            services.log().warning("The files of the link to " + name + " cannot be deleted: " + reason.getMessage());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
