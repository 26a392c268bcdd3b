package io.granary.node.problem;

import static io.granary.node.problem.Effect.AT_RISK;
import static io.granary.node.problem.Effect.NONE;
import static io.granary.node.problem.Effect.NO_SERVICE;
import static io.granary.node.problem.Effect.NO_WRITES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** PROBLEMS of a single node. It answers in states in which other commands wait or are refused. */
class ProblemsTest {

    private final TestNode node = TestNode.start("--busy-reply-threshold", "10");
    private final Connection operator = Connection.raw(node);
    private final Connection client = Connection.raw(node);

    @AfterEach
    void stop() {
        client.close();
        operator.close();
        node.close();
    }

    @Test
    void aPauseOfAllClientsDoesNotDelayTheList() {
        assertThat(Reported.by(operator)).isEmpty();
        assertThat(client.cli("CLIENT", "PAUSE", "600000", "WRITE")).isEqualTo("OK");
        assertThat(awaitProblem(ProblemCode.PAUSED, NO_WRITES).slots()).isEqualTo("0-16383");
        assertThat(client.cli("CLIENT", "PAUSE", "600000", "ALL")).isEqualTo("OK");
        awaitProblem(ProblemCode.PAUSED, NO_SERVICE);
    }

    @Test
    void aPauseOfAllClientsDoesNotDelayTheLoginForTheList() {
        configure("requirepass", "secret");
        assertThat(operator.cli("CLIENT", "PAUSE", "600000", "ALL")).isEqualTo("OK");
        try (Connection late = Connection.raw(node)) {
            assertThat(late.cli("AUTH", "secret")).isEqualTo("OK");
            Reported.await(() -> Reported.by(late), ProblemCode.PAUSED, NO_SERVICE);
        }
    }

    @Test
    void aBusyScriptDoesNotDelayTheList() {
        client.request("EVAL", "while true do end", "0");
        awaitProblem(ProblemCode.SCRIPT_BUSY, NO_SERVICE);
        assertThat(operator.cli("GET", "key")).startsWith("(error) BUSY");
        assertThat(operator.cli("SCRIPT", "KILL")).isEqualTo("OK");
        awaitNoProblem();
    }

    @Test
    void aFullMemoryIsAProblemOnlyIfNoKeyCanBeEvicted() {
        assertThat(client.cli("SETRANGE", "large", "3000000", "x")).isEqualTo("(integer) 3000001");
        configure("maxmemory", "2mb");
        assertThat(awaitProblem(ProblemCode.MEMORY_FULL, NO_WRITES).cause())
                .isEqualTo("refuses writes, because its memory is full (2.00M)");
        assertThat(client.cli("SET", "key", "1")).startsWith("(error) OOM");

        configure("maxmemory-policy", "volatile-lru");
        awaitProblem(ProblemCode.MEMORY_FULL, NO_WRITES);
        configure("maxmemory-policy", "allkeys-lru");
        awaitNoProblem();
        assertThat(client.cli("SET", "key", "1")).isEqualTo("OK");
    }

    @Test
    void aLimitBeyondTheAddressSpaceIsNamed() {
        configure("maxmemory", "2000gb");
        assertThat(awaitProblem(ProblemCode.MAXMEMORY_UNREACHABLE, NONE).cause()).startsWith("has address space for only");
        configure("maxmemory", "10mb");
        awaitNoProblem();
    }

    @Test
    void aMaxmemoryThatDoesNotFitTheLimitIsNamed() {
        configure("memory-limit", "1gb");
        configure("maxmemory", "900mb");
        assertThat(awaitProblem(ProblemCode.MEMORY_SCARCE, NONE).cause()).contains("because its maxmemory needs");
        configure("maxmemory", "auto");
        awaitNoProblem();
    }

    @Test
    void aFullMemoryGroupIsNamed() {
        configure("memory-group", "sessions pattern session:* limit 1mb policy noeviction");
        assertThat(client.cli("SETRANGE", "session:1", "2000000", "x")).isEqualTo("(integer) 2000001");
        assertThat(client.cli("SET", "session:2", "1")).startsWith("(error) OOM");
        assertThat(awaitProblem(ProblemCode.GROUP_FULL, AT_RISK).cause()).contains("sessions");
        assertThat(client.cli("DEL", "session:1")).isEqualTo("(integer) 1");
        awaitNoProblem();
    }

    @Test
    void missingReplicasRefuseWrites() {
        configure("min-replicas-to-write", "1");
        awaitProblem(ProblemCode.TOO_FEW_REPLICAS, NO_WRITES);
        assertThat(client.cli("SET", "key", "1")).startsWith("(error) NOREPLICAS");
        configure("min-replicas-to-write", "0");
        awaitNoProblem();
    }

    @Test
    void aRefusedClientIsAProblem() {
        assertThat(client.cli("PING")).isEqualTo("PONG");
        configure("maxclients", "2");
        try (Connection third = Connection.raw(node)) {
            assertThat(third.reply()).contains("max number of clients");
        }
        awaitProblem(ProblemCode.CLIENTS_FULL, AT_RISK);
    }

    @Test
    void flushedKeysAreNamedUntilTheyAreBack() {
        assertThat(client.cli("MSET", "a", "1", "b", "2")).isEqualTo("OK");
        assertThat(client.cli("FLUSHALL")).isEqualTo("OK");
        assertThat(awaitProblem(ProblemCode.KEYS_FLUSHED, NONE).cause()).isEqualTo("has just deleted 2 keys with FLUSHALL or FLUSHDB");
        assertThat(client.cli("UNDO", "FLUSHALL")).isEqualTo("OK");
        awaitNoProblem();
    }

    @Test
    void theListNeedsALogin() {
        configure("requirepass", "secret");
        try (Connection stranger = Connection.raw(node)) {
            assertThat(stranger.cli("PROBLEMS")).startsWith("(error) NOAUTH");
        }
    }

    private void configure(String directive, String value) {
        assertThat(operator.cli("CONFIG", "SET", directive, value)).isEqualTo("OK");
    }

    private Reported awaitProblem(ProblemCode code, Effect effect) {
        return Reported.await(() -> Reported.by(operator), code, effect);
    }

    private void awaitNoProblem() {
        await().untilAsserted(() -> assertThat(Reported.by(operator)).isEmpty());
    }
}
