package io.granary.node.features.following.pair;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.fault.NodeThreads;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.Loss;
import io.granary.node.features.following.Pair;
import io.granary.node.features.following.PlanChanges;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.Json;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.PeerRefusal;
import io.granary.node.system.Signal;
import io.granary.slots.command.CommandException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node informed about the other site, and the other site about this one. There is no thread unless the cluster has belonged to a
 * pair since this node started.
 *
 * <p>The runner of each site polls all nodes of the other one once per second, and publishes the replies as a {@link Round}. The runner of
 * the active site sends its epoch to each node that lacks it. The runner of the other site confirms the epoch with its request, and adopts
 * a later one from a reply. No reply makes this site the active one. An unconfirmed node also polls the nodes of its own site.
 */
final class SiteWatch implements AutoCloseable {

    private static final long PERIOD_MS = 1000;
    private static final long UNCONFIRMED_PERIOD_MS = 100;
    /** A round waits this long for its replies. Its requests do not delay those of the next round. */
    private static final long ROUND_MS = 3000;
    private static final int SERVERS_MAX = 1000;

    private final LinkServices services;
    private final Following following;
    private final LongSupplier completeUpToMs;
    private final Signal wakeup = new Signal();
    private final Thread thread;
    private final List<Consumer<Round>> listeners = new CopyOnWriteArrayList<>();
    /** The nodes of both sites with a pending request. */
    private final Set<Object> pending = ConcurrentHashMap.newKeySet();
    /** The nodes of the other site whose last request has failed. A round does not wait for them. */
    private final Set<Server> failed = ConcurrentHashMap.newKeySet();
    /** The last reply of each of its other nodes, even if it came too late for its round. */
    private final Map<Server, SiteReport> lastReports = new ConcurrentHashMap<>();
    /** Null unless this node is the runner of a site. */
    private volatile @Nullable OtherSite other;
    /** The pair whose login {@link #other} uses. */
    private @Nullable Pair watched;
    private volatile boolean finishedRound;
    private volatile @Nullable Failure failure;
    private volatile long lastReplyNanos;
    private volatile boolean closed;

    /** Why a request to the other site has failed. */
    record Failure(String text, PeerRefusal refusal) {}

    /** @param completeUpToMs as {@link #completeUpToMs()} */
    SiteWatch(LinkServices services, LongSupplier completeUpToMs) {
        this.services = services;
        this.completeUpToMs = completeUpToMs;
        thread = services.threads().unstarted("follow-site", this::run);
        following = services.following();
    }

    /**
     * Adds a listener for each round of this runner, even for one without replies. It runs on the thread of the watch, and must not block.
     */
    void onRound(Consumer<Round> listener) {
        listeners.add(listener);
    }

    /** Called when the site or its state has changed. Thread-safe. */
    synchronized void changed() {
        if (thread.getState() == Thread.State.NEW && following.site() != null && !closed) {
            thread.start();
        }
        wakeup.raise();
    }

    private void run() {
        while (!closed) {
            try {
                long begunNanos = services.clock().nanos();
                try {
                    step();
                } catch (CommandException refusal) {
                    // the site has changed meanwhile, or the document cannot be saved
                    failure = new Failure(refusal.text(), PeerRefusal.OTHER);
                } catch (RuntimeException | Error fault) {
                    services.faults().report("the watch over the other site", fault);
                }
                long periodMs = following.state() == SiteState.UNCONFIRMED && other == null ? UNCONFIRMED_PERIOD_MS : PERIOD_MS;
                wakeup.await(periodMs - TimeUnit.NANOSECONDS.toMillis(services.clock().nanos() - begunNanos));
            } catch (InterruptedException _) {
                return;
            }
        }
    }

    private void step() throws InterruptedException {
        Site site = following.site();
        ClusterView view = services.view().get();
        if (site != null && following.state() == SiteState.UNCONFIRMED) {
            view.nodes().stream().filter(node -> !node.id().equals(view.myself().id()) && pending.add(node.id()))
                    .forEach(node -> services.threads().startVirtual("follow-site", () -> pollOwnSite(node, site)));
        }
        boolean runs = site != null && view.isMine(FollowPlan.CLUSTER_HOME);
        OtherSite current = other;
        if (current != null && (site == null || !runs || !site.pair().equals(watched))) {
            current.close();
            current = null;
            other = null;
            finishedRound = false;
            failure = null;
        }
        if (site != null && runs) {
            if (current == null) {
                lastReplyNanos = services.clock().nanos();
                lastReports.clear();
                failed.clear();
                current = new OtherSite(site.pair(), services);
                other = current;
                watched = site.pair();
            }
            Round round = poll(site, current);
            finishedRound = true;
            learn(site, round.of(site));
            listeners.forEach(listener -> listener.accept(round));
        }
    }

