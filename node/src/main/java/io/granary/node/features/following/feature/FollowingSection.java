package io.granary.node.features.following.feature;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.link.Lag;
import io.granary.node.features.following.link.Link;
import io.granary.node.features.following.link.LinkStatus;
import io.granary.node.features.following.link.Runner;
import io.granary.node.features.following.pair.PairOfSites;
import io.granary.node.features.following.takeover.OldServers;
import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code # Following}: on each node of a pair its state, and on the runner whether the changes of the upstream arrive. The metrics and the
 * tools read it.
 */
record FollowingSection(Following following, Runner runner, OldServers oldServers, PairOfSites pair) implements InfoSection {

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
        pair.writeSite(out);
        FollowPlan plan = following.inForce();
        if (plan == null || !runner.runs(plan)) {
            return;
        }
        List<LinkStatus> links = runner.links().stream().map(Link::status).toList();
        String problem = problemOfRunner(plan, links);
        boolean lagIsKnown = links.stream().allMatch(link -> link.phase() == LinkStatus.Phase.FOLLOWING && link.lagMs() != Lag.UNKNOWN);
        out.field("following_source", plan.host() + ":" + plan.port())
                .field("following_up", problem == null)
                .field("following_lag_ms", lagIsKnown ? links.stream().mapToLong(LinkStatus::lagMs).max().orElse(Lag.UNKNOWN) : Lag.UNKNOWN)
                .field("following_problem", problem == null ? "" : problem.replaceAll("[\r\n]", " "));
        if (plan.isOfPair()) {
            pair.writeCopy(out, links);
        }
    }

    /** Reports a stalled migration into the cluster. */
    void report(ProblemReport report) {
        FollowPlan plan = following.inForce();
        if (plan == null || plan.isOfPair() || !runner.runs(plan)) {
            return;
        }
        String problem = problemOfRunner(plan, runner.links().stream().map(Link::status).toList());
        if (problem != null) {
            String source = plan.host() + ":" + plan.port();
            boolean refusal = problem.equals(oldServers.undoProblem());
            String cause = refusal ? "cannot undo a take-over from " + source
                    : "does not keep up with " + source + ", which the cluster follows";
            report.add(Problem.of(ProblemCode.FOLLOWING_STALLED, Effect.AT_RISK, cause + ": " + problem)
                    .fact("source", source).fact("refusal", refusal ? 1 : 0));
        }
    }

    /** Why the runner with these links does not keep up; null if it does. */
    private @Nullable String problemOfRunner(FollowPlan plan, List<LinkStatus> links) {
        if (plan.isOfPair()) {
            return pair.stall(links);
        }
        String undoProblem = oldServers.undoProblem();
        return undoProblem == null ? runner.stall(links) : undoProblem;
    }
}
