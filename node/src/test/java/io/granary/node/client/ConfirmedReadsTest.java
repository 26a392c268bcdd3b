package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.gossip.ClusterView;
import io.granary.node.client.LoopFixture.Peer;
import io.granary.node.condition.ClientDelays.PausePurpose;
import io.granary.node.condition.Restriction;
import io.granary.node.config.BadValueException;
import io.granary.node.process.MemoryPart;
import io.granary.node.replication.ReplicationIds;
import io.granary.node.replication.ReplicationLog;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replies that change nothing wait for the changes that they show. The test plays the replicas and the voters. */
class ConfirmedReadsTest {

    private static final String TRYAGAIN = "-" + Unconfirmed.READ + "\r\n";
    private static final String ONE = "$1\r\n1\r\n";

    private final ReplicationLog log = new ReplicationLog(
            () -> UnpooledByteBufAllocator.DEFAULT, () -> 1 << 20, ReplicationIds.of("a".repeat(40)), true);
    private final ClusterView view = LoopFixture.ownerOfAll();
    private Runnable whileRunning = () -> { };
    private final LoopFixture loop = new LoopFixture(List.of(), this::view, _ -> log);
    private final Peer client = loop.connect();

    /** A command asks for the view when it has the lock of its slot. */
    private ClusterView view() {
        whileRunning.run();
        return view;
    }

    @BeforeEach
    void lead() {
        log.confirmed(true);
        log.activate("b".repeat(40));
        loop.condition.linearizable(true);
        loop.lease.unlimited();
        loop.gate.atReplicas(0);
    }

    @AfterEach
    void end() {
        loop.close();
        log.close();
    }

    private void writeUnconfirmed(String requests) {
        assertThat(loop.connect().send(requests + "\r\n")).isEmpty();
    }

    private void replicate() {
        loop.gate.atReplicas(log.offset());
        loop.run();
    }

    private void write(String requests) {
        writeUnconfirmed(requests);
        replicate();
    }

    private void endLease() {
        loop.lease.until(loop.nanos() - 1);
    }

    private void assertWaitsForReplicas(String requests) {
        assertThat(client.send(requests.replace(";", "\r\n") + "\r\n")).isEmpty();
        replicate();
        assertThat(client.received()).isNotEmpty().doesNotContain("TRYAGAIN", "UNCONFIRMED");
    }

    private static SlotSet slotOf(String key) {
        return SlotSet.of(Slot.of(key.getBytes(StandardCharsets.US_ASCII)));
    }

    // ---- writes that change nothing ----

    @ParameterizedTest
    @ValueSource(strings = {
        "SADD {a}set x", "DEL {a}gone", "SET {a}text 2 NX", "SET {a}text 2 IFEQ 0", "LPOP {a}gone", "INCR {a}set",
        "EVAL \"return redis.call('get', '{a}text')\" 0", "MULTI;SADD {a}set x;EXEC"})
    void aWriteWithoutEffectWaitsForWhatItHasFound(String requests) {
        write("RPUSH {a}gone x");
        writeUnconfirmed("SADD {a}set x\r\nDEL {a}gone\r\nSET {a}text 1");

        assertWaitsForReplicas(requests);
    }

    @Test
    void aWriteWithoutEffectDoesNotWaitForOtherSlots() {
        writeUnconfirmed("SET a 1");
        assertThat(client.send("DEL b\r\n")).isEqualTo(":0\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "SET {a}1 x", "MSET {a}1 x {a}2 x", "DEL {a}1 {a}2", "LMOVE {a}list {a}2 LEFT LEFT", "SET {a}1 x;SET {a}2 x;INCR {a}3",
        "MULTI;SET {a}1 x;GET {a}other;SET {a}2 x;EXEC", "ZUNIONSTORE {a}1 1 {a}2"})
    void aReplyWaitsOnlyForTheWritesToItsOwnKeys(String writes) {
        write("MSET {a}1 0 {a}other 1\r\nRPUSH {a}list x");
        writeUnconfirmed(writes.replace(";", "\r\n"));

        assertThat(client.send("GET {a}other\r\nMGET {a}other {a}none\r\nDEL {a}none\r\n"))
                .isEqualTo(ONE + "*2\r\n" + ONE + "$-1\r\n:0\r\n");
        assertWaitsForReplicas("EXISTS {a}other {a}1 {a}2");
    }

