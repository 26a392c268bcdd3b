package io.granary.node.formation;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.Output;
import io.granary.node.cluster.Cluster;
import io.granary.node.cluster.ClusterServices;
import io.granary.node.config.Configuration;
import io.granary.node.config.TextSetting;
import io.granary.node.fault.Faults;
import io.granary.node.fault.NodeThreads;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnector;
import io.granary.node.system.Clock;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Brings this node into the cluster of its seeds, step by step. Then it watches for members whose address or ID has changed. It has its
 * own thread, because name resolution and the seeds' answers take time. Does nothing if no seeds are configured.
 *
 * <p>The steps begin when the process starts and end when the node is in the cluster. So a node that an operator removes from the
 * cluster stays out until it is restarted.
 */
public final class ClusterFormation implements AutoCloseable {

    /** The pause between two checks while this node sees no change, in milliseconds. */
    private static final long FIRST_PAUSE_MS = 200;
    private static final long LONGEST_PAUSE_MS = 1000;

    /** After so many checks without a change, the pauses become longer. */
    private static final int SOON_LOOKS = 60;
    private static final long LATER_PAUSE_MS = 5000;

    private static final long LOOK_MS = 1000;
    private static final int LOOKS_BETWEEN_SURVEYS_MOST = 10;
    private static final long REMINDER_MS = 30_000;
    private static final long END_MS = 5000;

    private final ClusterServices cluster;
    private final BooleanSupplier holdsKeys;
    private final FormationSettings settings;
    private final FormationPlan plan;
    private final TextSetting announcedIp;
    private final String machine;
    private final Clock clock;
    private final NodeLog log;
    private final Faults faults;
    private final SeedSurvey seeds;
    private final SeedPlaces places = new SeedPlaces();
    private final SeedsFile file;
    private final Rejoin rejoin = new Rejoin();
    private volatile @Nullable Thread thread;
    private volatile boolean underWay;
    private String heldUpBy = "";
    private long toldNanos;

    /** {@code holdsKeys}: whether this node has data. */
    public ClusterFormation(
            Cluster cluster, BooleanSupplier holdsKeys, NodeConnector nodes, Configuration configuration, Clock clock,
            NodeLog log, Faults faults) {
        this.cluster = cluster;
        this.holdsKeys = holdsKeys;
        this.clock = clock;
        this.log = log;
        this.faults = faults;
        settings = FormationSettings.of(configuration);
        machine = configuration.text(Machines.DIRECTIVE).value();
        plan = new FormationPlan(settings, machine);
        announcedIp = configuration.text("cluster-announce-ip");
        seeds = new SeedSurvey(settings.seeds(), nodes, clock, faults.threads());
        file = new SeedsFile(cluster.disk(), cluster.nodesFile(), settings, log);
        underWay = cluster.enabled() && !settings.seeds().isEmpty();
    }

    /**
     * Starts the thread. Call this when the node serves clients, because seeds ask each other.
     *
     * @param inSync whether this node is a replica that applies the stream of its primary
     */
    public void start(BooleanSupplier inSync) {
        if (underWay) {
            thread = faults.threads().start("cluster-formation", () -> run(inSync));
        }
    }

    /** Whether this node is still on its way into the cluster. From any thread. */
    public boolean isUnderWay() {
        return underWay;
    }

    /** Whether this node has seeds, and has got its role in their cluster, which may be that of a spare. From any thread. */
    public boolean isDone() {
        return !underWay && !settings.seeds().isEmpty();
    }

    /** Whether this node is on its way, and may still get a vote. From any thread. */
    public boolean awaitsVote() {
        return underWay && settings.voters() > 0;
    }

    /** Whether a seed was found at this address. From any thread. */
    public boolean isSeed(InetAddress address) {
        return seeds.isSeed(address);
    }

    private void run(BooleanSupplier inSync) {
        try {
            places.restore(file.load());
            form();
            if (!machine.isEmpty()) {
                awaitService(inSync);
            }
            underWay = false;
            lookAfterMembers();
        } catch (InterruptedException _) {
            // the node ends
        } catch (RuntimeException | Error fault) {
            underWay = false;
            faults.report("the thread that forms the cluster and finds members that have moved, which ends", fault);
        }
    }

    private void form() throws InterruptedException {
        long pauseMs = FIRST_PAUSE_MS;
        int idle = 0;
        while (true) {
            List<FormationPlan.Standing> known = FormationPlan.standings(cluster.view());
            List<SeedReport> reports = survey();
            List<SeedReport.Told> strangers = rejoin.strangers(cluster.view(), reports);
            strangers.forEach(seed -> meet(FormationPlan.place(seed), null));
            Step step = strangers.isEmpty() ? plan.next(cluster.view(), reports)
                    : new Step.Wait("the other seeds have forgotten this node, so it meets them again");
            if (step instanceof Step.Done(String what)) {
                log.notice("This node is part of the cluster: " + what);
                return;
            }
            rejoin.stillForming();
            if (settings.voters() > 0) {
                // a node that waits for its vote is a member already, and the voters may have moved
                findMembers(reports);
            }
            idle = take(step) ? 0 : idle + 1;
            pauseMs = idle == 0 ? FIRST_PAUSE_MS
                    : idle > SOON_LOOKS ? LATER_PAUSE_MS : Math.min(LONGEST_PAUSE_MS, pauseMs + pauseMs / 4);
            cluster.await(view -> !FormationPlan.standings(view).equals(known), pauseMs);
        }
    }

