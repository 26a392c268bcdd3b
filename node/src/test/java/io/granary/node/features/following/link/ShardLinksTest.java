package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.features.following.link.UpstreamServers.Server;
import io.granary.slots.SlotSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ShardLinksTest {

    private static final Server A = new Server("a", 1);
    private static final Server A_REPLICA = new Server("a", 2);
    private static final Server B = new Server("b", 1);
    private static final Server B_REPLICA = new Server("b", 2);

    private final ShardLinks links = new ShardLinks(Map.of());

    private static UpstreamShard shard(String id, int slots, Server... servers) {
        return new UpstreamShard(id, SlotSet.range(0, slots), List.of(servers));
    }

    @Test
    void aLinkStaysWithItsShardWhenSlotsMove() {
        assertThat(links.assign(List.of(shard("aaaaaaaaaa", 5, A), shard("bb", 9, B)))).containsOnlyKeys("shard-aaaaaaaa", "shard-bb");
        UpstreamShard smaller = shard("aaaaaaaaaa", 4, A);
        assertThat(links.assign(List.of(shard("bb", 9, B), smaller))).containsEntry("shard-aaaaaaaa", smaller).hasSize(2);
    }

    @Test
    void aLinkStaysWithItsShardWhenAReplicaTakesOver() {
        links.assign(List.of(shard("aa", 5, A, A_REPLICA), shard("bb", 9, B, B_REPLICA)));
        UpstreamShard after = shard("a2", 5, A_REPLICA);
        assertThat(links.assign(List.of(after, shard("bb", 9, B, B_REPLICA)))).containsEntry("shard-aa", after).hasSize(2);
        // the former primary comes back with slots of its own
        UpstreamShard other = shard("aa", 1, A);
        assertThat(links.assign(List.of(other, after, shard("bb", 9, B, B_REPLICA)))).containsEntry("shard-aa", after)
                .containsEntry("shard-aa-", other);
    }

    @Test
    void aShardThatComesBackBeginsAnew() {
        links.assign(List.of(shard("aa", 5, A), shard("bb", 9, B)));
        links.assign(List.of(shard("bb", 9, B)));
        assertThat(links.assign(List.of(shard("aa", 5, A), shard("bb", 9, B)))).containsOnlyKeys("shard-aa", "shard-bb");
        assertThat(links.isNew("shard-aa")).isTrue();
        assertThat(links.isNew("shard-bb")).isFalse();
    }

    @Test
    void theNextRunnerGoesOnWithTheLinksOfTheLastOne() {
        UpstreamShard after = shard("a2", 5, A_REPLICA);
        assertThat(new ShardLinks(Map.of("shard-aa", List.of(A, A_REPLICA), "shard-cc", List.of(B))).assign(List.of(after)))
                .containsExactly(Map.entry("shard-aa", after));
    }

    @Test
    void aServerWithoutClusterModeHasTheOnlyLink() {
        assertThat(links.assign(List.of(UpstreamShard.only(List.of(A))))).containsOnlyKeys("");
        assertThat(links.assign(List.of(UpstreamShard.only(List.of(A_REPLICA))))).containsOnlyKeys("");
    }

    @Test
    void theCopyNumbersOfSlotsAreReadAsTheyWereWritten() {
        long[] copyNumbers = SlotCopies.of(SlotSet.range(3, 9), 17);
        copyNumbers[5] = 4;
        copyNumbers[16_383] = 1;
        assertThat(SlotCopies.text(copyNumbers)).isEqualTo("3-4:17 5-5:4 6-9:17 16383-16383:1");
        assertThat(SlotCopies.parse(SlotCopies.text(copyNumbers))).isEqualTo(copyNumbers);
        assertThat(SlotCopies.parse("")).containsOnly(0);
    }
}
