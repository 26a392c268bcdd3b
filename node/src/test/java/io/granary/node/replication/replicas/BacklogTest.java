package io.granary.node.replication.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.client.ReplyGate;
import io.granary.node.client.WriteLease;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.process.MemoryBudget;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A primary frees the history that no replica has needed for {@code repl-backlog-ttl}. */
class BacklogTest {

    private static final byte[] WRITE = TestReplica.request("INCR", "a").getBytes(StandardCharsets.US_ASCII);

    private final Keyspace keyspace =
            new Keyspace(NativeMemory.reserve(1 << 28, MemoryOptions.TEST), new KeyHash(1, 2), 4, false, 1);
    private final ReplicationLog history = new ReplicationLog(
            () -> UnpooledByteBufAllocator.DEFAULT, () -> 0, ReplicationIds.of("1".repeat(40)), false);
    private long seconds;
    private final Clock clock = new Clock() {
        @Override
        public long unixMs() {
            return seconds * 1000;
        }

        @Override
        public long nanos() {
            return seconds * 1_000_000_000;
        }
    };

    @AfterEach
    void close() {
        history.close();
        keyspace.close();
    }

    @Test
    void theClientsOfWritesThatJustRanStillGetTheirReplies() {
        WriteLease lease = new WriteLease(clock);
        ReplyGate gate = new ReplyGate(lease, () -> true);
        history.onDropped(gate::dataReplaced);
        Backlog backlog = backlog(new ReplicaSettings(Configuration.of("--repl-backlog-ttl", "1"), () -> 0));
        backlog.prepare();
        int term = lease.term();
        long offset = history.append(WRITE);
        seconds += 2;
        backlog.giveUpUnused();
        assertThat(history.hasHistory()).isFalse();
        assertThat(gate.verdict(term, offset)).isInstanceOf(ReplyGate.Verdict.Send.class);
    }

    @Test
    void theLogOfAnAwaitedReplicaIsKeptForAMinute() {
        ReplicaSettings settings = new ReplicaSettings(Configuration.of(), () -> 0);
        AwaitedReplica awaited = new AwaitedReplica(history, backlog(settings), settings, clock);
        long next = awaited.expect() + 1;
        seconds += 60;
        awaited.tick(MemoryBudget.unlimited());
        history.append(new byte[1 << 20]);
        assertThat(history.firstOffset()).isLessThanOrEqualTo(next);

        seconds++;
        awaited.tick(MemoryBudget.unlimited());
        history.append(new byte[1 << 20]);
        assertThat(history.firstOffset()).isGreaterThan(next);
    }

    private Backlog backlog(ReplicaSettings settings) {
        return new Backlog(
                history, new ReplicaLinks(clock), settings, keyspace, new NodeCondition(), () -> "2".repeat(40), clock, NodeLog.silent());
    }
}
