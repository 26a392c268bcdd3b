package io.granary.tools.granary;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.MemoryCheck;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import io.granary.tools.following.FollowState;
import io.granary.tools.following.Follower;
import io.granary.tools.following.MemoryEstimate;
import io.granary.tools.following.OperatorLogin;
import io.granary.tools.following.PairLogin;
import io.granary.tools.following.PairState;
import io.granary.tools.following.Upstream;
import io.granary.tools.following.UpstreamCheck;
import io.granary.tools.upgrade.VersionCheck;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** {@code granary follow --standby}: makes a pair of two clusters, or renews the addresses and the login of a pair. */
final class NewStandby {

    private static final List<String> SHARED = List.of("users", "functions", "settings");
    private static final int AGREEMENT_SECONDS = 10;

    private final ClusterOptions options;
    private final MemoryOption limits;
    private final Side active;
    private final Side standby;

    /**
     * One of the two clusters.
     *
     * @param address the node that the other cluster stores
     */
    record Side(Address address, Access access, Survey survey) {

        /** How the other cluster reaches this one. */
        Follower.Order order(PairLogin login) {
            return new Follower.Order(address, access.tls() != null, login.user(), login.password(), 0, List.of());
        }
    }

    NewStandby(ClusterOptions options, MemoryOption limits, Side active, Side standby) {
        this.options = options;
        this.limits = limits;
        this.active = active;
        this.standby = standby;
    }

    int run(boolean dryRun) throws IOException {
        Screen screen = options.screen();
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("ok", true);
        facts.put("source", active.address().toString());
        requireReady(active);
        requireReady(standby);
        try (Follower follower = new Follower(standby.survey(), standby.access())) {
            Optional<PairState> present = follower.state().pair();
            if (present.isPresent() && (present.get().isActive() || present.get().isUnconfirmed())) {
                throw new IOException(standby.address()
                        + " is the active site of a pair. Name the active site first, and then its standby");
            }
            if (present.isEmpty()) {
                requireRoom();
                requireLastingLogin();
            }
            if (dryRun) {
                screen.say(standby.address() + " has the settings and the room for a standby of " + active.address()
                        + ". Nothing was changed");
            } else {
                pair(follower);
                facts.put("state", tell(follower, present.isPresent()).document());
            }
        }
        screen.print(facts);
        return ExitCode.OK;
    }

    private static void requireReady(Side side) throws IOException {
        new Seeds(List.of(side.address()), false).requireCluster(side.survey());
        VersionCheck.requireSupported(side.survey());
        if (!side.survey().down().isEmpty()) {
            throw new ClusterUnhealthy("node " + side.survey().down().getFirst().address()
                    + " does not answer. A pair needs all nodes of both sites");
        }
        try (Links links = new Links(side.access())) {
            for (NodeReport node : side.survey().members().answering()) {
                if (links.require(node, "CONFIG", "GET", "cluster-shared").items().stream()
                        .noneMatch(value -> List.of(value.text().split(" ")).containsAll(SHARED))) {
                    throw new IOException("node " + node.address() + " needs 'cluster-shared " + String.join(" ", SHARED)
                            + "', as all nodes of a pair do");
                }
            }
        }
    }

    private void requireRoom() throws IOException {
        try (Upstream upstream = Upstream.open(active.address(), active.access());
                Connection target = Connection.open(standby.survey().primaries().getFirst().address(), standby.access())) {
            new UpstreamCheck(upstream, target).requireDatabases();
            MemoryCheck memory = limits.check(standby.survey(), options);
            if (memory.applies()) {
                MemoryEstimate.requireForStandby(upstream, standby.survey(), memory);
            }
        } catch (ErrorReply refused) {
            throw SourceLogin.refused(active.address(), refused);
        }
    }

    private void requireLastingLogin() throws IOException {
        try (Connection there = Connection.open(active.address(), active.access());
                Connection here = Connection.open(standby.address(), standby.access())) {
            OperatorLogin.requireLasting(there, here, standby.access());
        }
    }

    private void pair(Follower follower) throws IOException {
        PairLogin login = new PairLogin();
        login.add(active.survey(), active.access());
        login.add(standby.survey(), standby.access());
        follower.pair(active.order(login), standby.order(login), options.patientAccess());
        login.removeFormer(active.survey(), active.access());
        login.removeFormer(standby.survey(), standby.access());
    }

    private FollowState tell(Follower follower, boolean renewed) throws IOException {
        Screen screen = options.screen();
        String node = standby.address().toString();
        Deadline.inSeconds(AGREEMENT_SECONDS)
                .await(() -> follower.state().pair().filter(pair -> pair.isStandby() || pair.epoch() > 0).isPresent());
        if (renewed) {
            screen.say(screen.good("The sites have the new addresses and a new login"));
            return follower.state();
        }
        FollowState copied = new CopyProgress(follower, screen, node).await();
        options.deadline().await(() -> follower.state().pair().filter(pair -> pair.completeUpToMs() == 0).isEmpty());
        FollowState state = follower.state();
        screen.say(Table.counted(copied.keys(), "key", "keys") + " copied");
        state.pair().ifPresent(pair -> new PairReport(options, node).tell(state, pair));
        return state;
    }
}
