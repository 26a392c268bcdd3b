package io.granary.node.features.following.pair;

import io.granary.node.client.ClientRegistry;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.PlanChanges;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.BacklogEstimate;
import io.granary.node.features.following.link.Json;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.LinkStatus;
import io.granary.node.features.following.link.OwnerMarkers;
import io.granary.node.features.following.link.Runner;
import io.granary.node.features.following.link.UpstreamServers.Primary;
import io.granary.node.info.InfoWriter;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.replication.replicas.Replicas;
import io.granary.slots.command.Body;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The component of a node that belongs to a pair of sites. It wires the classes of this package. */
public final class PairOfSites implements ProblemSource, AutoCloseable {

    private final LinkServices services;
    private final Following following;
    private final Runner runner;
    private final SiteWatch watch;
    private final FollowedDocument document;
    private final ConfigDrift drift;
    private final PairProblems problems;
    private final SiteSwitch siteSwitch;
    private final PairEnd end;
    private final OldSiteClients clients;
    private final Map<String, Body<NodeCall>> subcommands = new HashMap<>();

    public PairOfSites(
            LinkServices services, PlanChanges plans, Runner runner, ActiveSite active, Replicas replicas, ClientRegistry registry) {
        this.services = services;
        this.runner = runner;
        following = services.following();
        Completeness completeness = active.completeness();
        document = new FollowedDocument(services);
        watch = new SiteWatch(services, completeness::upToMs);
        watch.onRound(completeness::onRound);
        watch.onRound(document::onRound);
        drift = new ConfigDrift(services, watch);
        problems = new PairProblems(services, runner, watch, drift, this::stall);
        siteSwitch = new SiteSwitch(services, runner, watch, document, plans);
        end = new PairEnd(services, replicas);
        clients = new OldSiteClients(following, registry);
        subcommands.putAll(new PairCommands(services, plans, watch, () -> problems.copyState() + drift.line()).subcommands());
        subcommands.put("SHARED", document::export);
        subcommands.put("LOST", new LostSite(services, plans, runner, watch, completeness)::lost);
        subcommands.put("MARKERS", new OwnerMarkers(services)::answer);
        subcommands.put("SWITCH", new SwitchCommand(services, replicas.awaited(), new ReverseReplication(services))::run);
    }

    /** Called when the node starts to serve. */
    public void start() {
        following.onChange(end::planned);
        following.onChange(_ -> clients.changed());
        following.onChange(_ -> watch.changed());
    }

    /** The subcommand of CLUSTER FOLLOW with a name in capitals; null if it does not concern a pair. */
    public @Nullable Body<NodeCall> subcommand(String name) {
        return name.equals("TAKEOVER") && following.site() != null ? siteSwitch::takeOver : subcommands.get(name);
    }

    /** Why the runner of a standby with these links does not keep up; null if it does. */
    public @Nullable String stall(List<LinkStatus> links) {
        String stall = runner.stall(links);
        return stall == null ? document.problem() : stall;
    }

    /** Writes the fields of INFO that each node of a site has. */
    public void writeSite(InfoWriter out) {
        SiteState state = following.state();
        Site site = following.site();
        if (site != null && state != null) {
            out.field("site_pair", site.pair().id()).field("site_state", state.text()).field("site_epoch", site.epoch())
                    .field("site_other", site.pair().other()).field(Primary.FORMER_IDS, services.history().ids().ancestors());
            if (services.history().confirmed()) {
                out.field(Primary.CONFIRMED_OFFSET, confirmedOffset());
            }
            watch.otherState().ifPresent(other -> out.field("site_other_state", other));
        }
    }

    /** The offset up to which each successor of this primary will have the log; 0 if that is not known at the moment. */
    private long confirmedOffset() {
        DispatchServices dispatch = services.dispatch().get();
        long offset = Math.min(services.history().offset(), dispatch.gate().safeOffset());
        // the lease is checked second: what a replica acknowledges after it has expired may be missing at the successor
        return services.view().get().myself().isPrimary() && dispatch.lease().request() ? offset : 0;
    }

    /** Writes those of the runner of a standby. */
    public void writeCopy(InfoWriter out, List<LinkStatus> links) {
        out.field("following_complete_up_to_ms", watch.completeUpToMs())
                .field("following_break_seconds", links.stream().mapToLong(LinkStatus::breakSeconds).min().orElse(BacklogEstimate.UNKNOWN));
    }

    /** The pair for CLUSTER FOLLOW STATUS; null without one. */
    public @Nullable Json json() {
        Json json = watch.json();
        return json == null ? null : json.putTexts("standbyLacks", drift.lacks());
    }

    @Override
    public void report(ProblemReport report) {
        problems.report(report);
    }

    @Override
    public void close() {
        watch.close();
    }
}
