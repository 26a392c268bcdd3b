package io.granary.slots.hyperloglog;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.kit.CommandLine;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.Conversation;
import io.granary.slots.kit.RedisServer;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** HyperLogLogs that grow from nothing to the dense form have the bytes that redis-server gives them. */
final class HyperLogLogTest {

    private static final int STEPS = 60;

    private static String elements(SplittableRandom random) {
        StringBuilder elements = new StringBuilder();
        for (int i = random.nextInt(100); i >= 0; i--) {
            elements.append(' ').append(random.nextInt(20_000));
        }
        return elements.toString();
    }

    private static void ask(String request, Conversation... servers) {
        List<byte[]> words = CommandLine.split(request);
        assertThat(servers[0].ask(words)).as(request).isEqualTo(servers[1].ask(words));
    }

    private static HyperLogLog dense(IntUnaryOperator values) {
        byte[] registers = new byte[Registers.COUNT];
        for (int i = 0; i < registers.length; i++) {
            registers[i] = (byte) values.applyAsInt(i);
        }
        HyperLogLog log = HyperLogLog.empty(MemorySegment.ofArray(new byte[HyperLogLog.DENSE_BYTES]));
        log.setDense(registers);
        return log;
    }

    /** Only one of four billion elements gives a register a value that the sparse form cannot hold. */
    @Test
    void aSparseRegisterTakesEachValueAtEachLengthOfTheRunBeforeIt() {
        for (int register : new int[] {0, 1, 63, 64, 65, 256, 257, Registers.COUNT - 1}) {
            for (int value = 1; value < Registers.VALUES; value++) {
                HyperLogLog log = HyperLogLog.empty(MemorySegment.ofArray(new byte[HyperLogLog.DENSE_BYTES]));
                byte[] expected = new byte[Registers.COUNT];
                expected[register] = (byte) value;

                assertThat(log.raise(register, value, 3000)).isTrue();

                assertThat(log.isDense()).isEqualTo(value > 32);
                assertThat(HyperLogLog.registersOf(log.bytes(), 0, log.length())).isEqualTo(expected);
            }
        }
    }

    @Test
    void aMergeOfPackedRegistersKeepsTheLargerOfAnyTwoValues() {
        for (int shift = 0; shift < Long.BYTES; shift++) {
            int first = shift;
            IntUnaryOperator one = i -> (first + i) * 37 % Registers.VALUES;
            IntUnaryOperator other = i -> i / Registers.VALUES % Registers.VALUES;
            HyperLogLog merged = dense(one);

            merged.raiseTo(dense(other));

            assertThat(merged.bytes().mismatch(dense(i -> Math.max(one.applyAsInt(i), other.applyAsInt(i))).bytes())).isEqualTo(-1);
        }
    }

    @Test
    @Tag("system")
    @Tag("seeded")
    void theyHaveTheBytesOfRedis() {
        try (RedisServer server = RedisServer.start(); InProcess granary = new InProcess(false, System.currentTimeMillis())) {
            Connection redis = server.connection();
            for (long seed : Seeds.of(10, 50)) {
                SplittableRandom random = new SplittableRandom(seed);
                ask("FLUSHALL", redis, granary);
                for (int i = 0; i < STEPS; i++) {
                    String key = random.nextBoolean() ? "a" : "b";
                    ask("PFADD " + key + elements(random), redis, granary);
                    ask("GET " + key, redis, granary);
                    ask("PFCOUNT " + key, redis, granary);
                }
                ask("PFCOUNT a b", redis, granary);
                ask("PFADD c" + elements(random), redis, granary);
                ask("PFMERGE c c d", redis, granary);
                ask("GET c", redis, granary);
                ask("PFMERGE both a b", redis, granary);
                ask("PFDEBUG TODENSE both", redis, granary);
                ask("PFMERGE dense both both", redis, granary);
                ask("GET dense", redis, granary);
                ask("PFMERGE c a b", redis, granary);
                ask("GET c", redis, granary);
                ask("PFADD sparse" + elements(random), redis, granary);
                ask("PFDEBUG GETREG sparse", redis, granary);
                ask("PFDEBUG ENCODING sparse", redis, granary);
                ask("PFDEBUG GETREG dense", redis, granary);
            }
        }
    }
}
