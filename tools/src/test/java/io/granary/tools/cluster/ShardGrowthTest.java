package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Address;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class ShardGrowthTest {

    private static final long LIMIT_BYTES = 100 << 20;

    @Test
    void aFullCacheOfTheLastReleaseEvictsNothingForSlots() {
        assertThat(lackOfFullCache("0.7.0")).isEmpty();
        assertThat(lackOfFullCache("0.6.0")).get().asString().contains("its maxmemory is 100");
    }

    private static Optional<String> lackOfFullCache(String version) {
        NodeReport source = fullCache(7001, version);
        NodeReport target = fullCache(7002, version);
        ShardGrowth growth = new ShardGrowth(target, Map.of(source, SlotSet.of(List.of(new SlotRange(0, 9)))), _ -> LIMIT_BYTES / 100);
        return growth.lack(target, target, new Survey(List.of(source, target)));
    }

    private static NodeReport fullCache(int port, String version) {
        InfoText info = new InfoText(Map.of("granary_version", version, "maxmemory_policy", "allkeys-lru",
                "maxmemory", Long.toString(LIMIT_BYTES), "used_memory", Long.toString(LIMIT_BYTES)));
        return new NodeReport(Address.parse("127.0.0.1:" + port), new Contact.Answered(), null, List.of(), info, info, 1, List.of());
    }
}
