package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.node.process.MemoryMeter;
import io.granary.node.trial.TrialDisk;
import io.granary.slots.command.Errors;
import io.granary.slots.kit.Connection;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The allocators refuse a consumer that has not asked the budget, unless a change would be lost. */
@Tag("system")
class UnclaimedMemoryTest {

    private static final long MB = 1 << 20;
    private static final long FITTING_BYTES = 20 * MB;
    private static final long EXCESSIVE_BYTES = 40 * MB;

    /** It always has 30 MB free, which is little more than the reserve. */
    private record Container() implements MemoryMeter {
        @Override
        public long limitBytes() {
            return 512 * MB;
        }

        @Override
        public long usedBytes(long limitBytes) {
            return 482 * MB;
        }

        @Override
        public void release(long worthwhileBytes) {
            // the process has no garbage
        }
    }

    private static void allocateBuffer(long bytes) {
        try (Arena arena = new GatedArena()) {
            assertThat(arena.allocate(bytes).byteSize()).isEqualTo(bytes);
        }
    }

    private static void allocateString(long bytes) {
        try (NativeBytes string = new NativeBytes()) {
            assertThat(string.resize(bytes).byteSize()).isEqualTo(bytes);
        }
    }

    private static void allocateData(long bytes) {
        try (NativeMemory memory = NativeMemory.reserve(256 * MB, MemoryOptions.SMALL_PAGES)) {
            assertThat(memory.fixedHeap().allocate(bytes)).isPositive();
        }
    }

    private static void runOn(TestNode node, Runnable task) {
        CompletableFuture.runAsync(task, node.node().threads().getFirst()).join();
    }

    @Test
    void eachAllocatorRefusesAThreadWithoutAClaimAndADisk(@TempDir Path directory) throws IOException {
        Path lost = Files.createDirectory(directory.resolve("lost"));
        try (TestNode node = TestNode.startMeasured(new Container(), "--dir", lost.toString(), "--save", "")) {
            Files.move(lost, directory.resolve("moved"));
            for (LongConsumer allocator : List.<LongConsumer>of(
                    UnclaimedMemoryTest::allocateBuffer, UnclaimedMemoryTest::allocateString, UnclaimedMemoryTest::allocateData)) {
                runOn(node, () -> allocator.accept(FITTING_BYTES));
                assertThatThrownBy(() -> runOn(node, () -> allocator.accept(EXCESSIVE_BYTES)))
                        .hasCauseInstanceOf(MemoryExhaustedException.class);
            }
        }
    }

    /** This command allocates the buffer for a value without a claim, even for no key. */
    private static String populateNothing(Connection client, long bytes) {
        return client.cli("DEBUG", "POPULATE", "0", "key", Long.toString(bytes));
    }

    @Test
    void aCommandWithoutAClaimGetsAnError() {
        try (TestNode node = TestNode.start("--memory-limit", "32mb"); Connection client = node.connect()) {
            assertThat(populateNothing(client, FITTING_BYTES)).isEqualTo("OK");
            assertThat(populateNothing(client, EXCESSIVE_BYTES)).contains(Errors.BEYOND_LIMIT.text());
            assertThat(client.cli("SET", "key", "value")).isEqualTo("OK");
        }
    }

    @Test
    void afterAWriteItsBufferIsSpilledInstead(@TempDir Path directory) {
        try (TestNode node = TestNode.startWith(new TrialDisk(), "--dir", directory.toString(), "--memory-limit", "32mb");
                Connection client = node.connect()) {
            client.ask("MULTI");
            client.ask("SET", "key", "value");
            assertThat(populateNothing(client, EXCESSIVE_BYTES)).isEqualTo("QUEUED");
            assertThat(client.cli("EXEC")).doesNotContain("OOM");
            assertThat(client.ask("INFO", "replication").text().lines()).contains("spool_written_bytes:" + EXCESSIVE_BYTES);
        }
    }

    @Test
    void aChangeFromAPrimaryOrAFileIsNeverRefused(@TempDir Path directory) {
        String[] directives = {"--dir", directory.toString(), "--appendonly", "yes"};
        String length = Long.toString(EXCESSIVE_BYTES + 1);
        try (TestNode primary = TestNode.start("--repl-diskless-sync-delay", "0"); Connection client = primary.connect();
                TestNode replica = TestNode.startMeasured(new Container(), directives); Connection copy = replica.connect()) {
            copy.ask("REPLICAOF", "127.0.0.1", Integer.toString(primary.port()));
            await().until(() -> copy.cli("INFO", "replication").contains("master_link_status:up"));
            client.ask("SETRANGE", "long", Long.toString(EXCESSIVE_BYTES), "x");
            client.ask("COPY", "long", "copy");
            assertThat(client.ask("WAITAOF", "0", "1", "60000").isError()).isFalse();
            assertThat(copy.ask("STRLEN", "copy").text()).isEqualTo(length);
        }
        try (TestNode node = TestNode.startMeasured(new Container(), directives); Connection client = node.connect()) {
            assertThat(client.ask("STRLEN", "copy").text()).isEqualTo(length);
        }
    }
}
