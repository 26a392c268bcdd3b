package io.granary.node.features.following.pair;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.DeferredReplies;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.Parallel;
import io.granary.node.features.following.link.UpstreamShard;
import io.granary.node.features.following.pair.SwitchPoint.Position;
import io.granary.node.network.NodeConnection;
import io.granary.node.replication.replicas.AwaitedReplica;
import io.granary.resp.Frame;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Keyspace;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * CLUSTER FOLLOW SWITCH: what the runners ask of other nodes during a {@link SiteSwitch}. The epoch is the one that the switch begins.
 *
 * <pre>
 * SWITCH id epoch ASK                       a node of the old site gives a {@link SwitchReport}
 * SWITCH id epoch CLOSE time                the same after it has begun the epoch. It refuses that after this time of its clock
 * SWITCH id epoch POSITION                  an owner of the new site gives the end of its log, and keeps what comes after it
 * SWITCH id epoch FOLLOW point              the old site follows the new one from a {@link SwitchPoint}
 * SWITCH id epoch KEEP point                an owner of the old site writes its markers, and gives the slots that have one
 * </pre>
 */
final class SwitchCommand {

    private static final int REPLY_TIMEOUT_MS = 3000;
    /** A replica or a disk that misses this time may cost a new copy after a failure. */
    private static final int STORED_MS = 200;

    private final LinkServices services;
    private final Following following;
    private final AwaitedReplica awaited;
    private final ReverseReplication reverse;
    private final DeferredReplies replies;

    SwitchCommand(LinkServices services, AwaitedReplica awaited, ReverseReplication reverse) {
        this.services = services;
        this.awaited = awaited;
        this.reverse = reverse;
        following = services.following();
        replies = new DeferredReplies(services);
    }

    static String[] request(String id, long epoch, String... step) {
        return Stream.concat(Stream.of("CLUSTER", "FOLLOW", "SWITCH", id, Long.toString(epoch)), Stream.of(step)).toArray(String[]::new);
    }

    /** Sends a request to all slot owners of this site in parallel. Returns their replies. */
    static Map<NodeView, String> sendToOwners(LinkServices services, String... request) throws IOException {
        ClusterView view = services.view().get();
        Map<NodeView, String> replies = new ConcurrentHashMap<>();
        Parallel.atEach(view.nodes().stream().filter(node -> !view.ownedBy(node).isEmpty()).toList(), services.faults(), owner -> {
            try (NodeConnection connection = services.nodes().open(owner)) {
                replies.put(owner, connection.order(REPLY_TIMEOUT_MS, request));
            } catch (IOException failure) {
                throw new IOException(owner.address() + ": " + failure.getMessage(), failure);
            }
        });
        return replies;
    }

    void run(NodeCall call) {
        int words = DeferredReplies.words(call);
        if (words < 6) {
            throw Errors.SYNTAX;
        }
        Site site = following.requireSite();
        String id = call.request().toText(3);
        long epoch = Arguments.integer(call.request(), 4);
        if (!site.isIn(id, epoch) && !site.isIn(id, epoch - 1)) {
            throw Errors.err(site.pair().id().equals(id)
                    ? "This site is in epoch " + site.epoch() : "This cluster belongs to another pair");
        }
        boolean secured = call.session().profile().secured();
        if (site.isActiveIn(epoch)) {
            if (!call.is(5, "POSITION") || words != 6) {
                throw Errors.SYNTAX;
            }
            replies.defer(call, REPLY_TIMEOUT_MS, () -> Frame.Bulk.of(position(id, epoch).text()));
        } else if (call.is(5, "ASK") && words == 6) {
            // the log grows, so that the link of an idle primary also has to show that it works
            services.acknowledgements().ask();
            replies.defer(call, REPLY_TIMEOUT_MS, () -> Frame.Bulk.of(SwitchReport.text(services, secured)));
        } else if (call.is(5, "CLOSE") && words == 7) {
            if (site.epoch() < epoch && call.nowMs() > Arguments.integer(call.request(), 6)) {
                // the standby may be far behind by now
                throw Errors.err("The request has arrived too late");
            }
            replies.defer(call, REPLY_TIMEOUT_MS, () -> {
                following.enter(id, epoch, null);
                return Frame.Bulk.of(SwitchReport.text(services, secured));
            });
        } else if (call.is(5, "FOLLOW") && words == 7) {
            SwitchPoint point = point(call);
            replies.atRunner(call, 2 * REPLY_TIMEOUT_MS, () -> {
                reverse.follow(id, epoch, point);
                return DeferredReplies.OK;
            });
        } else if (call.is(5, "KEEP") && words == 7) {
            SwitchPoint point = point(call);
            replies.defer(call, REPLY_TIMEOUT_MS, () -> Frame.Bulk.of(reverse.keep(id, epoch, point).toString()));
        } else {
            throw Errors.SYNTAX;
        }
    }

    private static SwitchPoint point(NodeCall call) {
        try {
            return SwitchPoint.parse(call.request().toText(6));
        } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
            throw Errors.SYNTAX;
        }
    }

    /** The end of the log, before which it has no write of a client. */
    private Position position(String id, long epoch) throws IOException {
        if (!services.awaitLease()) {
            throw new IOException("this node is no primary with a valid lease");
        }
        Position end = keepLog(id, epoch);
        // the old site confirms its slots with the first bytes after the position
        services.acknowledgements().ask();
        services.awaitStored(STORED_MS);
        return end;
    }

    private Position keepLog(String id, long epoch) throws IOException {
        Keyspace keyspace = services.dispatch().get().keyspace();
        keyspace.lockAll();
        try {
            if (!following.requireSite().isIn(id, epoch - 1) || following.state() != SiteState.STANDBY
                    || services.dispatch().get().condition().replica()) {
                throw new IOException("this node is no primary of a standby");
            }
            long offset = awaited.expect();
            ClusterView view = services.view().get();
            return new Position(services.history().ids().id(), offset,
                    new UpstreamShard(view.myself().id().hex(), view.ownedBy(view.myself()), List.of()));
        } finally {
            keyspace.unlockAll();
        }
    }
}