    private void pollOwnSite(NodeView node, Site site) {
        try (NodeConnection connection = services.nodes().open(node)) {
            SiteReport report = SiteReport.parse(new Server(node.ip(), node.knownPort()), connection.order("CLUSTER", "FOLLOW", "SITE"));
            if (report.isActive() && site.isIn(report.pair(), report.epoch())) {
                following.confirm(report.pair(), report.epoch());
            }
        } catch (IOException _) {
            // the next step retries
        } finally {
            pending.remove(node.id());
        }
    }

    /** Polls the nodes of the pair at the other site now, outside the regular rounds. For the runner. */
    Round pollNow(Site site) throws InterruptedIOException {
        try (OtherSite once = new OtherSite(site.pair(), services)) {
            long askedMs = services.clock().unixMs();
            List<SiteReport> reports = new CopyOnWriteArrayList<>();
            await(servers(site).stream().map(server -> services.threads().startVirtual("follow-site", () -> {
                try {
                    reports.add(SiteReport.parse(server, once.order(server, "CLUSTER", "FOLLOW", "SITE")));
                } catch (IOException _) {
                    // the round lacks this node
                }
            })).toList());
            return round(askedMs, reports).of(site);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
    }

    private Round poll(Site site, OtherSite current) throws InterruptedException {
        List<Server> servers = servers(site);
        current.keepOnly(servers);
        failed.retainAll(servers);
        lastReports.keySet().retainAll(servers);
        long askedMs = services.clock().unixMs();
        List<SiteReport> reports = new CopyOnWriteArrayList<>();
        List<Thread> awaited = new ArrayList<>();
        for (Server server : servers) {
            boolean awaits = !failed.contains(server);
            if (pending.add(server)) {
                Thread poller = services.threads().startVirtual("follow-site", () -> poll(site, current, server, reports));
                if (awaits) {
                    awaited.add(poller);
                }
            }
        }
        await(awaited);
        return round(askedMs, reports);
    }

    /** The request of a poll. It confirms the epoch of the other site, unless this one may have taken over. */
    private String[] pollRequest() {
        // a runner that is partitioned from its site, or has just returned, may not know that the site has taken over
        Site before = following.site();
        boolean informed = before != null && !before.isActive() && services.awaitLease() && following.shared().isKnownToAll();
        Site site = following.site();
        return informed && site != null && !site.isActive()
                ? new String[] {"CLUSTER", "FOLLOW", "SITE", site.pair().id(), Long.toString(site.epoch())}
                : new String[] {"CLUSTER", "FOLLOW", "SITE"};
    }

    private void poll(Site site, OtherSite current, Server server, List<SiteReport> reports) {
        try {
            SiteReport report = SiteReport.parse(server, current.order(server, this::pollRequest));
            boolean lacksEpoch = report.epoch() < site.epoch()
                    || (report.epoch() == site.epoch() && report.loss() == null && site.loss() != null);
            if (report.isOf(site) && site.isActive() && lacksEpoch) {
                current.order(server, PlanChanges.epochRequest(site.pair().id(), site.epoch(), site.loss()));
            }
            reports.add(report);
            onReport(site, report);
        } catch (IOException reason) {
            failed.add(server);
            failure = new Failure(server + ": " + reason.getMessage(),
                    reason instanceof NodeConnection.Refusal refusal ? refusal.kind() : PeerRefusal.OTHER);
            lastReports.remove(server);
        } finally {
            pending.remove(server);
        }
    }

    private void onReport(Site site, SiteReport report) {
        if (report.isOf(site)) {
            lastReplyNanos = services.clock().nanos();
        }
        lastReports.put(report.server(), report);
        failed.remove(report.server());
    }

    private void await(List<Thread> threads) throws InterruptedException {
        long endNanos = services.clock().nanos() + TimeUnit.MILLISECONDS.toNanos(ROUND_MS);
        for (Thread each : threads) {
            each.join(Math.max(1, TimeUnit.NANOSECONDS.toMillis(endNanos - services.clock().nanos())));
        }
    }

    /** The address that the operator has given usually names one of the other nodes a second time. */
    private static Round round(long askedMs, List<SiteReport> reports) {
        Map<String, SiteReport> byNode = new TreeMap<>();
        reports.forEach(report -> byNode.put(report.node(), report));
        return new Round(askedMs, List.copyOf(byNode.values()));
    }

    private static List<Server> servers(Site site) {
        return Stream.concat(Stream.of(new Server(site.pair().host(), site.pair().port())),
                Server.parse(String.join(" ", site.servers())).stream())
                .distinct().limit(SERVERS_MAX).toList();
    }

    private void learn(Site site, Round round) {
        SiteReport newest = newest(round);
        if (newest == null) {
            return;
        }
        if (!site.isActiveIn(newest.epoch()) && (newest.epoch() > site.epoch() || (newest.epoch() == site.epoch() && site.loss() == null
                && newest.loss() != null))) {
            following.enter(site.pair().id(), newest.epoch(), newest.loss());
        }
        // a node that was removed from the other site without a reset still knows the pair, but owns no slots
        List<String> servers = round.owners().stream().flatMap(report -> report.nodes().stream()).map(Server::toString).distinct().sorted()
                .limit(SERVERS_MAX).toList();
        if (!servers.isEmpty() && !servers.equals(site.servers())) {
            following.learn(site.pair().id(), servers);
        }
    }

    /** The most informative reply: that with the latest epoch, and of an active node if there is one. */
    private static @Nullable SiteReport newest(Round round) {
        return round.reports().stream().max(Comparator.comparingLong(SiteReport::epoch).thenComparing(report -> report.loss() != null)
                .thenComparing(SiteReport::isActive)).orElse(null);
    }

    // ---- any thread

    /** The last reply of each node that has not failed since, without a time; null unless this runner has finished a round. */
    @Nullable Round latest() {
        return finishedRound ? round(0, List.copyOf(lastReports.values())) : null;
    }

    /** How long no node of the other site has replied to this runner; 0 on other nodes. */
    long silentMs() {
        return other == null ? 0 : TimeUnit.NANOSECONDS.toMillis(services.clock().nanos() - lastReplyNanos);
    }

    /** The state of the other site, or {@code silent}; empty unless this node is the runner and has finished a round. */
    Optional<String> otherState() {
        Round round = latest();
        Site site = following.site();
        if (round == null || site == null) {
            return Optional.empty();
        }
        SiteReport newest = newest(round.of(site));
        return Optional.of(newest != null ? newest.state() : round.reports().isEmpty() ? "silent" : SiteReport.NONE);
    }

    /** Why no node of the other site has replied to its last request, or null. */
    @Nullable String problem() {
        Round round = latest();
        Site site = following.site();
        if (round == null || site == null || !round.of(site).reports().isEmpty()) {
            return null;
        }
        return round.reports().isEmpty() ? lastFailure().text()
                : round.reports().getFirst().server() + " does not belong to this pair";
    }

    Failure lastFailure() {
        return Objects.requireNonNullElse(failure, new Failure("no answer in time", PeerRefusal.OTHER));
    }

    /** This standby has each write that the active site acknowledged before this time; 0 if there is no such time, and on other nodes. */
    long completeUpToMs() {
        return completeUpToMs.getAsLong();
    }

    /** The pair for CLUSTER FOLLOW STATUS; null without one. */
    @Nullable Json json() {
        SiteState state = following.state();
        Site site = following.site();
        if (site == null || state == null) {
            return null;
        }
        Json json = new Json().put("id", site.pair().id()).put("epoch", site.epoch()).put("state", state.text())
                .put("other", site.pair().other());
        Round round = latest();
        SiteReport newest = round == null ? null : newest(round.of(site));
        if (round != null && newest != null) {
            json.put("otherState", newest.state()).put("otherEpoch", newest.epoch())
                    .put("otherHeld", round.of(site).reports().stream().anyMatch(SiteReport::held));
        } else if (round != null && !round.reports().isEmpty()) {
            json.put("otherState", SiteReport.NONE);
        }
        Loss loss = site.loss();
        return json.put("otherSilentMs", silentMs()).put("completeUpTo", completeUpToMs()).put("problem", problem())
                .putObject("loss", loss == null ? null : new Json().put("completeUpTo", loss.completeUpToMs())
                        .put("positions", loss.positions().stream().map(SiteWatch::json).toList()));
    }

    private static String json(Loss.Position position) {
        return new Json().put("id", position.id()).put("offset", position.offset()).put("database", position.database())
                .put("slots", position.slots().toString()).toString();
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        thread.interrupt();
        NodeThreads.join(thread);
        OtherSite last = other;
        if (last != null) {
            last.close();
        }
    }
}