    @ParameterizedTest
    @CsvSource({
        "RENAME {a}1 {a}2, GET {a}1",
        "RENAME {a}1 {a}2, GET {a}2",
        "SET {a}1 x;SET {a}2 x, GET {a}1",
        "MULTI;SET {a}1 x;SET {a}2 x;EXEC, GET {a}1",
        "SET {a}1 x, SORT_RO {a}list BY nosort GET {a}*",
        "SORT {a}list STORE {a}2, LLEN {a}2",
        "FLUSHDB, GET {a}1"})
    void aReadWaitsForEachWriteThatHasReachedItsKeys(String writes, String read) {
        write("SET {a}1 0\r\nRPUSH {a}list 1");
        writeUnconfirmed(writes.replace(";", "\r\n"));
        assertWaitsForReplicas(read);
    }

    @Test
    void aWriteOfVeryManyKeysCountsForItsWholeSlot() {
        writeUnconfirmed(IntStream.range(0, 2000).mapToObj(i -> "{a}" + i + " x").collect(Collectors.joining(" ", "MSET ", "")));
        assertWaitsForReplicas("GET {a}1999");
    }

    @ParameterizedTest
    @CsvSource({"BITFIELD {a}1, GET u8 0", "PFMERGE {a}1, {a}1", "MGET {a}1, {a}1"})
    void aRequestWithVeryManyArgumentsWaitsForItsKeys(String start, String repeated) {
        writeUnconfirmed("SET {a}1 x");
        assertWaitsForReplicas(start + (" " + repeated).repeat(1100));
    }

    @Test
    void aKeyThatAReadFindsExpiredDelaysNoReadOfAnotherKey() {
        write("SET {a}other 1\r\nSET {a}expiring x PX 1");
        Peer reader = loop.connect();
        await().pollInSameThread().until(() -> reader.send("EXISTS {a}expiring\r\n").isEmpty());

        assertThat(client.send("GET {a}other\r\n")).isEqualTo(ONE);
        assertWaitsForReplicas("GET {a}expiring");
    }

    @Test
    void aReadDoesNotWaitBehindALaterWrite() {
        writeUnconfirmed("SET a 1");
        long first = log.offset();
        writeUnconfirmed("SET b 1");
        assertThat(client.send("GET a\r\n")).isEmpty();

        loop.gate.atReplicas(first);
        assertThat(client.received()).isEqualTo(ONE);
    }

    @Test
    void aFailedTransactionWaitsForTheChangeOfItsWatchedKey() {
        assertThat(client.send("WATCH a\r\nMULTI\r\nSET b 2\r\n")).isEqualTo("+OK\r\n+OK\r\n+QUEUED\r\n");
        writeUnconfirmed("SET a 1");
        assertWaitsForReplicas("EXEC");
    }

    @Test
    void aPopThatTimesOutWaitsForTheRemovalOfTheList() {
        write("RPUSH a x");
        writeUnconfirmed("DEL a");
        assertThat(client.send("BLPOP a 0\r\n")).isEmpty();

        Objects.requireNonNull(client.session().suspension().blocked()).timeOut();
        assertThat(client.received()).isEmpty();
        replicate();
        assertThat(client.received()).isEqualTo("*-1\r\n");
    }

    @Test
    void aWriteThatIsRefusedBeforeItRunsKeepsItsError() {
        writeUnconfirmed("SET a 1");
        loop.condition.restrictions().set(Restriction.NO_QUORUM, true);
        assertThat(client.send("DEL a\r\n")).startsWith("-NOREPLICAS");
    }

    // ---- reads ----

    @ParameterizedTest
    @ValueSource(strings = {
        "GET a", "PING;GET a", "LLEN a", "KEYS *", "SCAN 0", "DBSIZE", "RANDOMKEY", "MULTI;GET a;EXEC",
        "EVAL_RO \"return redis.call('get', 'a')\" 0", "EVAL_RO \"return redis.call('dbsize')\" 1 b"})
    void aReadWaitsForTheWriteThatItShows(String requests) {
        writeUnconfirmed("SET a 1");
        assertWaitsForReplicas(requests);
    }

