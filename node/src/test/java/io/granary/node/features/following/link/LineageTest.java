package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.features.following.link.UpstreamServers.Primary;
import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.system.Signal;
import io.granary.persistence.disk.FileDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LineageTest {

    private final Lineage lineage = new Lineage(false);

    /** A primary that has continued another history after an offset. */
    private static Primary primary(String id, String formerId, long offset) {
        return new Primary(new Server("127.0.0.1", 1), Map.of("master_replid", id, "master_repl_offset", "999999",
                "master_replid2", formerId, "second_repl_offset", Long.toString(offset + 1)));
    }

    @Test
    void aPrimaryMayLackTheLastMinuteOfChangesHoweverLongAgoThatWas(@TempDir Path directory) throws IOException {
        try (Copy copy = Copy.begin(1, "first", 1000, new Directory(new FileDisk(), directory), "runner", new Signal())) {
            lineage.adopt(copy);
            for (int second = 1; second <= 600; second++) {
                copy.log().append(ByteBuffer.allocate(second <= 100 ? 1 : 0));
                lineage.sample(TimeUnit.SECONDS.toNanos(second));
            }
        }
        Lineage ofNextRunner = new Lineage(false);
        ofNextRunner.inherit(new LinkState(1, "first", 1100, 0, List.of(), "", "", lineage.text()));
        for (Lineage each : List.of(lineage, ofNextRunner)) {
            assertThat(each.accepts(primary("second", "first", 1040))).isTrue();
            assertThat(each.accepts(primary("second", "first", 1030))).isFalse();
            assertThat(each.accepts(primary("second", "other", 1100))).isFalse();
        }
    }

    @Test
    void theOperatorAllowsOnlyTheRunOfTheServerThatWasRefused() throws IOException {
        lineage.inherit(new LinkState(1, "first", 100, 0, List.of(), "", "", ""));
        Primary restarted = primary("second", "", 0);
        assertThatThrownBy(() -> lineage.require(restarted)).hasMessageContaining("may have lost its data");

        assertThat(lineage.release()).isTrue();

        lineage.require(restarted);
        assertThat(lineage.accepts(primary("third", "", 0))).isFalse();
    }

    @Test
    void aRestartBetweenInfoAndPsyncBeginsNoCopy() {
        lineage.inherit(new LinkState(1, "first", 100, 0, List.of(), "", "", ""));
        assertThatThrownBy(() -> lineage.admit(primary("first", "", 0), "second")).hasMessageContaining("has just changed");
    }
}
