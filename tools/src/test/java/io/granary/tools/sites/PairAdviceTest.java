package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.shared.SharedUsers;
import io.granary.node.simulation.Simulated;
import io.granary.tools.granary.Run;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** The commands for a pair tell its present state, and name a harm before they do it. */
@Tag("system")
class PairAdviceTest extends TwoSites {

    private void pair() {
        start(new Shape(1, 0), new Shape(1, 0), "--save", "", "--undo-flush-seconds", "600");
        eu.ask("SET", "order", "paid");
        granary("follow", eu.address(), us.address(), "--standby");
    }

    @Simulated
    void bothSitesSayHowToKeepAHeldCopy() {
        pair();
        eu.runner().kill(false);
        eu.start();
        soon(() -> assertThat(eu.ask("PROBLEMS")).contains("standby-held"));

        for (Site site : List.of(eu, us)) {
            for (String verb : List.of("following", "check")) {
                Run run = site.granary(verb, site.address());
                assertThat(run.code()).isNotZero();
                assertThat(run.out() + run.err()).contains("take-over " + us.address() + " --lost").doesNotContain("--stop", "by itself");
            }
        }
        assertThat(us.granary("take-over", us.address(), "--yes").err()).contains("--lost").doesNotContain("--stop");
    }

    @Simulated
    void aSwitchWaitsUntilAFlushIsUndoneOrAccepted() {
        pair();
        eu.ask("FLUSHALL");
        assertThat(us.granary("take-over", us.address(), "--yes").err()).contains("Nothing has changed", "granary undo " + eu.address());
        granary("undo", eu.address());
        granary("take-over", us.address(), "--yes");
        assertThat(us.ask("GET", "order")).isEqualTo("paid");

        us.askStandalone(us.runner(), "SET", "job", "1");
        us.askStandalone(us.runner(), "FLUSHDB");
        assertThat(eu.granary("take-over", eu.address(), "--yes").err()).contains("granary call " + us.address() + " MEMORY PURGE");
        granary("call", us.address(), "MEMORY", "PURGE");
        granary("take-over", eu.address(), "--yes");
    }

    @Simulated
    void followDoesNotBeginIfTheStandbyWouldLoseTheLoginOfTheOperator() {
        start(new Shape(1, 0), new Shape(1, 0));
        us.ask("ACL", "SETUSER", "ann", "on", ">two", "~*", "&*", "+@all");
        String[] follow = {"follow", eu.address(), us.address(), "--standby", "--user", "ann", "--pass", "two",
            "--from-user", "default", "--from-pass", "any"};

        assertThat(us.granary(follow).err()).contains("delete the user ann");
        eu.ask("ACL", "SETUSER", "ann", "on", ">one", "~*", "&*", "+@all");
        assertThat(us.granary(follow).err()).contains("replace the user ann");
        eu.ask("ACL", "SETUSER", "ann", ">two", "-@admin");
        assertThat(us.granary(follow).err()).contains("replace the user ann");
        assertThat(us.ask("ACL", "USERS") + eu.ask("ACL", "USERS")).doesNotContain(SharedUsers.PAIR);
        eu.ask("ACL", "SETUSER", "ann", "+@all");
        granary(follow);
    }

    @Simulated
    void theFirstAnswerEndsTheSilence() {
        pair();
        eu.ask("ACL", "SETUSER", SharedUsers.PAIR, "-cluster|follow");
        soon(() -> assertThat(us.ask("PROBLEMS")).contains("other-site-silent"));
        eu.ask("CONFIG", "RESETSTAT");
        eu.ask("ACL", "SETUSER", SharedUsers.PAIR, "+cluster|follow");

        await().pollInterval(Duration.ofMillis(10)).until(() -> us.ask("INFO", "following").contains("site_other_state:active"));
        assertThat(eu.ask("INFO", "commandstats")).contains("cmdstat_cluster|follow:calls=1,");
        assertThat(us.ask("PROBLEMS")).doesNotContain("other-site-silent");
    }

    @Simulated
    void aSwitchIsRefusedDuringACutAndWorksAtOnceAfterIt() {
        pair();
        line.cut();
        soon(() -> assertThat(us.ask("PROBLEMS")).contains("other-site-silent"));
        assertThat(us.granary("take-over", us.address(), "--yes").err()).contains("needs both sites", "--lost");
        line.heal();
        granary("take-over", us.address(), "--yes");
    }

    @Simulated
    void aSiteIsNotInOrderBetweenTwoProblems() {
        pair();
        line.cut();
        granary("take-over", us.address(), "--lost", "--yes");
        line.heal();
        us.ask("ACL", "SETUSER", SharedUsers.PAIR, "-psync");
        soon(() -> assertThat(eu.ask("PROBLEMS")).contains("site-closed").doesNotContain("other-site-silent"));

        assertThat(eu.ask("CLUSTER", "FOLLOW", "REJOIN", 1)).isEqualTo("OK");
        assertThat(eu.ask("PROBLEMS")).contains("standby-");
    }
}
