package io.granary.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.BadValueException;
import io.granary.node.config.Configuration;
import io.granary.node.system.Clock;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The budget of a server in a container of 1 GB, whose JVM takes 140 MB. */
class MemoryBudgetTest {

    private static final long MB = 1 << 20;

    private final Map<MemoryPart, Long> partsMb = new EnumMap<>(MemoryPart.class);
    private final Container container = new Container();
    private final Configuration configuration = Configuration.of("--maxmemory", "auto");
    private final MemoryBudget budget = new MemoryBudget(configuration, container, container);

    private final class Container implements MemoryMeter, Clock {
        long limitBytes = 1024 * MB;
        long jvmMb = 140;
        long freedMb;
        long socketMb;
        long nowMs;
        int measurements;
        int releases;

        @Override
        public long limitBytes() {
            return limitBytes;
        }

        @Override
        public long usedBytes(long limit) {
            measurements++;
            return (jvmMb + freedMb + socketMb + partsMb.values().stream().mapToLong(mb -> mb).sum()) * MB;
        }

        @Override
        public long socketBytes() {
            return socketMb * MB;
        }

        @Override
        public void release(long worthwhileBytes) {
            releases++;
            trim();
        }

        @Override
        public void trim() {
            freedMb = 0;
        }

        @Override
        public long unixMs() {
            return nowMs;
        }

        @Override
        public long unixMicros() {
            return nowMs * 1000;
        }

        @Override
        public long nanos() {
            return nowMs * 1_000_000;
        }
    }

    @BeforeEach
    void fill() {
        for (MemoryPart part : MemoryPart.values()) {
            budget.ledger().count(part, () -> partsMb.getOrDefault(part, 0L) * MB);
        }
        take(MemoryPart.DATA, 770);
        take(MemoryPart.GAPS, 30);
    }

    private MemoryPressure take(MemoryPart part, long mb) {
        partsMb.put(part, mb);
        return budget.recount();
    }

    private void pass(int seconds) {
        for (int i = 0; i < 10 * seconds; i++) {
            container.nowMs += 100;
            budget.tick();
        }
    }

    @ParameterizedTest
    @CsvSource({"128, 16", "256, 80", "1024, 771", "2048, 1638", "8192, 6553"})
    void autoFollowsTheLimitOfTheContainer(long limitMb, long dataMb) {
        container.limitBytes = limitMb * MB;
        pass(1);
        long bytes = configuration.number("maxmemory").value();
        assertThat(bytes / MB).isEqualTo(dataMb);
        assertThat(configuration.matching(List.of("maxmemory"))).containsValue(Long.toString(bytes));
        assertThat(DataSizing.dataBytes(DataSizing.limitFor(bytes))).isGreaterThanOrEqualTo(bytes);
    }

    @Test
    void theLowerOfBothLimitsApplies() throws BadValueException {
        configuration.set(List.of("memory-limit", "2gb"), true);
        assertThat(budget.limit().bytes()).isEqualTo(1024 * MB);
        configuration.set(List.of("memory-limit", "512mb"), true);
        assertThat(budget.limit().bytes()).isEqualTo(512 * MB);
        assertThat(budget.pressure()).isEqualTo(MemoryPressure.FULL);
    }

    @Test
    void withoutALimitNothingIsRefusedOrMeasured() {
        container.limitBytes = Long.MAX_VALUE;
        pass(1);
        container.measurements = 0;
        assertThat(take(MemoryPart.LOG, 1 << 20)).isEqualTo(MemoryPressure.NONE);
        assertThat(Stream.of(MemoryConsumer.values()).map(consumer -> budget.request(consumer, MB * MB))).containsOnly(Grant.NOW);
        assertThat(budget.request(MemoryPart.LOG, MB * MB)).isEqualTo(Grant.NOW);
        assertThat(configuration.number("maxmemory").value()).isZero();
        assertThat(container.measurements).isZero();
    }

    @Test
    void thePressureRisesInSteps() {
        assertThat(Stream.of(20, 21, 52, 53, 68, 69, 0).map(mb -> take(MemoryPart.LOG, mb).name()))
                .containsExactly("NONE", "LOW", "LOW", "SHORT", "SHORT", "FULL", "NONE");
    }

    /** The node has 84 MB free. */
    @ParameterizedTest
    @CsvSource({"SPARE, 64, LATER", "WRITE, 40, NEVER", "REQUEST, 32, NEVER", "BACKGROUND, 32, LATER", "BACKLOG, 32, NEVER",
        "INDEX, 24, LATER", "DATA, 16, LATER", "ATOMIC, 8, NEVER", "UNCLAIMED, 0, NEVER"})
    void eachConsumerLeavesItsAmountFree(MemoryConsumer consumer, long freeMb, Grant beyond) {
        assertThat(budget.request(consumer, (84 - freeMb) * MB)).isEqualTo(Grant.NOW);
        assertThat(budget.request(consumer, (84 - freeMb) * MB + 1)).isEqualTo(beyond);
        assertThat(budget.report().hasRefusedLately()).isEqualTo(beyond == Grant.NEVER);
    }

