package io.granary.node.tracking;

import static io.granary.slots.kit.Timeouts.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.modules.DataCommands;
import io.granary.node.acl.AclLog;
import io.granary.node.acl.Users;
import io.granary.node.client.ClientLimits;
import io.granary.node.client.ClientRegistry;
import io.granary.node.config.Configuration;
import io.granary.node.fault.Faults;
import io.granary.node.log.NodeLog;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.Shutdown;
import io.granary.node.system.Clock;
import io.granary.slots.command.CommandTable;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The order in which client tracking takes its locks. */
class TrackingLocksTest {

    private static ClientRegistry registry(Configuration configuration, Keyspace keyspace) {
        Users users = new Users(() -> new CommandTable<>(DataCommands.FAMILIES), () -> false, new AclLog(() -> 128));
        Faults faults = new Faults(NodeLog.silent(), Clock.SYSTEM, new Shutdown(), () -> { });
        return new ClientRegistry(
                new ClientLimits(configuration, MemoryBudget.unlimited()), users, keyspace, Clock.SYSTEM, faults, NodeLog.silent());
    }

    /** A flush holds a lock while it asks how many clients there are. */
    @Test
    void theTableIsClearedWithoutHoldingUpAThreadThatHoldsALock() throws InterruptedException {
        try (Keyspace keyspace = new Keyspace(NativeMemory.reserve(1 << 28, MemoryOptions.TEST), new KeyHash(1, 2), 1, true, 16)) {
            Configuration configuration = Configuration.of();
            Tracking tracking = new Tracking(
                    keyspace, registry(configuration, keyspace), configuration.number("tracking-table-max-keys"), MemoryBudget.unlimited());
            StripeLock lock = keyspace.stripe(3);
            lock.lock();
            Thread clearing = Thread.ofPlatform().start(tracking::clearUnused);
            try {
                await().until(() -> clearing.getState() == Thread.State.WAITING || clearing.getState() == Thread.State.TIMED_WAITING);
                assertThat(CompletableFuture.supplyAsync(tracking::clients)).succeedsWithin(TIMEOUT).isEqualTo(0);
            } finally {
                lock.unlock();
            }
            assertThat(clearing.join(TIMEOUT)).isTrue();
        }
    }
}
