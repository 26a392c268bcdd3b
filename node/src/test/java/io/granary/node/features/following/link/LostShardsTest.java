package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.node.features.following.link.UpstreamTopology.Members;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The shard of the primary {@code b} and its replica {@code c} loses its slots in different ways. */
class LostShardsTest {

    private static final String A = "a 1 master - 0-99";
    private static final String A_WITH_ALL = "a 1 master - 0-16383";

    private LostShards shards;

    /** Each node has its ID, its port, its flags, its primary and its slots. */
    private static Members members(String... nodes) throws IOException {
        return Members.of(Stream.of(nodes).map(node -> node.replaceFirst("(\\w) (\\d) (\\S+) (\\S)", "$1 host:700$2 $3 $4 0 0 1 connected"))
                .collect(Collectors.joining("\n")), new Server("host", 7001));
    }

    private List<String> followed(String... nodes) throws IOException {
        return shards.next(members(nodes)).stream().map(UpstreamShard::id).sorted().toList();
    }

    @BeforeEach
    void continueAnEarlierRunner() throws IOException {
        shards = new LostShards(members(A, "b 2 master - 100-16383", "c 3 slave b").shards(), "");
    }

    @Test
    void theNextRunnerReadsTheStoredShards() throws IOException {
        List<UpstreamShard> stored = members("a 1 master - 0-99 101", "b 2 master - 100 102-16383", "c 3 slave b").shards();
        assertThat(UpstreamShard.parse(UpstreamShard.text(stored))).containsExactlyInAnyOrderElementsOf(stored);
        assertThat(UpstreamShard.parse("")).as("0.2.0 stores no shards").isEmpty();
    }

    @Test
    void aFailoverLosesNothing() throws IOException {
        assertThat(followed(A, "b 2 master,fail - 100-16383", "c 3 slave b")).containsExactly("a", "b");
        assertThat(followed(A, "b 2 master,fail -", "c 3 master - 100-16383")).containsExactly("a", "c");
    }

    @Test
    void aRunningPrimaryGivesItsKeysAway() throws IOException {
        assertThat(followed(A, "b 2 slave d", "d 4 master - 100-16383")).containsExactly("a", "d");
    }

    @Test
    void aPrimaryMayBeRemovedJustAfterItsLastMove() throws IOException {
        assertThat(followed(A_WITH_ALL)).containsExactly("a");
    }

    @Test
    void theSlotsOfAFailedPrimaryWaitAlsoAfterItWasForgotten() throws IOException {
        assertThat(followed(A_WITH_ALL, "b 2 master,fail -")).containsExactly("a", "b");
        assertThat(followed(A_WITH_ALL)).containsExactly("a", "b");
        assertThat(shards.release()).isOne();
        assertThat(followed(A_WITH_ALL)).containsExactly("a");
    }

    @Test
    void theLinkStaysWhileAnEmptyNodeTakesTheAddressOfItsPrimary() throws IOException {
        assertThat(followed(A, "b 0 master,noaddr - 100-16383", "d 2 master -")).containsExactly("a", "b");
        assertThat(followed(A, "d 2 master - 100-16383")).as("the lineage of this link decides").containsExactly("a", "d");
    }
}