    @Test
    void theCauseGivesWayFirstAndASmallBufferNever() {
        take(MemoryPart.LOG, 12);
        take(MemoryPart.CLIENTS, 40);
        assertThat(budget.request(MemoryPart.CLIENTS, 40 * MB)).isEqualTo(Grant.NOW);
        take(MemoryPart.CLIENTS, 45);
        assertThat(budget.request(MemoryPart.CLIENTS, 45 * MB)).isEqualTo(Grant.NEVER);
        assertThat(budget.request(MemoryPart.LOG, 12 * MB)).isEqualTo(Grant.LATER);
        take(MemoryPart.CLIENTS, 60);
        assertThat(budget.request(MemoryPart.LOG, 12 * MB)).isEqualTo(Grant.NEVER);
        assertThat(budget.request(MemoryPart.LOG, 8 * MB)).isEqualTo(Grant.NOW);
    }

    @Test
    void theBatchesOfASpoolDoNotPayForGaps() {
        take(MemoryPart.GAPS, 75);
        assertThat(take(MemoryPart.LOG, 12)).isEqualTo(MemoryPressure.SHORT);
        assertThat(budget.request(MemoryPart.LOG, 12 * MB)).isEqualTo(Grant.LATER);
        assertThat(take(MemoryPart.LOG, 17)).isEqualTo(MemoryPressure.SHORT);
        assertThat(budget.request(MemoryPart.LOG, 17 * MB)).isEqualTo(Grant.NEVER);
    }

    @Test
    void neitherBuffersNorScriptsTakeTheRoomOfTheData() {
        take(MemoryPart.CLIENTS, 60);
        assertThat(budget.sizing().dataBytesMax()).isEqualTo((1024 - 48 - 140) * MB / 32 * 31);
        container.jvmMb = 300;
        pass(1);
        assertThat(budget.sizing().dataBytesMax()).isEqualTo(configuration.number("maxmemory").value());
    }

    @Test
    void aJvmThatStaysLargeTakesTheRoomOfTheDataUntilItShrinks() {
        pass(10);
        container.jvmMb = 240;
        pass(2);
        assertThat(budget.sizing().lastingDataBytesMax()).isGreaterThan(budget.sizing().automaticBytes());
        pass(3);
        assertThat(budget.sizing().lastingDataBytesMax()).isEqualTo((1024 - 24 - 240) * MB / 32 * 31);
        assertThat(budget.sizing().dataBytesMax()).isEqualTo((1024 - 48 - 240) * MB / 32 * 31);
        container.jvmMb = 140;
        pass(1);
        assertThat(budget.sizing().dataBytesMax()).isGreaterThan(budget.sizing().automaticBytes());
    }

    @Test
    void socketBuffersNeverTakeTheRoomOfTheData() {
        container.socketMb = 100;
        pass(10);
        assertThat(budget.sizing().dataBytesMax()).isEqualTo(budget.sizing().automaticBytes());
    }

    @Test
    void ofTheLogOnlyTheBacklogTakesTheRoomOfTightData() throws BadValueException {
        configuration.set(List.of("repl-backlog-size", "2mb"), true);
        take(MemoryPart.LOG, 20);
        assertThat(budget.sizing().tightDataBytesMax()).isEqualTo((1024 - 24 - 2 - 140) * MB / 32 * 31);
    }

    @Test
    void freedBuffersCauseNoRefusalAndARefusalShowsForAMinute() {
        container.freedMb = 70;
        container.nowMs += 100;
        assertThat(budget.request(MemoryConsumer.REQUEST, 52 * MB)).isEqualTo(Grant.NOW);
        assertThat(budget.report().hasRefusedLately()).isFalse();
        assertThat(budget.request(MemoryConsumer.REQUEST, 53 * MB)).isEqualTo(Grant.NEVER);
        pass(59);
        assertThat(budget.report().hasRefusedLately()).isTrue();
        pass(1);
        assertThat(budget.report().hasRefusedLately()).isFalse();
    }

    @Test
    void aRefusalLeavesTheGarbageCollectionToTheNextTick() {
        assertThat(budget.request(MemoryConsumer.REQUEST, 53 * MB)).isEqualTo(Grant.NEVER);
        assertThat(container.releases).isZero();
        pass(3);
        assertThat(container.releases).isOne();
    }

    @Test
    void onlyWorkThatHasToFinishGetsReservedBytesAndTheReserve() {
        budget.reserve(40 * MB);
        assertThat(Stream.of(12, 13).map(mb -> budget.request(MemoryConsumer.REQUEST, mb * MB))).containsExactly(Grant.NOW, Grant.NEVER);
        assertThat(Stream.of(76, 77).map(mb -> budget.request(MemoryConsumer.ATOMIC, mb * MB))).containsExactly(Grant.NOW, Grant.NEVER);
    }

    @Test
    void aMessageThatManySubscribersShareCountsOnce() {
        budget.ledger().count(MemoryPart.CLIENTS, () -> 5000 * MB);
        assertThat(budget.recount()).isEqualTo(MemoryPressure.NONE);
    }

    @Test
    void writesDoNotMeasureAndLastingPressureReleasesOnceASecond() {
        assertThat(take(MemoryPart.DATA, 800)).isEqualTo(MemoryPressure.LOW);
        container.measurements = 0;
        container.nowMs += 1000;
        take(MemoryPart.DATA, 801);
        assertThat(container.measurements).isZero();
        pass(10);
        assertThat(container.releases).isEqualTo(10);
    }
}
