package io.granary.node.scripting;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.LiveServer;
import io.granary.slots.Slot;
import io.granary.slots.kit.Connection;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** A script that has begun to write runs to its end, although its cluster goes down meanwhile. */
class ScriptInFailingClusterTest {

    private static final String ANY_SLOT = "#!lua flags=allow-cross-slot-keys\n";
    /** Takes two keys, and a slot that the node gives up between them. A slot without an owner takes the cluster down. */
    private static final String TRANSFER = """
            redis.call('INCRBY', ARGV[1], 5)
            redis.call('CLUSTER', 'DELSLOTS', ARGV[3])
            local deadline = os.clock() + 10
            while redis.call('CLUSTER', 'INFO'):find('cluster_state:ok') do
                assert(os.clock() < deadline, 'the cluster stays up')
            end
            return redis.call('DECRBY', ARGV[2], 5)
            """;

    @Test
    void bothHalvesOfATransferAreDone() {
        try (LiveServer node = LiveServer.Kind.GRANARY.startOwningAllSlots(); Connection client = Connection.raw(node)) {
            assertThat(client.cli("EVAL", TRANSFER, "1", "{a}", "{a}to", "{a}from", "0")).isEqualTo("(integer) -5");
            assertThat(client.cli("EVAL", "return redis.call('GET', '{a}to')", "0")).contains("while the cluster is down");
        }
    }

    @Test
    void theSecondHalfMayBeInAnotherSlot() {
        try (LiveServer node = LiveServer.Kind.GRANARY.startOwningAllSlots(); Connection client = Connection.raw(node)) {
            assertThat(client.cli("EVAL", ANY_SLOT + TRANSFER, "0", "{a}to", "{b}from", "0")).isEqualTo("(integer) -5");
        }
    }

    @Test
    void aSlotThatTheNodeHasLostMeanwhileIsNotWritten() {
        String lost = Integer.toString(Slot.of("b".getBytes(StandardCharsets.US_ASCII)));
        try (LiveServer node = LiveServer.Kind.GRANARY.startOwningAllSlots(); Connection client = Connection.raw(node)) {
            assertThat(client.cli("EVAL", ANY_SLOT + TRANSFER, "0", "{a}to", "{b}from", lost)).contains("non local key");
            assertThat(client.cli("CLUSTER", "COUNTKEYSINSLOT", lost)).isEqualTo("(integer) 0");
        }
    }
}