    /** A scheduler takes a node whose formation has ended for a copy of its shard. */
    private void awaitService(BooleanSupplier inSync) throws InterruptedException {
        Predicate<ClusterView> serves = view -> view.ok() && (view.myself().isPrimary() || inSync.getAsBoolean());
        while (!serves.test(cluster.await(serves, LOOK_MS))) {
            if (needsSurvey(cluster.view())) {
                checkSeeds();
            }
        }
    }

    /** Takes a step. Returns whether anything was done. */
    private boolean take(Step step) {
        return switch (step) {
            case Step.Wait(String reason) -> {
                if (isNews(reason)) {
                    log.notice("Waiting for the cluster: " + reason);
                }
                yield false;
            }
            case Step.TakeSlots take -> takeSlots(take);
            case Step.Join(NodeId id, Step.Place place) -> {
                meet(place, id);
                yield true;
            }
            case Step.Follow(String primary) -> follow(primary);
            case Step.NameVoters(List<String> ids) -> ask(new OperatorRequest.SetVoters(ids, false));
            case Step.Done _ -> false;
        };
    }

    /** Whether to log why this node has to wait: when the reason changes, and again from time to time. */
    private boolean isNews(String reason) {
        long now = clock.nanos();
        boolean news = !reason.equals(heldUpBy) || now - toldNanos > TimeUnit.MILLISECONDS.toNanos(REMINDER_MS);
        if (news) {
            heldUpBy = reason;
            toldNanos = now;
        }
        return news;
    }

    /**
     * Claims the slots in the config epoch of their share. If that fails, another node has claimed them in the meantime, and a new
     * plan is made.
     */
    private boolean takeSlots(Step.TakeSlots take) {
        boolean taken = (cluster.view().myself().configEpoch() != 0
                        || ask(new OperatorRequest.SetConfigEpoch(take.configEpoch())))
                && ask(new OperatorRequest.AddSlots(IntStream.rangeClosed(take.first(), take.last()).toArray()));
        if (taken) {
            log.notice((take.first() == 0 ? "Founding the cluster" : "The cluster is founded") + ": taking slots "
                    + take.first() + " to " + take.last());
        }
        if (taken && take.founder() != null) {
            meet(take.founder().place(), take.founder().id());
        }
        return taken;
    }

    private boolean follow(String primary) {
        boolean follows = ask(new OperatorRequest.Replicate(primary, holdsKeys.getAsBoolean()));
        if (follows) {
            log.notice("Following " + primary + ", which lacks a replica");
        }
        return follows;
    }

    private void meet(Step.Place place, @Nullable NodeId expected) {
        log.verbose("Meeting " + place);
        ask(new OperatorRequest.Meet(place.ip(), place.port(), place.busPort(), expected));
    }

    /**
     * Sends a request to the gossip machine. Returns whether it was carried out. A refusal is only logged: the next check decides
     * again.
     */
    private boolean ask(OperatorRequest request) {
        Output.Answer answer = cluster.ask(request);
        if (answer.error() != null && isNews(answer.error())) {
            log.warning("Forming the cluster: " + answer.error());
        }
        return answer.error() == null;
    }

    private List<SeedReport> survey() throws InterruptedException {
        List<SeedReport> reports = seeds.ask();
        learnOwnAddress(reports);
        places.note(reports);
        file.save(places.text(cluster.view()));
        return reports;
    }

    /** Makes the cluster forget the former ID of a node that has lost its volume. Gossip tells the other nodes. */
    private void forget(NodeView former) {
        if (ask(new OperatorRequest.Forget(former.id().hex()))) {
            log.notice("Forgetting node " + former.id() + ": it has lost its volume, and joined again under another ID");
        }
    }

    private void learnOwnAddress(List<SeedReport> reports) {
        Step.Place own = announcedIp.isEmpty() ? FormationPlan.ownAddress(cluster.view(), reports) : null;
        if (own != null) {
            meet(own, null);
        }
    }

    /**
     * While members are unreachable, asks the seeds in growing intervals whether one of the members has moved or has joined again under
     * another ID.
     */
    private void lookAfterMembers() throws InterruptedException {
        while (true) {
            cluster.await(this::needsSurvey, Long.MAX_VALUE);
            long looksBetween = 1;
            while (needsSurvey(cluster.await(view -> !needsSurvey(view), LOOK_MS * looksBetween))) {
                looksBetween = Math.min(LOOKS_BETWEEN_SURVEYS_MOST, looksBetween + 1);
                checkSeeds();
            }
        }
    }

    private void checkSeeds() throws InterruptedException {
        List<SeedReport> reports = survey();
        findMembers(reports);
        if (!rejoin.strangers(cluster.view(), reports).isEmpty()) {
            form();
        }
    }

    private void findMembers(List<SeedReport> reports) {
        FormationPlan.strays(cluster.view(), reports).forEach(place -> meet(place, null));
        places.retired(cluster.view()).forEach(this::forget);
    }

    private boolean needsSurvey(ClusterView view) {
        return !rejoin.isSettled() || view.nodes().stream().anyMatch(FormationPlan::isLost);
    }

    /** Stops the thread. Call this before the data is freed. */
    @Override
    public void close() {
        if (thread != null) {
            thread.interrupt();
            NodeThreads.join(thread, END_MS);
        }
        seeds.close();
    }
}
