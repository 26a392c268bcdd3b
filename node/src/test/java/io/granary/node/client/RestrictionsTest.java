package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.ClusterView;
import io.granary.node.changes.UnreadLog;
import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.condition.ClientDelays.PausePurpose;
import io.granary.node.condition.Restriction;
import io.granary.node.condition.Restrictions;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What a client sees of the rows of the {@link Restriction} table. */
class RestrictionsTest {

    private static final String NIL = "$-1\r\n";

    private final ClusterView view = LoopFixture.ownerOfAll();
    @AutoClose
    private final LoopFixture loop = new LoopFixture(List.of(), () -> view, _ -> new UnreadLog(), new Keyspace(
            NativeMemory.reserve(1 << 28, MemoryOptions.TEST), new KeyHash(1, 2), StandaloneDatabases.firstOfServer(1), true, 16));
    private final Restrictions restrictions = loop.condition.restrictions();
    private final Peer client = loop.connect();

    @ParameterizedTest
    @CsvSource({
        "NO_QUORUM, -NOREPLICAS, $-1", "SAVE_FAILED, -MISCONF, $-1", "FEW_REPLICAS, -NOREPLICAS, $-1", "READ_ONLY, -READONLY, $-1",
        "STALE, -MASTERDOWN, -MASTERDOWN", "EMPTIED, -MASTERDOWN, -MASTERDOWN", "LOADING, -LOADING, -LOADING",
        "ABSENT_REPLICAS, -NOREPLICAS, $-1", "ASYNC_LOADING, +OK, $-1", "UNSYNCED, -MASTERDOWN, -MASTERDOWN",
        "JOINING, -LOADING, -LOADING"})
    void aStateRefusesItsRequestsUntilItEnds(Restriction state, String toWrite, String toRead) {
        restrictions.set(state, true);
        assertThat(client.send("SET a 1\r\n")).startsWith(toWrite);
        assertThat(client.send("GET b\r\n")).startsWith(toRead);

        restrictions.set(state, false);
        assertThat(restrictions.state().allowsFastPath()).isTrue();
        assertThat(client.send("SET a 1\r\nGET b\r\n")).isEqualTo("+OK\r\n" + NIL);
    }

    @ParameterizedTest
    @CsvSource({
        "SAVE_FAILED, NO_QUORUM, -MISCONF", "NO_QUORUM, READ_ONLY, -NOREPLICAS", "READ_ONLY, LOADING, -READONLY",
        "STALE, LOADING, -MASTERDOWN", "LOADING, EMPTIED, -LOADING", "LOADING, FULL_PAUSE, -LOADING"})
    void errorsHaveThePrecedenceOfRedis(Restriction stronger, Restriction weaker, String error) {
        restrictions.set(Map.of(stronger, true, weaker, true));
        assertThat(client.send("SET a 1\r\n")).startsWith(error);
    }

    @ParameterizedTest
    @EnumSource(names = {"FULL_PAUSE", "WRITE_PAUSE", "REPLICAS_EXPECTED", "THROTTLE"})
    void theEndOfAStateWakesItsClients(Restriction state) {
        restrictions.set(state, true);
        assertThat(client.send("SET a 1\r\nGET b\r\n")).isEmpty();
        assertThat(restrictions.blockedClients()).isOne();

        restrictions.set(state, false);
        assertThat(client.received()).isEqualTo("+OK\r\n" + NIL);
        assertThat(restrictions.blockedClients()).isZero();
    }

    @Test
    void aWokenWriteMeetsTheNextState() {
        restrictions.set(Restriction.REPLICAS_EXPECTED, true);
        assertThat(client.send("SET a 1\r\n")).isEmpty();
        restrictions.set(Map.of(Restriction.REPLICAS_EXPECTED, false, Restriction.FEW_REPLICAS, true));
        assertThat(client.received()).startsWith("-NOREPLICAS");
    }

    @Test
    void aReadResumesWhenOnlyAPauseOfWritesIsLeft() {
        loop.condition.delays().pause(PausePurpose.OPERATOR, true, Long.MAX_VALUE);
        loop.condition.delays().pause(PausePurpose.FAILOVER, false, Long.MAX_VALUE);
        assertThat(client.send("GET b\r\nSET a 1\r\n")).isEmpty();
        loop.condition.delays().resume(PausePurpose.OPERATOR);
        assertThat(client.received()).isEqualTo(NIL);
        loop.condition.delays().resume(PausePurpose.FAILOVER);
        assertThat(client.received()).isEqualTo("+OK\r\n");
    }

    @ParameterizedTest
    @CsvSource({"SET a 1, +OK", "EVAL return(7) 0, :7"})
    void aWriteAtTheStandalonePortWaitsForTheQuorumWithoutATimer(String request, String reply) {
        client.session().useStandaloneServer(0);
        restrictions.set(Restriction.NO_QUORUM, true);
        assertThat(client.send("GET b\r\n" + request + "\r\n")).isEqualTo(NIL);
        assertThat(client.channel().runScheduledPendingTasks()).isNegative();

        restrictions.set(Restriction.NO_QUORUM, false);
        assertThat(client.received()).isEqualTo(reply + "\r\n");
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = {"HALTED", "FULL_PAUSE"})
    void admissionHandlesEachRow(Restriction row) {
        restrictions.set(row, true);
        // no request takes the fast path then
        restrictions.set(Restriction.TEST_RULES, true);
        assertThat(client.send("GET b\r\n")).matches("(\\$-1|-LOADING .*|-MASTERDOWN .*)\r\n");
    }

    @Test
    void theArchitecturePageShowsTheTable() throws IOException {
        String page = Files.readString(Path.of("../ARCHITECTURE.md"));
        assertThat(Pattern.compile("^\\| `([A-Z_]{4,})` \\|", Pattern.MULTILINE).matcher(page.substring(
                page.indexOf("## Reasons to wait or refuse"), page.indexOf("## Threads and locks"))).results()
                .map(row -> Restriction.valueOf(row.group(1)))).containsExactlyElementsOf(Restriction.TABLE);
    }
}
