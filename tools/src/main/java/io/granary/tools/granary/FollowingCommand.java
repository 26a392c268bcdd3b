package io.granary.tools.granary;

import com.google.common.collect.ImmutableMap;
import io.granary.node.shared.SharedUsers;
import io.granary.tools.following.FollowState;
import io.granary.tools.following.Follower;
import io.granary.tools.following.PairState;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code granary following}: shows how far a cluster has followed its source. */
@Command(name = "following",
        description = {
            "Shows the state and lag of replication started with `granary follow`.",
            "During a full copy, it shows progress until the copy is complete. With --json, it returns immediately."})
final class FollowingCommand implements Callable<Integer> {

    @Parameters(arity = "0..2", paramLabel = "HOST:PORT", description = ClusterOptions.ANY_NODE)
    private List<String> node = List.of();

    @Option(names = "--stop",
            description = "stop replicating, or unpair the sites. The cluster keeps its keys and accepts writes")
    private boolean stop;

    @Option(names = "--discard", description = "with --stop: delete the copied keys")
    private boolean discard;

    @Option(names = "--copy-again",
            description = "force a full resync from an old server that has restarted or lost changes, replacing the cluster's keys")
    private boolean copyAgain;

    @Option(names = "--open",
            description = "let a restarted active site accept writes without confirming that its standby has not taken over")
    private boolean open;

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    @Override
    public Integer call() throws IOException {
        Usage.require(options.spec(), stop || !discard, "--discard needs --stop");
        Usage.require(options.spec(), !(stop && copyAgain), "--stop and --copy-again exclude each other");
        Usage.require(options.spec(), !(open && (stop || copyAgain)), "--open excludes --stop and --copy-again");
        Screen screen = options.screen();
        try (Follower follower = new Follower(options.cluster(node).members(), options.access())) {
            FollowState state = follower.state();
            PairState pair = state.pair().orElse(null);
            if (open) {
                return open(follower, pair);
            }
            if (stop && !discard && !state.incompleteSources().isEmpty()) {
                screen.warn("granary: the cluster does not have all keys of " + String.join(", ", state.incompleteSources()));
            }
            if (stop) {
                return pair == null ? stop(follower, state) : leave(follower, pair);
            }
            if (copyAgain) {
                return copyAgain(follower, state);
            }
            if (screen.json()) {
                screen.print(state.document());
                return ExitCode.OK;
            }
            if (pair != null) {
                return new PairReport(options, name()).tell(state, pair) ? ExitCode.OK : ExitCode.UNHEALTHY;
            }
            if (state.phase().equals("none")) {
                screen.say("The cluster follows no server");
                return ExitCode.OK;
            }
            if (state.phase().equals("ended")) {
                screen.say("The cluster has taken over from " + state.source());
                return ExitCode.OK;
            }
            if (!state.incompleteSources().isEmpty()) {
                screen.say("Until the copy is complete, reads can miss keys of " + String.join(", ", state.incompleteSources()));
            }
            FollowState now = new CopyProgress(follower, screen, name()).await();
            screen.say(screen.good("The cluster follows " + now.source()) + ": " + CopyProgress.lag(now));
            now.newCopies().forEach(reason -> screen.warn("granary: " + reason));
            now.problems().forEach(problem -> screen.warn("granary: " + problem));
            return now.problems().isEmpty() ? ExitCode.OK : ExitCode.UNHEALTHY;
        }
    }

    private String name() {
        return String.join(":", node);
    }

    private int open(Follower follower, @Nullable PairState pair) throws IOException {
        if (pair == null || pair.isStandby() || pair.isClosed()) {
            throw new IOException(pair == null ? "the cluster belongs to no pair"
                    : pair.other() + " is the active site. If it is lost: " + options.suggestion("take-over", name(), "--lost"));
        }
        if (pair.isUnconfirmed()) {
            options.consent().require(options.screen(), "Accept writes here? If " + pair.other()
                    + " has taken over, both sites write until they reach each other, and this one loses these writes.");
        }
        follower.open();
        options.screen().print(Map.of("ok", true));
        options.screen().say("This site accepts writes");
        return ExitCode.OK;
    }

    private int leave(Follower follower, PairState pair) throws IOException {
        if (discard) {
            throw new IOException("a site of a pair keeps its keys. Leave out --discard, and then use FLUSHALL");
        }
        options.consent().require(options.screen(), "End the pair with " + pair.other() + "? " + (pair.isActive()
                ? "That site gets no more changes." : "This site accepts writes then, and nothing keeps that site from doing so, too.")
                + " For a new pair, the standby has to be empty.");
        follower.stop(false);
        options.screen().print(ImmutableMap.of("ok", true, "source", pair.other()));
        options.screen().say("The cluster belongs to no pair any more. To end the login of the other site: ACL DELUSER "
                + SharedUsers.PAIR);
        return ExitCode.OK;
    }

    private int copyAgain(Follower follower, FollowState state) throws IOException {
        String sources = String.join(", ", state.heldSources());
        if (!sources.isEmpty()) {
            options.consent().require(options.screen(),
                    "Delete the keys that the cluster has from " + sources + ", and copy the present ones?");
        }
        if (sources.isEmpty() || follower.copyAgain() == 0) {
            throw new IOException("the cluster does not wait for a new copy; nothing was changed");
        }
        options.screen().print(Map.of("ok", true));
        options.screen().say("The cluster copies the keys of " + sources + " again");
        return ExitCode.OK;
    }

    private int stop(Follower follower, FollowState state) throws IOException {
        if (!state.phase().equals("none") && !state.phase().equals("ended")) {
            options.consent().require(options.screen(), "Stop to follow " + state.source()
                    + (discard ? " and delete the copied keys?" : "? To follow it again, the cluster has to be empty."));
            follower.stop(discard);
        }
        options.screen().print(ImmutableMap.of("ok", true, "source", state.source()));
        options.screen().say("The cluster follows no server any more");
        return ExitCode.OK;
    }
}
