package io.granary.tools.granary;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.tools.cluster.Survey;
import io.granary.tools.following.FollowState;
import java.time.Duration;
import java.util.Optional;

/** How long the line to a standby may be cut without a new copy, at the rate of the latest writes. */
record LongestBreak(long seconds) {

    private static final String FIELD = "following_break_seconds";

    /** Empty if the cluster is no standby, or has not measured the rate yet. */
    static Optional<LongestBreak> of(Survey survey) {
        return survey.answering().stream().filter(node -> node.info().text(FIELD).matches("\\d{1,18}"))
                .map(node -> new LongestBreak(node.info().number(FIELD))).findFirst();
    }

    static Optional<LongestBreak> of(FollowState standby) {
        return standby.document().findValues("breakSeconds").stream().map(JsonNode::asLong).min(Long::compare).filter(least -> least >= 0)
                .map(LongestBreak::new);
    }

    String text() {
        Duration time = Duration.ofSeconds(seconds);
        String length = time.toHours() > 1 ? time.toHours() + " hours"
                : time.toMinutes() > 1 ? time.toMinutes() + " minutes" : Table.counted(seconds, "second", "seconds");
        return "A network outage may last " + length
                + " without a new copy, at the recent rate of writes (repl-backlog-size of the active site)";
    }
}
