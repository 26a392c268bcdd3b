package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.UpstreamServers.Primary;
import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.replication.ReplicationLog;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * {@code # Following}: on each node of a pair its state, and on the runner whether the changes of the upstream arrive. The metrics and the
 * tools read it.
 */
final class FollowingSection implements InfoSection {

    /** An upstream that is silent has no other sign until {@code repl-timeout} has passed. */
    private static final long LAG_MS_MAX = 10_000;

    private final Following following;
    private final Runner runner;
    private final SiteWatch watch;
    private final FollowedDocument document;
    private final ReplicationLog history;

    FollowingSection(Following following, Runner runner, SiteWatch watch, FollowedDocument document, ReplicationLog history) {
        this.history = history;
        this.document = document;
        this.following = following;
        this.watch = watch;
        this.runner = runner;
    }

    @Override
    public String heading() {
        return "Following";
    }

    @Override
    public boolean shownByDefault() {
        return following.site() != null || runner.runs(following.inForce());
    }

    @Override
    public boolean shownWithAll() {
        return shownByDefault();
    }

    @Override
    public void write(InfoWriter out) {
        SiteState state = following.state();
        Site site = following.site();
        if (site != null && state != null) {
            out.field("site_pair", site.pair().id()).field("site_state", state.text()).field("site_epoch", site.epoch())
                    .field("site_other", site.pair().other()).field(Primary.FORMER_IDS, history.ids().ancestors());
            watch.otherState().ifPresent(other -> out.field("site_other_state", other));
        }
        FollowPlan plan = following.inForce();
        if (plan == null || !runner.runs(plan)) {
            return;
        }
        List<LinkStatus> links = runner.links().stream().map(Link::status).toList();
        String problem = problemOfRunner(links);
        boolean lagIsKnown = links.stream().allMatch(link -> link.phase() == LinkStatus.Phase.FOLLOWING && link.lagMs() != Lag.UNKNOWN);
        out.field("following_source", plan.host() + ":" + plan.port())
                .field("following_up", problem == null)
                .field("following_lag_ms", lagIsKnown ? links.stream().mapToLong(LinkStatus::lagMs).max().orElse(Lag.UNKNOWN) : Lag.UNKNOWN)
                .field("following_problem", problem == null ? "" : problem.replaceAll("[\r\n]", " "));
        if (plan.isOfPair()) {
            out.field("following_complete_up_to_ms", watch.completeUpToMs())
                    .field("following_break_seconds", links.stream().mapToLong(LinkStatus::breakSeconds).min().orElse(Reserve.UNKNOWN));
        }
    }

    /** Reports a move-in that stands still. */
    void report(ProblemReport report) {
        FollowPlan plan = following.inForce();
        String problem = plan == null || !runner.runs(plan) ? null : problemOfRunner(runner.links().stream().map(Link::status).toList());
        if (plan != null && !plan.isOfPair() && problem != null) {
            String source = plan.host() + ":" + plan.port();
            boolean refusal = problem.equals(runner.doubt());
            String cause = refusal ? "cannot undo a take-over from " + source : "does not keep up with " + source + ", which the cluster follows";
            report.add(Problem.of(ProblemCode.FOLLOWING_STALLED, Effect.AT_RISK, cause + ": " + problem)
                    .fact("source", source).fact("refusal", refusal ? 1 : 0));
        }
    }

    /** Why the runner with these links does not keep up; null if it does. */
    @Nullable String problemOfRunner(List<LinkStatus> links) {
        String problem = links.isEmpty() ? runner.problem() : problem(links);
        return Stream.of(runner.doubt(), problem, document.problem()).filter(Objects::nonNull).findFirst().orElse(null);
    }

    /** Why the first link that does not keep up fails to do so; null if all keep up. */
    static @Nullable String problem(List<LinkStatus> links) {
        return links.stream().map(link -> {
            boolean late = link.phase() == LinkStatus.Phase.FOLLOWING && link.lagMs() > LAG_MS_MAX;
            String reason = link.problem() == null && late ? "the cluster is " + link.lagMs() / 1000 + " s behind" : link.problem();
            return reason == null || links.size() == 1 ? reason : link.upstream() + ": " + reason;
        }).filter(Objects::nonNull).findFirst().orElse(null);
    }
}
