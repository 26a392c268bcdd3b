package io.granary.tools.granary;

import io.granary.tools.following.FollowState;
import io.granary.tools.following.PairState;
import java.util.ArrayList;
import java.util.List;

/** Says what a site of a pair does, and what it knows of the other site. */
final class PairReport {

    private final ClusterOptions options;
    private final Screen screen;
    private final String node;

    /** @param node a node of the site, for commands that the user can type */
    PairReport(ClusterOptions options, String node) {
        this.options = options;
        screen = options.screen();
        this.node = node;
    }

    /** Returns whether all is well. */
    boolean tell(FollowState state, PairState pair) {
        List<String> problems = new ArrayList<>();
        if (!pair.problem().isEmpty()) {
            problems.add("the other site does not answer: " + pair.problem());
        }
        if (pair.isStandby()) {
            tellStandby(state, pair);
            problems.addAll(problemsOfCopy(state));
        } else if (pair.isActive()) {
            boolean followed = pair.otherState().equals("standby");
            screen.say(screen.good("This site is active") + (followed ? ", and " + pair.other() + " is its standby" : ""));
            if (pair.isOtherHeld()) {
                problems.add("the standby takes no changes, because it has keys that may be lost here. " + choices(pair.other()));
            } else if (pair.otherState().equals("closed")) {
                problems.add(pair.other() + " is closed. To make it the standby: " + rejoin(options, pair.other(), pair.epoch()));
            } else if (!followed && !pair.otherState().isEmpty() && pair.problem().isEmpty()) {
                problems.add(pair.other() + " has not heard of the take-over yet");
            }
        } else if (pair.isClosed()) {
            screen.say("This site is closed, because " + pair.other() + " has taken over");
            problems.add("to make it the standby: " + rejoin(options, node, pair.epoch()));
        } else {
            screen.say("This site has restarted. It refuses writes until " + pair.other() + " confirms that it has not taken over");
            problems.add("if you know that it has not: " + options.suggestion("following", node, "--open"));
        }
        pair.difference().ifPresent(screen::warn);
        problems.forEach(problem -> screen.warn("granary: " + problem));
        return problems.isEmpty();
    }

    /** What is wrong with the copy of a standby. */
    List<String> problemsOfCopy(FollowState state) {
        List<String> problems = new ArrayList<>(state.problems());
        if (!state.heldSources().isEmpty()) {
            problems.add("this site may have the only copy of some keys. " + choices(node));
        }
        return problems;
    }

    private String choices(String standby) {
        return "To keep them: " + options.suggestion("take-over", standby, "--lost") + "; to give them up: "
                + options.suggestion("following", standby, "--copy-again");
    }

    private void tellStandby(FollowState state, PairState pair) {
        screen.say(screen.good("This site is the standby of " + pair.other()) + ": "
                + (pair.completeUpToMs() == 0 ? "not complete yet" : "complete up to " + PairState.time(pair.completeUpToMs())));
        LongestBreak.of(state).map(LongestBreak::text).ifPresent(screen::say);
        if (!state.incompleteSources().isEmpty()) {
            screen.say("Until the copy is complete, reads can miss keys of " + String.join(", ", state.incompleteSources()));
        }
        state.newCopies().forEach(reason -> screen.warn("granary: " + reason));
    }

    /** The command for a closed site. */
    static String rejoin(ClusterOptions options, String closed, long epoch) {
        return options.suggestion("rejoin", closed, "--surplus", "surplus-" + epoch);
    }
}