    /** The standalone server lies in slot 0, as this key does. */
    @Test
    void aReadOfAnotherSlotDoesNotWait() {
        writeUnconfirmed("SET a 1\r\nSET {06S} 1");
        assertThat(client.send("GET b\r\nPING\r\n")).isEqualTo("$-1\r\n+PONG\r\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {
        "FLUSHALL", "MULTI\r\nFLUSHALL\r\nSET b 1\r\nEXEC",
        "EVAL \"#!lua flags=allow-cross-slot-keys\\nredis.call('del', 'a') redis.call('set', 'b', 1)\" 0"})
    void aReadWaitsForAWriteToSeveralSlots(String requests) {
        write("SET a 1");
        writeUnconfirmed(requests);
        assertWaitsForReplicas("GET a");
    }

    @Test
    void aReadWaitsForTheExpiryThatItHasCaused() {
        write("SET a 1 PX 1");
        long expiredMs = System.currentTimeMillis() + 2;
        while (System.currentTimeMillis() <= expiredMs) {
            Thread.onSpinWait();
        }
        assertWaitsForReplicas("GET a");
    }

    @Test
    void aLongReplyThatLeavesBeforeTheEndOfItsPipelineWaits() {
        writeUnconfirmed("SETRANGE a 2000000 x");
        assertWaitsForReplicas("GET a;PING");
    }

    @Test
    void aBlockedReaderWaitsForTheEntryThatItGets() {
        assertThat(client.send("XREAD BLOCK 0 STREAMS a $\r\n")).isEmpty();
        writeUnconfirmed("XADD a 1-1 f v");
        assertThat(client.received()).isEmpty();

        loop.gate.lacksReplicas(true);
        assertThat(client.received()).isEqualTo(TRYAGAIN);
    }

    @Test
    void aNewPrimaryWaitsForTheEndOfItsLog() {
        write("SET a 1");
        log.follow();
        log.lead("c".repeat(40));
        loop.gate.atReplicas(0);
        assertWaitsForReplicas("GET b");
    }

    @Test
    void aPrimaryWithoutALogWaitsForItsFirstReplica() {
        log.free("c".repeat(40));
        writeUnconfirmed("SET a 1");
        assertThat(client.send("GET a\r\n")).isEmpty();

        loop.gate.atReplicas(1);
        assertThat(client.received()).isEqualTo(ONE);
    }

    @Test
    void aQuorumThatIsTurnedOnCoversEarlierWrites() {
        log.confirmed(false);
        writeUnconfirmed("SET a 1");
        log.confirmed(true);
        assertWaitsForReplicas("GET a");
    }

    @Test
    void whatWaitsForTheReplicasCountsInTheBudgetWithItsSize() throws BadValueException {
        loop.configuration.set(List.of("memory-limit", "16mb"), true);
        writeUnconfirmed("SETRANGE a 99999 x");
        assertThat(client.send("GET a\r\n") + client.send("PING\r\n")).isEmpty();
        assertThat(loop.budget.ledger().bytes(MemoryPart.CLIENTS)).isBetween(100_000L, 101_000L);

        replicate();
        assertThat(client.received()).endsWith("x\r\n+PONG\r\n");
        assertThat(loop.budget.ledger().bytes(MemoryPart.CLIENTS)).isZero();
    }

    @Test
    void aReadWaitsForTheLeaseAndAsksForIt() {
        write("SET a 1");
        endLease();
        loop.lease.takeUse();

        assertThat(client.send("GET a\r\n")).isEmpty();
        assertThat(loop.lease.takeUse()).isTrue();
        loop.lease.unlimited();
        assertThat(client.received()).isEqualTo(ONE);
    }

    @Test
    void aReplicaAnswersAtOnce() {
        writeUnconfirmed("SET a 1");
        loop.lease.lost();
        loop.condition.replica(true);
        assertThat(client.send("GET a\r\n")).isEqualTo(ONE);
    }

    // ---- refusals ----

