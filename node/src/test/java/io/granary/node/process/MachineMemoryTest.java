package io.granary.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.system.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The machine is the memory limit of a server that has no other. */
class MachineMemoryTest {

    private static final long MB = 1 << 20;

    @TempDir
    private Path proc;

    @Test
    void aServerWithoutAnotherLimitLeavesAPartOfTheMachine() throws IOException {
        show(2048, 1900, 0);
        Configuration configuration = Configuration.of("--maxmemory", "auto");

        MemoryBudget budget = budget(configuration, Long.MAX_VALUE);

        assertThat(budget.limit().bytes()).isEqualTo(1984 * MB);
        assertThat(configuration.number("maxmemory").value()).isEqualTo(DataSizing.dataBytes(1984 * MB));
        assertThat(budget.report().usage()).contains("the machine's memory").doesNotContain("memory-limit");
        assertThat(budget.request(MemoryConsumer.REQUEST, 1500 * MB)).isEqualTo(Grant.NOW);
        assertThat(budget.request(MemoryConsumer.REQUEST, 1800 * MB)).isEqualTo(Grant.NEVER);
    }

    @Test
    void anAssignedLimitWinsEvenIfItIsHigher() throws IOException {
        show(2048, 1900, 0);

        assertThat(budget(Configuration.of("--memory-limit", "4gb"), Long.MAX_VALUE).limit().bytes()).isEqualTo(4096 * MB);
        assertThat(budget(Configuration.initial(), 2000 * MB).limit().bytes()).isEqualTo(2000 * MB);
    }

    @Test
    void anEmbeddedNodeIsNotChargedForTheMachine() {
        assertThat(new MemoryBudget(Configuration.initial(), null, Clock.SYSTEM).isLimited()).isFalse();
    }

    @Test
    void otherProcessesTakeFromTheSameMemory() throws IOException {
        show(2048, 1900, 0);
        MemoryBudget budget = budget(Configuration.initial(), Long.MAX_VALUE);
        assertThat(budget.recount()).isEqualTo(MemoryPressure.NONE);

        show(2048, 80, 0);
        budget.ledger().invalidate();

        assertThat(budget.recount()).isEqualTo(MemoryPressure.FULL);
    }

    @Test
    void otherProcessesMayBeSwappedButTheNodeHasToFit() throws IOException {
        show(2048, 80, 4096);

        assertThat(machine().usedBytes(1500 * MB)).isEqualTo(1500 * MB);
    }

    @Test
    void theCacheOfZfsIsAvailable() throws IOException {
        show(2048, 48, 0);
        Files.writeString(Files.createDirectories(proc.resolve("spl/kstat/zfs")).resolve("arcstats"),
                "name        type data\nc_min       4    %d\ndata_size   4    5\nsize        4    %d\n".formatted(100 * MB, 1100 * MB));

        assertThat(machine().usedBytes(100 * MB)).isEqualTo(1000 * MB);
    }

    @Test
    void withoutProcOnlyTheProcessCounts() {
        assertThat(machine().limitBytes()).isEqualTo(992 * MB);
        assertThat(machine().usedBytes(100 * MB)).isEqualTo(100 * MB);
    }

    private void show(long totalMb, long availableMb, long freeSwapMb) throws IOException {
        Files.writeString(proc.resolve("meminfo"), "MemTotal:  %d kB\nMemFree:  1 kB\nMemAvailable:  %d kB\nSwapFree:  %d kB\n"
                .formatted(totalMb << 10, availableMb << 10, freeSwapMb << 10));
    }

    private MachineMemory machine() {
        MachineMemory machine = new MachineMemory(proc, 1024 * MB);
        machine.poll();
        return machine;
    }

    /** The budget of a process with 100 MB. */
    private MemoryBudget budget(Configuration configuration, long cgroupBytes) {
        MachineMemory machine = machine();
        return new MemoryBudget(configuration, new MemoryMeter() {
            @Override
            public long limitBytes() {
                return cgroupBytes;
            }

            @Override
            public long machineLimitBytes() {
                return machine.limitBytes();
            }

            @Override
            public long usedBytes(long limitBytes) {
                return machine.usedBytes(100 * MB);
            }

            @Override
            public void release(long worthwhileBytes) {
                // this process has no garbage
            }
        }, Clock.SYSTEM);
    }
}
