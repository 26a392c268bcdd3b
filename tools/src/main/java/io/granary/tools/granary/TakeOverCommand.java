package io.granary.tools.granary;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Survey;
import io.granary.tools.following.Findings;
import io.granary.tools.following.FollowState;
import io.granary.tools.following.Follower;
import io.granary.tools.following.PairState;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary take-over}: moves the writes from the source to the cluster that follows it. */
@Command(name = "take-over",
        description = {
            "Cuts over from the followed server, or promotes a standby.",
            "The old server pauses writes until the cluster has caught up, usually for less than a second. It is then fenced and its "
                    + "clients are disconnected, and the cluster starts accepting writes. No writes are lost. If a step fails, the "
                    + "nodes roll back, even if this command has been interrupted.",
            "On a standby, this is a planned switchover: the old site becomes the standby, without a full resync. Writes are briefly "
                    + "rejected, but none are lost. Once the old site is fenced, the nodes complete the switchover after any failure. "
                    + "If the standby lacks settings of the active site, the command lists them and asks for confirmation."})
final class TakeOverCommand implements Callable<Integer> {

    private static final int LAG_MS_MAX = 1000;

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_NODE)
    private List<String> node = List.of();

    @Option(names = "--writers-stopped",
            description = "proceed even though the old server cannot be fenced, because you have stopped all writers")
    private boolean writersStopped;

    @Option(names = "--lost", description = "promote a standby whose active site is gone. Reports what may be lost, and asks for "
            + "confirmation")
    private boolean lost;

    @Option(names = "--incomplete", description = "with --lost: proceed even if some slots may be missing keys")
    private boolean incomplete;

    @Mixin
    private MemoryOption limits = new MemoryOption();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), lost || !incomplete, "--incomplete needs --lost");
        Survey survey = options.cluster(node).members();
        try (Follower follower = new Follower(survey, options.access())) {
            if (lost) {
                return new LostTakeOver(options, follower, String.join(":", node)).run(incomplete);
            }
            FollowState state = follower.state();
            PairState pair = state.pair().orElse(null);
            PlannedSwitch planned = pair == null ? null : new PlannedSwitch(follower, pair, options);
            if (!state.isActive()) {
                throw new IOException(state.phase().equals("ended") ? "the cluster has taken over from " + state.source() + " already"
                        : "the cluster follows no server; granary follow OLD NEW begins it");
            }
            if (!state.heldSources().isEmpty()) {
                throw new ClusterUnhealthy(String.join("; ",
                        pair == null ? state.problems() : new PairReport(options, String.join(":", node)).problemsOfCopy(state)));
            }
            if (state.isCopying()) {
                throw new ClusterUnhealthy("the cluster still copies the keys of " + state.source()
                        + "; granary following shows how far it is");
            }
            if (pair != null) {
                options.consent().requireFor(options.screen(), pair.difference().stream().toList());
            }
            // the limits of memory groups apply to the copied keys only from now on
            limits.check(survey, options).requireNoExcess(pair != null);
            requireShortLag(follower);
            if (planned != null) {
                planned.run();
                return ExitCode.OK;
            }
            try {
                tell(state.source(), follower.takeOver(writersStopped, options.patientAccess()));
            } catch (ErrorReply failure) {
                throw new ClusterUnhealthy("the cluster has not taken over from " + state.source() + ": " + failure.getMessage());
            }
            return ExitCode.OK;
        }
    }

    private void requireShortLag(Follower follower) throws IOException {
        FollowState first = follower.state();
        if (isClose(first)) {
            return;
        }
        options.screen().warn(distance(first) + ". The take-over begins when it has caught up");
        if (!options.deadline().await(() -> isClose(follower.state()))) {
            FollowState late = follower.state();
            throw new ClusterUnhealthy(distance(late) + ", so writes would wait for too long"
                    + String.join("", late.problems().stream().map(problem -> "; " + problem).toList()));
        }
    }

    private static boolean isClose(FollowState state) {
        return state.isFollowing() && state.lagMs() >= 0 && state.lagMs() <= LAG_MS_MAX;
    }

    private static String distance(FollowState state) {
        return state.lagMs() < 0 ? "the cluster does not get the changes of " + state.source() + " at this moment"
                : "the cluster is " + CopyProgress.lag(state);
    }

    private void tell(String source, JsonNode result) {
        Screen screen = options.screen();
        boolean refusesWrites = result.path("sourceRefusesWrites").asBoolean(!writersStopped);
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("ok", true);
        facts.put("source", source);
        result.properties().forEach(fact -> facts.put(fact.getKey(), fact.getValue()));
        screen.print(facts);
        screen.say(screen.good("The cluster has taken over from " + source) + (result.isMissingNode() ? ""
                : String.format(Locale.ROOT, ": writes waited %.2f s", result.path("waitedMs").asLong() / 1000.0)));
        screen.say("Give your applications the address of the cluster now."
                + (refusesWrites ? " The old server refuses writes, and keeps its data." : ""));
        for (JsonNode each : result.path("commandsToGoBack")) {
            List<String> forReads = each.path("readCommands").valueStream().map(JsonNode::asText).toList();
            if (!forReads.isEmpty()) {
                screen.say("  to let " + each.path("source").asText() + " serve reads again: " + String.join(", then ", forReads));
            }
            screen.say("  to let " + each.path("source").asText() + " accept writes again: " + each.path("command").asText()
                    + (each.path("saved").asBoolean() ? ", then CONFIG REWRITE" : ""));
        }
        Findings findings = Findings.of(List.of(result));
        findings.warnings().forEach(warning -> screen.warn("granary: " + warning));
        findings.gaps().forEach(gap -> screen.warn("granary: " + gap));
        if (!refusesWrites) {
            screen.warn("granary: the old server may accept writes, and the cluster does not get them. Shut it down soon.");
        }
        if (result.isMissingNode()) {
            screen.warn("granary: the node that led the take-over has failed. Run CLIENT KILL TYPE normal, CLIENT KILL TYPE pubsub and "
                    + "CONFIG REWRITE at the old servers, so that no client stays there.");
        }
    }
}
