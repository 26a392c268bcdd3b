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
    void aFullNodeTakesSlotsOnlyIfItMayEvict() {
        assertThat(lackOfFullNode("allkeys-lru")).isEmpty();
        assertThat(lackOfFullNode("noeviction")).get().asString().contains("its maxmemory is 100");
    }

    private static Optional<String> lackOfFullNode(String policy) {
        NodeReport source = fullNode(7001, policy);
        NodeReport target = fullNode(7002, policy);
        ShardGrowth growth = new ShardGrowth(target, Map.of(source, SlotSet.of(List.of(new SlotRange(0, 9)))), _ -> LIMIT_BYTES / 100);
        return growth.lack(target, target, new Survey(List.of(source, target)));
    }

    private static NodeReport fullNode(int port, String policy) {
        InfoText info = new InfoText(Map.of("maxmemory_policy", policy,
                "maxmemory", Long.toString(LIMIT_BYTES), "used_memory", Long.toString(LIMIT_BYTES)));
        return new NodeReport(Address.parse("127.0.0.1:" + port), new Contact.Answered(), null, List.of(), info, info, 1, List.of());
    }
}
