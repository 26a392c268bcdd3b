package io.granary.node.scripting;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.conformance.LiveServer;
import io.granary.node.conformance.Wire;
import org.junit.jupiter.api.Test;

/** A script that has begun to write runs to its end, although its cluster goes down meanwhile. */
class ScriptInFailingClusterTest {

    /** A slot without an owner takes the cluster down. The keys are in another slot. */
    private static final String TRANSFER = """
            redis.call('INCRBY', KEYS[1], 5)
            redis.call('CLUSTER', 'DELSLOTS', 0)
            local deadline = redis.call('TIME')[1] + 10
            while redis.call('CLUSTER', 'INFO'):find('cluster_state:ok') do
                assert(tonumber(redis.call('TIME')[1]) < deadline, 'the cluster stays up')
            end
            return redis.call('DECRBY', KEYS[2], 5)
            """;

    @Test
    void bothHalvesOfATransferAreDone() {
        try (LiveServer node = LiveServer.Kind.GRANARY.startOwningAllSlots(); Wire client = Wire.to(node)) {
            assertThat(client.ask("EVAL", TRANSFER, "2", "{a}to", "{a}from")).isEqualTo("(integer) -5");
            assertThat(client.ask("EVAL", "return redis.call('GET', '{a}to')", "0")).contains("while the cluster is down");
        }
    }
}
