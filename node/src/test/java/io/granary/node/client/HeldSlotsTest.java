package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.changes.Propagation;
import io.granary.node.changes.UnreadLog;
import io.granary.node.client.LoopFixture.Peer;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.Keyspace;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Slots that move to another node. The node can hold back writes to them, and can send their changes alone to the target. */
class HeldSlotsTest {

    private final SlotSet moving = SlotSet.of(Slot.of("{moving}".getBytes(StandardCharsets.US_ASCII)));
    private Propagation propagation;
    private final LoopFixture loop = new LoopFixture(List.of(), LoopFixture::ownerOfAll, this::propagation);
    private final Peer client = loop.connect();
    private final StringBuilder heard = new StringBuilder();
    private final Propagation.SlotFollower follower = new Propagation.SlotFollower() {
        @Override
        public boolean follows(int slot) {
            return moving.contains(slot);
        }

        @Override
        public void append(Effects unit) {
            if (!loop.keyspace.lock(unit.slot()).heldByCurrentThread()) {
                heard.append("without the lock:\r\n");
            }
            unit.write(0, (source, from, length) -> heard.append(new String(
                    source.asSlice(from, length).toArray(ValueLayout.JAVA_BYTE), StandardCharsets.ISO_8859_1)));
        }
    };

    private Propagation propagation(Keyspace keyspace) {
        propagation = new Propagation(new UnreadLog());
        return propagation;
    }

    @AfterEach
    void close() {
        loop.close();
    }

    @Test
    void onlyWritesToHeldSlotsWait() {
        assertThat(client.send("SET {moving}a 1\r\n")).isEqualTo("+OK\r\n");
        loop.condition.delays().hold("job", moving);
        assertThat(client.send("GET {moving}a\r\nSET {other}a 2\r\nTTL {moving}a\r\n"))
                .isEqualTo("$1\r\n1\r\n+OK\r\n:-1\r\n");
        assertThat(client.send("SET {moving}a 2\r\nGET {other}a\r\n")).as("it waits, and what is behind it").isEmpty();
        Peer other = loop.connect();
        assertThat(other.send("GET {moving}a\r\n")).isEqualTo("$1\r\n1\r\n");
        loop.condition.delays().release("job");
        assertThat(client.received()).isEqualTo("+OK\r\n$1\r\n2\r\n");
    }

    @Test
    void transactionsAndFlushesWaitAsWell() {
        loop.condition.delays().hold("job", moving);
        assertThat(client.send("MULTI\r\nSET {other}a 1\r\nEXEC\r\n")).endsWith("*1\r\n+OK\r\n");
        assertThat(client.send("MULTI\r\nGET {moving}a\r\nSET {moving}a 1\r\n")).endsWith("+QUEUED\r\n+QUEUED\r\n");
        assertThat(client.send("EXEC\r\n")).isEmpty();
        Peer other = loop.connect();
        assertThat(other.send("FLUSHALL\r\n")).as("it would remove what is on its way").isEmpty();
        loop.condition.delays().release("job");
        assertThat(client.received()).isEqualTo("*2\r\n$-1\r\n+OK\r\n");
        assertThat(other.received()).isEqualTo("+OK\r\n");
    }

    @Test
    void holdsOfSeveralJobsEndOneByOne() {
        loop.condition.delays().hold("one", moving);
        loop.condition.delays().hold("two", moving);
        assertThat(client.send("SET {moving}a 1\r\n")).isEmpty();
        loop.condition.delays().release("one");
        assertThat(client.received()).isEmpty();
        loop.condition.delays().release("two");
        assertThat(client.received()).isEqualTo("+OK\r\n");
    }

    private void follow() {
        loop.keyspace.lockAll();
        propagation.follow(follower);
        loop.keyspace.unlockAll();
    }

    private static String script(String calls) {
        return "EVAL \"#!lua flags=allow-cross-slot-keys\\n" + calls + "\" 0\r\n";
    }

    private void expire(String key) {
        client.send("SET " + key + " 1 PX 1\r\n");
        long expiredMs = System.currentTimeMillis() + 2;
        while (System.currentTimeMillis() <= expiredMs) {
            Thread.onSpinWait();
        }
    }

    @Test
    void aMoveGetsItsPartsOfAScriptWithSeveralSlots() {
        follow();
        client.send(script("for i = 1, 3 do redis.call('set', '{moving}a', i) redis.call('set', '{other}a', i) end"));
        client.send(script("redis.call('set', '{other}a', 4) redis.call('incr', '{moving}a') redis.call('incr', '{moving}b')"));
        client.send(script("redis.call('set', '{moving}c', 5) redis.call('del', '{other}missing')"));
        client.send(script("redis.call('set', '{other}a', 6) redis.call('del', '{moving}missing')"));
        assertThat(words(heard)).isEqualTo(
                "set {moving}a 1 set {moving}a 2 set {moving}a 3 MULTI incr {moving}a incr {moving}b EXEC set {moving}c 5");
    }

    @Test
    void aMoveGetsTheWritesOfATransactionThatRemovesExpiredKeysOfOtherSlots() {
        String value = "v".repeat(20_000);
        expire("{other}a");
        follow();
        client.send("MULTI\r\nSET {moving}a " + value + "\r\nSCAN 0 COUNT 100000\r\nSET {moving}b w" + value + "\r\nEXEC\r\n");
        assertThat(words(heard)).isEqualTo("SET {moving}a " + value + " SET {moving}b w" + value);
    }

    @Test
    void aTransactionHoldsTheLocksOfItsScriptsUntilItsChangesAreInTheLog() {
        follow();
        client.send("MULTI\r\n" + script("redis.call('set', '{moving}a', 1)") + "EXEC\r\n");
        assertThat(words(heard)).isEqualTo("set {moving}a 1");
        assertThat(loop.keyspace.lock(moving.next(0)).heldByCurrentThread()).isFalse();
    }

    @Test
    void aScriptWithoutLocksLogsAnExpiryAtOnce() {
        expire("{moving}a");
        follow();
        client.send(script("redis.call('scan', 0, 'count', 100000)"));
        assertThat(words(heard)).isEqualTo("DEL {moving}a");
    }

    @Test
    void whoFollowsSlotsHearsOfTheirChangesAlone() {
        assertThat(propagation.active()).isFalse();
        follow();
        assertThat(propagation.active()).isTrue();
        client.send("SET {other}a 1\r\nSET {moving}a 1\r\nMULTI\r\nINCR {moving}a\r\n"
                + "DEL {moving}b\r\nAPPEND {moving}a x\r\nEXEC\r\nGET {moving}a\r\nPEXPIRE {moving}a 0\r\n");
        assertThat(words(heard)).isEqualTo("SET {moving}a 1 MULTI INCR {moving}a APPEND {moving}a x EXEC DEL {moving}a");
        propagation.leave(follower, loop.keyspace);
        assertThat(propagation.active()).isFalse();
        client.send("SET {moving}a 1\r\n");
        assertThat(words(heard)).endsWith("DEL {moving}a");
    }

    private static String words(StringBuilder requests) {
        return String.join(" ", Arrays.stream(requests.toString().split("\r\n"))
                .filter(line -> !line.matches("[*$][0-9]+")).toList());
    }
}
