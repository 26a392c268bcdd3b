package io.granary.tools.granary;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.following.Follower;
import io.granary.tools.following.PairState;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/** {@code granary take-over} at a standby: swaps the roles of the two sites. The nodes do it alone, also if this program ends. */
final class PlannedSwitch {

    /** After this time, the old site has been closed or never will be, and the standby knows which. */
    private static final int UNDECIDED_SECONDS = 10;

    private final Follower standby;
    private final PairState before;
    private final ClusterOptions options;

    /** Fails unless the site is the standby of a site that answers. */
    PlannedSwitch(Follower standby, PairState before, ClusterOptions options) throws IOException {
        this.standby = standby;
        this.before = before;
        this.options = options;
        if (!before.isStandby()) {
            throw new IOException(before.isClosed()
                    ? "this site is closed, and is not the standby of " + before.other() + "; granary status tells what to do"
                    : "this site is the active one already. To swap the roles, run granary take-over " + before.other());
        }
        if (!before.problem().isEmpty() && !standby.reachesOtherSite(options.patientAccess())) {
            throw new ClusterUnhealthy("a planned switch needs both sites, and " + before.other() + " does not take part ("
                    + before.problem() + "). If it is lost for good, add --lost");
        }
    }

    /** Returns when this site accepts writes. */
    void run() throws IOException {
        JsonNode result;
        try {
            result = standby.swapRoles(options.patientAccess());
        } catch (IOException failure) {
            if (failure instanceof ErrorReply refusal && refusal.is("ERR")) {
                throw new ClusterUnhealthy("the sites have not swapped their roles: " + failure.getMessage());
            }
            options.screen().warn("granary: the switch was interrupted (" + failure.getMessage() + "). Waiting for the nodes");
            awaitNodes();
            result = MissingNode.getInstance();
        }
        tell(result, options.deadline().await(() -> pair().otherState().equals("standby")));
    }

    private PairState pair() throws IOException {
        return standby.state().pair().orElseThrow(() -> new IOException("the pair has ended"));
    }

    private void awaitNodes() throws IOException {
        Deadline undecided = Deadline.inSeconds(UNDECIDED_SECONDS);
        options.deadline().await(() -> {
            PairState now = pair();
            return now.isActive() || (undecided.passed() && now.otherState().equals("active"));
        });
        PairState last = pair();
        if (!last.isActive()) {
            throw new ClusterUnhealthy(last.otherState().equals("active")
                    ? "the sites have not swapped their roles; " + last.other() + " still accepts writes"
                    : "the switch has not ended, and " + last.other()
                            + " may refuse writes. The nodes complete it as soon as both sites work and reach each other. If one of them "
                            + "is lost for good, run granary take-over --lost at the other one");
        }
    }

    private void tell(JsonNode result, boolean followed) {
        Screen screen = options.screen();
        Map<String, Object> facts = new LinkedHashMap<>();
        facts.put("ok", true);
        facts.put("source", before.other());
        facts.put("epoch", before.epoch() + 1);
        result.properties().forEach(fact -> facts.put(fact.getKey(), fact.getValue()));
        facts.put("oldSiteFollows", followed);
        facts.put("standbyLacks", before.standbyLacks());
        screen.print(facts);
        screen.say(screen.good("This site has taken over from " + before.other()) + (result.isMissingNode() ? ""
                : String.format(Locale.ROOT, ": writes paused for %.2f s", result.path("waitedMs").asLong() / 1000.0)));
        screen.say("Give your applications the address of this site now. " + before.other()
                + (followed ? " is the standby." : " refuses writes."));
        if (!followed) {
            screen.warn("granary: " + before.other() + " does not follow yet. It begins to do so when this site reaches it.");
        }
    }
}