    @Test
    void readsOfAReplacedPrimaryGetAnErrorThatClientsRepeat() {
        writeUnconfirmed("SET a 1");
        assertThat(client.send("GET a\r\nPING\r\nMULTI\r\nGET a\r\nEXEC\r\n")).isEmpty();
        loop.lease.lost();
        assertThat(client.received()).isEqualTo(TRYAGAIN.repeat(5));
    }

    /** Without the lease, the successor may have been elected long before the hand-over. */
    @Test
    void aPlannedFailoverConfirmsOnlyReadsThatHadTheLease() {
        Peer late = loop.connect();
        assertThat(late.send("XREAD BLOCK 0 STREAMS b $\r\n")).isEmpty();
        writeUnconfirmed("SET a 1");
        assertThat(client.send("GET a\r\n")).isEmpty();
        endLease();
        Objects.requireNonNull(late.session().suspension().blocked()).timeOut();
        assertThat(late.received()).isEmpty();

        loop.lease.handedOver();
        loop.lease.settled(true);
        assertThat(client.received()).isEqualTo(ONE);
        assertThat(late.received()).isEqualTo(TRYAGAIN);
    }

    @Test
    void aReadWithoutTheLeaseRunsAfterAPlannedFailover() {
        write("SET a 1");
        endLease();
        assertThat(client.send("GET a\r\n")).isEmpty();

        loop.lease.handedOver();
        loop.condition.replica(true);
        loop.lease.settled(true);
        assertThat(client.received()).as("this view redirects no client").isEqualTo(ONE);
    }

    @Test
    void aPlannedFailoverConfirmsAReadDuringWhichTheLeaseHasEnded() {
        write("SET a 1");
        whileRunning = this::endLease;
        assertThat(client.send("GET a\r\n")).isEmpty();

        loop.lease.handedOver();
        loop.lease.settled(true);
        assertThat(client.received()).isEqualTo(ONE);
    }

    @Test
    void aPrimaryThatIsBehindRefusesReadsAtOnce() {
        loop.lease.lost();
        assertThat(client.send("DBSIZE\r\n") + client.received()).isEqualTo(TRYAGAIN);
    }

    @ParameterizedTest
    @ValueSource(strings = {"INCR b", "CLIENT SETNAME x", "MULTI"})
    void aRequestWithAnEffectNeverGetsThatError(String request) {
        writeUnconfirmed("SET a 1");
        assertThat(client.send("GET a\r\n" + request + "\r\n")).isEmpty();
        loop.gate.lacksReplicas(true);
        assertThat(client.received()).isEqualTo(("-" + Unconfirmed.WITHOUT_REPLICAS + "\r\n").repeat(2));
    }

    // ---- hand-overs ----

    @ParameterizedTest
    @ValueSource(strings = {"GET a\r\n", "KEYS *\r\n"})
    void aReadWaitsWhileItsSlotIsHandedOver(String request) {
        loop.condition.delays().hold("move", slotOf("a"));
        assertThat(client.send(request)).isEmpty();
        assertThat(loop.connect().send("GET b\r\n")).isEqualTo("$-1\r\n");

        loop.condition.delays().release("move");
        assertThat(client.received()).isNotEmpty();
    }

    @Test
    void aScriptCannotUseAnUndeclaredKeyThatIsHandedOver() {
        loop.condition.delays().hold("move", slotOf("a"));
        assertThat(client.send("EVAL \"return redis.call('set', 'a', 1)\" 0\r\n")).startsWith("-TRYAGAIN");
    }

    @Test
    void aReadWaitsDuringAFailoverButNotDuringAnotherPause() {
        loop.condition.delays().pause(PausePurpose.OPERATOR, false, Long.MAX_VALUE);
        assertThat(client.send("GET a\r\n")).isEqualTo("$-1\r\n");
        loop.condition.delays().resume(PausePurpose.OPERATOR);

        loop.condition.delays().pause(PausePurpose.FAILOVER, false, Long.MAX_VALUE);
        assertThat(client.send("GET a\r\n")).isEmpty();
        loop.condition.delays().resume(PausePurpose.FAILOVER);
        assertThat(client.received()).isEqualTo("$-1\r\n");
    }
}
