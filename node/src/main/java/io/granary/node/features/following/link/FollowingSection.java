package io.granary.node.features.following.link;

import io.granary.node.features.following.FollowPlan;
import io.granary.node.info.InfoSection;
import io.granary.node.info.InfoWriter;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** {@code # Following}: whether the changes of the upstream arrive. Only the runner shows it. The metrics and the tools read it. */
final class FollowingSection implements InfoSection {

    /** An upstream that is silent has no other sign until {@code repl-timeout} has passed. */
    private static final long LAG_MS_MAX = 10_000;

    private final Supplier<@Nullable FollowPlan> inForce;
    private final Runner runner;

    FollowingSection(Supplier<@Nullable FollowPlan> inForce, Runner runner) {
        this.inForce = inForce;
        this.runner = runner;
    }

    @Override
    public String heading() {
        return "Following";
    }

    @Override
    public boolean shownByDefault() {
        return runner.runs(inForce.get());
    }

    @Override
    public boolean shownWithAll() {
        return shownByDefault();
    }

    @Override
    public void write(InfoWriter out) {
        FollowPlan plan = inForce.get();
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
    }

    /** Reports a following that stands still. */
    void report(ProblemReport report) {
        FollowPlan plan = inForce.get();
        String problem = plan == null || !runner.runs(plan) ? null : problemOfRunner(runner.links().stream().map(Link::status).toList());
        if (plan != null && problem != null) {
            String source = plan.host() + ":" + plan.port();
            report.add(Problem.of(ProblemCode.FOLLOWING_STALLED, Effect.AT_RISK,
                    "does not keep up with " + source + ", which the cluster follows: " + problem).fact("source", source));
        }
    }

    private @Nullable String problemOfRunner(List<LinkStatus> links) {
        return links.isEmpty() ? runner.problem() : problem(links);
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
