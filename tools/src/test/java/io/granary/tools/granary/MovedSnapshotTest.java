package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;

/** Source and target of a move fail before either has saved. The old snapshot of the source then has the only copy of the moved keys. */
@Tag("system")
class MovedSnapshotTest extends EmbeddedStories {

    private static final Pattern ADVICE = Pattern.compile("run: granary (restore HOST:PORT .*)");

    @Simulated
    void theCommandInTheLogOfTheSourceRestoresTheKeys() throws IOException {
        cluster = EmbeddedCluster.start(2, "--logfile", "log");
        EmbeddedNode source = cluster.node(0);
        Keys keys = Keys.write(Address.parse(source.address()), 500);
        tell(0, "SAVE");
        tell(1, "SAVE");
        Run.expecting(0, "reshard", source.address(), "--to", id(1), "--ranges", "0-2000,3000-4000", "--yes");
        String left = Long.toString(500 - Long.parseLong(tell(1, "DBSIZE")));
        cluster.nodes().forEach(EmbeddedNode::stop);
        cluster.nodes().forEach(EmbeddedNode::start);
        await().until(() -> cluster.nodes().stream().allMatch(node -> node.view().ok()));
        assertThat(tell(1, "CLUSTER", "COUNTKEYSINSLOT", tell(1, "CLUSTER", "KEYSLOT", "key:11"))).isEqualTo("0");
        // the source deletes the moved keys that it has loaded a moment after the cluster is ok
        await().until(() -> tell(0, "DBSIZE").equals(left));

        Matcher advice = ADVICE.matcher(Files.readString(cluster.directory().resolve(source.port() + "/log")));
        assertThat(advice.find()).isTrue();
        Run.expecting(0, advice.group(1).replace("HOST:PORT", source.address()).split(" "));

        keys.assertIntact();
    }
}
