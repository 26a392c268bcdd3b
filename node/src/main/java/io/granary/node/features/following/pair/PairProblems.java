package io.granary.node.features.following.pair;

import io.granary.node.features.following.Following;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.link.Link;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.following.link.LinkStatus;
import io.granary.node.features.following.link.Runner;
import io.granary.node.network.PeerRefusal;
import io.granary.node.problem.Effect;
import io.granary.node.problem.Problem;
import io.granary.node.problem.ProblemCode;
import io.granary.node.problem.ProblemReport;
import io.granary.node.problem.ProblemSource;
import io.granary.node.system.Clock;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The problems of a pair of sites. Each node reports why it rejects writes, unless its site is a standby, which is meant to reject them.
 * The runner also reports what is wrong with the other site, and with the copy. A healthy pair has no problem.
 */
final class PairProblems implements ProblemSource {

    /** A failover of the other site or a short network outage does not take this long. */
    private static final long SILENT_MS_MAX = 5000;
    private static final long BEHIND_MS_MAX = 10_000;

    private final Following following;
    private final Runner runner;
    private final SiteWatch watch;
    private final ConfigDrift drift;
    private final Clock clock;
    private final Function<List<LinkStatus>, @Nullable String> stalls;

    /** @param stalls why the runner with some links does not keep up, or null */
    PairProblems(
            LinkServices services, Runner runner, SiteWatch watch, ConfigDrift drift,
            Function<List<LinkStatus>, @Nullable String> stalls) {
        this.stalls = stalls;
        this.runner = runner;
        this.watch = watch;
        this.drift = drift;
        following = services.following();
        clock = services.clock();
    }

    @Override
    public void report(ProblemReport report) {
        SiteState state = following.state();
        Site site = following.site();
        if (site == null || state == null) {
            return;
        }
        ProblemReport ofPair = report.about("the pair");
        reportRefusal(site, state, ofPair);
        Problem problem = ofOtherSite(site, state);
        if (problem != null) {
            (watch.silentMs() > SILENT_MS_MAX ? ofPair : ofPair.ifLasting()).add(problem);
        }
        if (state == SiteState.ACTIVE || state == SiteState.STANDBY) {
            reportLacks(site, state, report.ifLasting());
        }
    }

    /** The effect is none, because an operator may want a cheaper standby. */
    private void reportLacks(Site site, SiteState state, ProblemReport report) {
        String lacks = String.join(", ", drift.lacks());
        if (!lacks.isEmpty()) {
            String standby = site.isActive() ? "the standby, " + site.pair().other() + "," : "this standby";
            report.add(problem(site, ProblemCode.STANDBY_DIFFERS, Effect.NONE,
                    "finds that " + standby + " lacks " + lacks + ", which applications have at the active site")
                    .fact("state", state.text()).fact("lacks", lacks));
        }
    }

    private @Nullable Problem ofOtherSite(Site site, SiteState state) {
        Round round = watch.latest();
        if (round == null) {
            return null;
        }
        if (watch.silentMs() > SILENT_MS_MAX) {
            Problem silence = silence(site, !round.reports().isEmpty());
            // data that saturates the network may delay all replies
            if (silence.code() != ProblemCode.OTHER_SITE_SILENT || runner.links().stream().noneMatch(Link::receivesData)) {
                return silence.fact("state", state.text());
            }
        }
        return switch (state) {
            case ACTIVE -> ofStandby(site, round.of(site).reports());
            case STANDBY -> ofCopy(site);
            case UNCONFIRMED, CLOSED -> null;
        };
    }

    private static void reportRefusal(Site site, SiteState state, ProblemReport report) {
        String other = site.pair().other();
        if (state == SiteState.UNCONFIRMED) {
            report.ifLasting().addForOwnSlots(problem(site, ProblemCode.SITE_UNCONFIRMED, Effect.NO_WRITES,
                    "has restarted, and refuses writes until it knows that the other site, " + other + ", has not taken over"));
        } else if (state == SiteState.CLOSED && site.loss() != null) {
            report.addForOwnSlots(problem(site, ProblemCode.SITE_CLOSED, Effect.NO_WRITES,
                    "refuses writes, because the other site, " + other + ", has taken over"));
        } else if (state == SiteState.CLOSED) {
            report.ifLasting().addForOwnSlots(problem(site, ProblemCode.SITE_SWITCHING, Effect.NO_WRITES,
                    "refuses writes, because its site is about to become the standby of " + other));
        }
    }

