package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the runner reads from CLUSTER NODES of a source. */
class UpstreamTopologyTest {

    private static final Server ASKED = new Server("10.0.0.1", 7001);

    private static List<UpstreamShard> shards(String nodes) throws IOException {
        return UpstreamTopology.Members.of(nodes, ASKED).shards();
    }

    @Test
    void eachPrimaryWithSlotsIsAShardWithItsReplicas() throws IOException {
        String nodes = """
                aaa 10.0.0.2:7002@17002,host2 master - 0 0 2 connected 5461-10922 [5461-<-bbb]
                ccc 10.0.0.3:7003@17003 slave bbb 0 0 1 connected
                bbb :7001@17001 myself,master - 0 0 1 connected 0-5460 [5460->-aaa] 10923
                ddd 10.0.0.4:7004@17004 master - 0 0 4 connected
                eee 10.0.0.5:7005@17005 slave,fail aaa 0 0 2 disconnected
                """;
        assertThat(shards(nodes)).containsExactlyInAnyOrder(
                new UpstreamShard("bbb", SlotSet.range(0, 5460).plus(SlotSet.of(10923)), List.of(ASKED, new Server("10.0.0.3", 7003))),
                new UpstreamShard("aaa", SlotSet.range(5461, 10922), List.of(new Server("10.0.0.2", 7002))));
    }

    @Test
    void aPrimaryThatMayHaveFailedStillOwnsItsSlots() throws IOException {
        assertThat(shards("aaa 10.0.0.2:7002@17002 master,fail? - 0 0 2 connected 0-16383\n")).hasSize(1);
        assertThat(shards("aaa 10.0.0.2:7002@17002 master,fail - 0 0 2 connected 0-16383\n")).hasSize(1);
    }

    @Test
    void aRangeThatEndsBeforeItBeginsIsRefused() {
        assertThatThrownBy(() -> shards("aaa 10.0.0.2:7002@17002 master - 0 0 2 connected 9-3\n"))
                .isInstanceOf(IOException.class).hasMessageContaining("9-3");
    }

    @Test
    void aNodeWithoutAnAddressIsLeftOut() throws IOException {
        assertThat(shards("aaa @ master - 0 0 2 connected 0-9\n")).isEmpty();
    }

    @Test
    void anotherAnswerIsRefused() {
        assertThatThrownBy(() -> shards("hello\n")).isInstanceOf(IOException.class);
        assertThatThrownBy(() -> shards("aaa 10.0.0.2:7002@17002 master - 0 0 2 connected 0-99999\n"))
                .isInstanceOf(IOException.class);
    }
}
