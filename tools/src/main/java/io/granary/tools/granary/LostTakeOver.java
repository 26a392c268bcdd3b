package io.granary.tools.granary;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableMap;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.following.Follower;
import io.granary.tools.following.PairState;
import java.io.IOException;

/** {@code granary take-over --lost}: states what a site lacks, asks, and lets it accept writes without the help of the other site. */
final class LostTakeOver {

    private final ClusterOptions options;
    private final Follower follower;
    private final String node;

    /** @param node a node of the site, for commands that the user can type */
    LostTakeOver(ClusterOptions options, Follower follower, String node) {
        this.options = options;
        this.follower = follower;
        this.node = node;
    }

    /** @param incomplete whether slots may lack keys */
    int run(boolean incomplete) throws IOException {
        PairState pair = follower.state().pair().orElseThrow(() -> new IOException(
                "the cluster belongs to no pair. To accept writes without the server that it follows: "
                        + options.suggestion("following", node, "--stop")));
        if (pair.isActive() || pair.isUnconfirmed()) {
            throw new IOException("this site is the active one already"
                    + (pair.isActive() ? "" : ". To let it accept writes: " + options.suggestion("following", node, "--open")));
        }
        Screen screen = options.screen();
        try {
            JsonNode found = follower.checkLoss(options.patientAccess());
            requireAllowed(pair, found, incomplete);
            screen.warn(loss(pair, found));
            pair.difference().ifPresent(screen::warn);
            int served = found.path("otherSiteSlots").asInt();
            screen.warn(served > 0 ? pair.other() + " answers, and accepts writes for " + served + " slots. The take-over closes it."
                    : "If " + pair.other() + " is only cut off, it accepts writes until it hears of the take-over. Stop its clients "
                            + "if you can.");
            options.consent().require(screen, "Take over from " + pair.other() + "?");
            tell(pair, follower.takeOverLost(!slots(found).isEmpty(), options.patientAccess()));
        } catch (ErrorReply failure) {
            throw new ClusterUnhealthy("this site has not taken over from " + pair.other() + ": " + failure.getMessage());
        }
        return ExitCode.OK;
    }

    private void requireAllowed(PairState pair, JsonNode found, boolean incomplete) throws IOException {
        if (found.path("otherSiteWorks").asBoolean()) {
            throw new ClusterUnhealthy(pair.other() + " works, and accepts writes. " + (pair.isClosed()
                    ? "To make this site its standby: " + PairReport.rejoin(options, node, pair.epoch())
                    : "To swap the roles without a loss: " + options.suggestion("take-over", node)));
        }
        if (pair.isClosed() && !incomplete) {
            throw new ClusterUnhealthy(
                    "this site is closed, so it cannot check whether a restart has lost keys. To take over with the keys that it has, run "
                    + options.suggestion("take-over", node, "--lost", "--incomplete"));
        }
        if (!slots(found).isEmpty() && !incomplete) {
            throw new ClusterUnhealthy("slots " + slots(found) + " may lack keys. "
                    + (found.path("applying").asBoolean() ? "This site still loads a copy that has arrived, so try again soon. " : "")
                    + "To take over without these keys: " + options.suggestion("take-over", node, "--lost", "--incomplete"));
        }
    }

    private static String slots(JsonNode found) {
        return found.path("incompleteSlots").asText().replace(' ', ',');
    }

    private static String loss(PairState pair, JsonNode found) {
        long completeMs = found.path("completeUpTo").asLong();
        String time = pair.isClosed() ? "This site lacks all writes that " + pair.other() + " has accepted since it took over."
                : completeMs == 0 ? "This site was never complete, so it may lack any write."
                : "This site is complete up to " + PairState.time(completeMs) + ". It may lack later writes.";
        return time + (slots(found).isEmpty() ? "" : " Slots " + slots(found) + " may also lack older keys.");
    }

    private void tell(PairState pair, JsonNode result) {
        Screen screen = options.screen();
        screen.print(ImmutableMap.of(
                "ok", true,
                "source", pair.other(),
                "epoch", result.path("epoch").asLong(),
                "completeUpTo", result.path("completeUpTo").asLong(),
                "incompleteSlots", slots(result),
                "standbyLacks", pair.standbyLacks()));
        long completeMs = result.path("completeUpTo").asLong();
        screen.say(screen.good("This site has taken over from " + pair.other())
                + (completeMs == 0 ? "" : ": complete up to " + PairState.time(completeMs))
                + (slots(result).isEmpty() || pair.isClosed() ? "" : ", except for slots " + slots(result)));
        screen.say("Give your applications the address of this site now. When the other one is back: "
                + PairReport.rejoin(options, pair.other(), result.path("epoch").asLong()));
    }
}
