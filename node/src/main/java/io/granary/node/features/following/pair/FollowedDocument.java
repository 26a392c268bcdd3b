package io.granary.node.features.following.pair;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.DeferredReplies;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Parallel;
import io.granary.node.network.NodeConnection;
import io.granary.node.shared.TravellingState;
import io.granary.node.shared.TravellingState.Exported;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.Errors;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Gives a standby the users, functions, indexes and settings of the active site ({@link TravellingState}). The runner reads them from all
 * primaries there with {@code CLUSTER FOLLOW SHARED}, when the document of one of them or its own has changed.
 */
final class FollowedDocument {

    /** The code of large libraries may share a slow network with a snapshot. */
    private static final int REPLY_TIMEOUT_MS = 60_000;
    private static final byte[] REQUEST = RequestEncoder.encode("CLUSTER", "FOLLOW", "SHARED");

    private final LinkServices services;
    private final AtomicBoolean reading = new AtomicBoolean();
    /** Numbers the reads in the order in which they start. */
    private final AtomicLong begun = new AtomicLong();
    @GuardedBy("this")
    private long adopted;
    private volatile @Nullable Versions compared;
    private volatile @Nullable String problem;

    /** @param theirs those of the primaries, with their replication IDs: a node may restart with other files */
    private record Versions(String own, List<String> theirs) {}

    FollowedDocument(LinkServices services) {
        this.services = services;
    }

    /** Runs {@code CLUSTER FOLLOW SHARED}. */
    void export(NodeCall call) {
        if (call.argc() != 3) {
            throw Errors.SYNTAX;
        }
        new DeferredReplies(services).defer(call, REPLY_TIMEOUT_MS, () -> {
            byte[] exported = services.travelling().export();
            // checked second, so that no change from after the end of the pair leaves this site
            services.following().requireSite();
            return new Frame.Bulk(exported);
        });
    }

    /** Starts a read if the replies of a round show a change. */
    void onRound(Round round) {
        Site site = services.following().site();
        if (site == null || !follows(site)) {
            problem = null;
            return;
        }
        List<SiteReport> owners = round.of(site).owners().stream().filter(owner -> owner.epoch() == site.epoch()).toList();
        Versions versions = new Versions(
                services.following().shared().version(), owners.stream().map(owner -> owner.id() + " " + owner.version()).toList());
        if (!owners.isEmpty() && !versions.equals(compared) && reading.compareAndSet(false, true)) {
            services.threads().startVirtual("follow-document", () -> read(site, owners, versions));
        }
    }

    private void read(Site site, List<SiteReport> owners, Versions versions) {
        try {
            adopt(site, owners, owner -> {
                try (NodeConnection connection = SiteReport.open(owner.server(), site.pair(), services)) {
                    return connection.ask(REPLY_TIMEOUT_MS, REQUEST);
                }
            });
            compared = versions;
            problem = null;
        } catch (IOException failure) {
            problem = "users, functions, indexes and settings do not arrive: " + failure.getMessage();
        } catch (RuntimeException | Error fault) {
            services.faults().report("the shared state of the active site", fault);
        } finally {
            reading.set(false);
        }
    }

    /**
     * Returns when this node has stored what the primaries of the active site have now. Takes one round trip.
     *
     * @param primaries idle connections, at least one
     */
    void catchUp(Site site, List<NodeConnection> primaries, int replyTimeoutMs) throws IOException {
        adopt(site, primaries, connection -> connection.ask(replyTimeoutMs, REQUEST));
    }

    /** Sends the request to a primary. */
    private interface Fetcher<T> {
        Frame ask(T primary) throws IOException;
    }

    private <T> void adopt(Site site, List<T> primaries, Fetcher<T> fetcher) throws IOException {
        long number = begun.incrementAndGet();
        Queue<Exported> exports = new ConcurrentLinkedQueue<>();
        Parallel.atEach(primaries, services.faults(), primary -> {
            Frame answer = fetcher.ask(primary);
            if (!(answer instanceof Frame.Bulk document)) {
                throw new IOException(answer.text());
            }
            exports.add(Exported.parse(document.bytes()));
        });
        // a runner that is partitioned from its site may not know that the site has taken over
        if (!services.awaitLease()) {
            throw new IOException("this node does not reach the other primaries of its site");
        }
        adopt(site, exports.stream().reduce(Exported::merge).orElseThrow(), number);
    }

    /** A read that started earlier must not undo a later one. */
    private synchronized void adopt(Site site, Exported theirs, long number) throws IOException {
        if (number > adopted) {
            List<String> changed = services.travelling().adopt(theirs, () -> follows(site));
            adopted = number;
            if (!changed.isEmpty()) {
                services.log().notice("Took " + changed.size() + " users, functions, indexes or settings from " + site.pair().other());
            }
        }
    }

    private boolean follows(Site site) {
        Site now = services.following().site();
        return services.following().state() == SiteState.STANDBY && now != null && now.isIn(site.pair().id(), site.epoch());
    }

    /** Why the last read has failed, or null. */
    @Nullable String problem() {
        return problem;
    }
}