    /** @param foreignNodes whether nodes reply that do not belong to the pair */
    private Problem silence(Site site, boolean foreignNodes) {
        String other = site.pair().other();
        SiteWatch.Failure failure = watch.lastFailure();
        // a site that has lost its data has also lost the user of the pair
        if (foreignNodes || failure.refusal() == PeerRefusal.WRONG_PASSWORD) {
            return problem(site, ProblemCode.OTHER_SITE_UNPAIRED, Effect.AT_RISK,
                    "finds that the other site, " + other + ", does not know " + (foreignNodes ? "the pair" : "the login of the pair"));
        }
        return problem(site, ProblemCode.OTHER_SITE_SILENT, Effect.AT_RISK,
                "gets no answer from the other site, " + other + " (" + failure.text() + ")"
                + (site.isActive() && site.loss() != null ? ", which accepts writes if it runs and has not heard of the take-over" : ""));
    }

    /** The active site knows only whether its standby is healthy, or held. */
    private static @Nullable Problem ofStandby(Site site, List<SiteReport> others) {
        if (others.isEmpty() || others.stream().anyMatch(SiteReport::keepsUp)) {
            return null;
        }
        if (others.stream().anyMatch(SiteReport::held)) {
            return problem(site, ProblemCode.STANDBY_HELD, Effect.AT_RISK, "finds that the standby, " + site.pair().other()
                    + ", takes no changes, because it has keys that may be lost here").fact("state", SiteState.ACTIVE.text());
        }
        return others.stream().allMatch(other -> other.is(SiteState.CLOSED))
                ? problem(site, ProblemCode.STANDBY_MISSING, Effect.AT_RISK,
                        "has no standby, because the other site, " + site.pair().other() + ", is closed")
                : problem(site, ProblemCode.STANDBY_BEHIND, Effect.AT_RISK,
                        "finds that the standby, " + site.pair().other() + ", lacks writes");
    }

    /** The line of a {@link SiteReport} in which the runner of a standby reports the state of its copy; empty if there is none. */
    String copyState() {
        Site site = following.site();
        if (site == null || following.state() != SiteState.STANDBY || watch.latest() == null) {
            return "";
        }
        Problem problem = ofCopy(site);
        return problem == null ? SiteReport.KEEPS_UP : problem.code() == ProblemCode.STANDBY_HELD ? SiteReport.HELD : "";
    }

    private @Nullable Problem ofCopy(Site site) {
        String active = "the active site, " + site.pair().other();
        List<LinkStatus> links = runner.links().stream().map(Link::status).toList();
        List<String> held = links.stream().filter(LinkStatus::held).map(LinkStatus::upstream).toList();
        if (!held.isEmpty()) {
            return problem(site, ProblemCode.STANDBY_HELD, Effect.AT_RISK,
                    "does not copy " + String.join(", ", held) + " of the active site, because keys that this site has may be lost there");
        }
        String stall = stalls.apply(links);
        if (stall != null) {
            return problem(site, ProblemCode.STANDBY_BEHIND, Effect.AT_RISK, "does not keep up with " + active + ": " + stall);
        }
        long completeUpToMs = watch.completeUpToMs();
        boolean incomplete = links.stream().anyMatch(LinkStatus::incomplete);
        if (completeUpToMs == 0 || incomplete || links.stream().anyMatch(link -> link.phase() == LinkStatus.Phase.COPYING)) {
            return problem(site, ProblemCode.STANDBY_COPYING, Effect.AT_RISK,
                    "copies the keys of " + active + (incomplete ? ", so reads can miss keys" : ""));
        }
        long behindMs = clock.unixMs() - completeUpToMs;
        return behindMs <= BEHIND_MS_MAX ? null : problem(site, ProblemCode.STANDBY_BEHIND, Effect.AT_RISK,
                "may lack the writes of the last " + behindMs / 1000 + " s of " + active);
    }

    private static Problem problem(Site site, ProblemCode code, Effect effect, String cause) {
        return Problem.of(code, effect, cause).fact("other", site.pair().other()).fact("epoch", site.epoch());
    }
}
