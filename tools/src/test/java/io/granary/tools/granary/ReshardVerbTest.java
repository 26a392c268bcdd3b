package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code reshard} where an earlier run has left two slots open: one on its way from the first primary to the second. */
class ReshardVerbTest extends EmbeddedStories {

    private static final int HALF_MOVED = 10;
    private static final int OPEN = 11;

    private String any;

    @BeforeEach
    void start() throws IOException {
        cluster = EmbeddedCluster.start(3);
        any = cluster.node(2).address();
        tell(1, "CLUSTER", "SETSLOT", HALF_MOVED, "IMPORTING", id(0));
        tell(0, "CLUSTER", "SETSLOT", HALF_MOVED, "MIGRATING", id(1));
        tell(0, "CLUSTER", "SETSLOT", OPEN, "MIGRATING", id(1));
    }

    private void assertStillOpen() throws IOException {
        assertThat(tell(0, "CLUSTER", "NODES")).contains("[" + HALF_MOVED + "->-").contains("[" + OPEN + "->-");
        assertThat(tell(1, "CLUSTER", "NODES")).contains("[" + HALF_MOVED + "-<-");
    }

    @Test
    void nothingIsTouchedForWordsThatMakeNoSense() throws IOException {
        assertThat(Run.expecting(1, "reshard", any, "--to", "nobody", "--ranges", "5", "--yes").err())
                .contains("no node nobody in this cluster");
        Run.expecting(2, "reshard", any, "--to", id(0), "--from", id(0), "--slots", "5", "--yes");
        Run.expecting(1, "rebalance", any, "--weight", "nobody=1");
        assertStillOpen();
    }

    @Test
    @Tag("system")
    void whatIsLeftOpenIsPartOfThePlanThatIsAskedAbout(@TempDir Path folder) throws IOException, InterruptedException {
        Path log = folder.resolve("granary.log");
        Process reshard = CliProcess.start(log, "reshard", any, "--to", id(2), "--ranges", "5");
        reshard.getOutputStream().close();

        assertThat(reshard.waitFor()).isEqualTo(ExitCode.FAILED);
        assertThat(Files.readString(log)).contains("First close 1 slot (11) at " + cluster.node(0).address())
                .contains("First finish the interrupted move of 1 slot (10) from " + cluster.node(0).address())
                .contains("nothing was changed; --yes accepts without asking");
        assertStillOpen();
    }

    @Test
    @Tag("system")
    void thePlanIsForTheClusterInWhichItIsSettled() throws IOException {
        JsonNode done = Run.expecting(0, "reshard", any, "--to", id(2), "--ranges", "9-11", "--yes", "--json").json();

        assertThat(done.get("first")).hasSize(2);
        assertThat(Run.texts(done.get("moves"), "source")).containsExactlyInAnyOrder(id(0), id(1));
        assertThat(tell(2, "CLUSTER", "NODES")).contains(" 9-11 10922-16383");
        Run.expecting(0, "check", any);
    }

    @Test
    void whereNothingIsToMoveWhatWasLeftOpenIsStillSettled() {
        Run done = Run.expecting(0, "reshard", any, "--to", id(0), "--ranges", "5", "--yes");

        assertThat(done.out()).contains("Nothing to move").doesNotContain("ranges");
        Run.expecting(0, "check", any);
    }

    /** As where the replica of a target has taken over from it, and the source has not heard of that. */
    @Test
    void aMoveIsFinishedWithWhoHasTheKeysAndNotWithWhoIsNamed() throws IOException {
        String key = "{06S}";   // slot 0
        tell(0, "SET", key, "value");
        tell(2, "CLUSTER", "SETSLOT", 0, "IMPORTING", id(0));
        tell(0, "CLUSTER", "SETSLOT", 0, "MIGRATING", id(2));
        tell(0, "MIGRATE", "127.0.0.1", cluster.node(2).port(), key, 0, 5000);
        tell(2, "CLUSTER", "SETSLOT", 0, "STABLE");
        tell(0, "CLUSTER", "SETSLOT", 0, "STABLE");
        tell(0, "CLUSTER", "SETSLOT", 0, "MIGRATING", id(1));

        Run.expecting(0, "reshard", any, "--to", id(0), "--ranges", "5", "--yes");

        assertThat(tell(2, "GET", key)).isEqualTo("value");
        Run.expecting(0, "check", any);
    }
}
