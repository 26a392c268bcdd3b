package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.changes.Propagation;
import io.granary.node.changes.UnreadLog;
import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.pubsub.PubSub;
import io.granary.node.pubsub.PubSubCommands;
import io.granary.node.pubsub.ServedChannels;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.roster.TableMemory;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DisconnectInStepsTest {

    @ParameterizedTest
    @ValueSource(strings = {"SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "WATCH"})
    void theEndOfASessionLeavesMostOfItsNamesToLaterTasks(String command) {
        Keyspace keyspace = new Keyspace(NativeMemory.reserve(0, MemoryOptions.TEST), new KeyHash(1, 2), 1, false, 1);
        TableMemory tables = keyspace.clientTables();
        PubSubCommands commands = new PubSubCommands(
                new ServedChannels(new PubSub(tables), List.of()), new Propagation(new UnreadLog()), () -> false);
        try (LoopFixture loop = new LoopFixture(commands.table(), () -> null, _ -> new UnreadLog(), keyspace)) {
            Peer gateway = loop.connect();
            StringBuilder request = new StringBuilder(command);
            for (int i = 0; i < 3_000; i++) {
                request.append(" user:").append(i);
            }
            gateway.send(request + "\r\n");
            long bytes = tables.usedBytes();
            gateway.session().detach();
            assertThat(tables.usedBytes()).isStrictlyBetween(bytes / 2, bytes);
            await().pollInSameThread().until(() -> {
                loop.run();
                return tables.usedBytes() == 0;
            });
        }
    }
}
