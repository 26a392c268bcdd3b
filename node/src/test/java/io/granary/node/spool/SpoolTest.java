package io.granary.node.spool;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Threshold;
import io.granary.node.trial.TrialDisk;
import io.granary.persistence.disk.Disk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** The reader of a spool gets each block once and in order, or learns of a failure, whatever the disk does. */
class SpoolTest {

    private static final int BLOCK_BYTES = 4096;
    private static final long GB = 1 << 30;

    @TempDir
    private Path folder;
    private final TrialDisk disk = new TrialDisk();
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    /** The channels through which the spool reads its files. The test may also write to them. */
    private final List<FileChannel> files = new ArrayList<>();
    private final Spools spools = TestSpools.in(new SpoolFolder(
            (Disk) Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, this::onDisk),
            () -> folder, () -> 5 * GB, () -> Integer.toString(files.size())), allocator);
    private final Numbers source = new Numbers();
    private final Spool spool = spools.open(source);
    private long usableBytes = 100 * GB;
    private long diskBytesMax = Long.MAX_VALUE;
    private boolean tmpfs;
    private boolean readOnly;
    private int read;

    /** Blocks with their numbers, of which four may stay in memory. */
    private final class Numbers implements Spool.Source {

        int added;
        int taken;

        @Override
        public @Nullable ByteBuf next() {
            return taken == added ? null : allocator.directBuffer(BLOCK_BYTES).writeZero(BLOCK_BYTES - Integer.BYTES).writeInt(taken++);
        }

        @Override
        public long movableBytes() {
            return (long) (added - taken) * BLOCK_BYTES;
        }

        @Override
        public long movableBytesMax() {
            return 4 * BLOCK_BYTES;
        }

        @Override
        public long diskBytesMax() {
            return diskBytesMax;
        }
    }

    private @Nullable Object onDisk(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (readOnly && method.getName().equals("create")) {
            throw new IOException("Read-only file system");
        }
        try {
            return switch (method.getName()) {
                case "space" -> new Disk.Space(usableBytes, 100 * GB);
                case "isMemory" -> tmpfs;
                case "open" -> {
                    files.add(FileChannel.open((Path) arguments[0], StandardOpenOption.READ, StandardOpenOption.WRITE));
                    yield files.getLast();
                }
                default -> method.invoke(disk, arguments);
            };
        } catch (InvocationTargetException failure) {
            throw failure.getTargetException();
        }
    }

    /** A batch has four blocks and its own file, and one block is fetched ahead. */
    private static void useSmallSteps() {
        Simulation.lower(List.of(Threshold.SPOOL_BATCH, Threshold.SPOOL_FETCH, Threshold.SPOOL_FILE));
    }

    private void add(int blocks, int thenMs) {
        source.added += blocks;
        spool.check();
        Pause.ms(thenMs);
    }

    private void addMany() {
        useSmallSteps();
        add(40, 5000);
    }

    private boolean isNext(@Nullable ByteBuf block) {
        if (block != null) {
            assertThat(block.getInt(BLOCK_BYTES - Integer.BYTES)).isEqualTo(read++);
            block.release();
        }
        return block != null;
    }

    private int readAll() throws InterruptedException {
        while (isNext(spool.take())) {
            assertThat(read).isLessThanOrEqualTo(source.added);
        }
        return read;
    }

    @AfterEach
    void nothingRemains() {
        spool.close();
        disk.turnOn();
        Pause.ms(5000);
        assertThat(files).noneMatch(FileChannel::isOpen);
        assertThat(allocator.metric().usedDirectMemory()).isZero();
    }

    @Simulated
    void aShortQueueNeedsNoFile() throws InterruptedException {
        add(4, 5000);
        assertThat(files).isEmpty();
        assertThat(readAll()).isEqualTo(4);
    }

    @Simulated
    void aLongQueueWaitsInFilesWithoutNames() throws InterruptedException, IOException {
        addMany();
        assertThat(spools.diskBytes()).isEqualTo(35 * BLOCK_BYTES);
        assertThat(allocator.metric().usedDirectMemory()).isEqualTo(BLOCK_BYTES);
        assertThat(disk.list(folder)).noneMatch(name -> name.startsWith(SpoolFolder.PREFIX));
        while (read < 10) {
            assertThat(isNext(spool.take())).isTrue();
        }
        assertThat(files.getFirst().isOpen()).as("a file that was read").isFalse();
        assertThat(readAll()).isEqualTo(40);
    }

    @Simulated(seeds = 3)
    void noFaultOfAWriteLosesABlock() throws InterruptedException {
        SplittableRandom random = new SplittableRandom(Simulation.seed());
        Simulation.lower(List.of(Threshold.SPOOL_BATCH, Threshold.SPOOL_FETCH, Threshold.SPOOL_FILE).subList(0, random.nextInt(1, 4)));
        for (int step = 0; step < 400; step++) {
            switch (random.nextInt(30)) {
                case 0 -> disk.full(true);
                case 1 -> disk.failNextSync();
                case 2 -> disk.hang(random.nextBoolean());
                case 3, 4, 5 -> disk.syncMs(random.nextInt(300));
                case 6, 7, 8, 9, 10 -> disk.turnOn();
                default -> add(random.nextInt(8), random.nextInt(100));
            }
            for (int polls = random.nextInt(8); polls > 0; polls--) {
                isNext(spool.poll());
                Pause.ms(random.nextInt(5));
            }
        }
        disk.turnOn();
        assertThat(readAll()).isEqualTo(source.added);
        assertThat(spools.writtenBytes()).isPositive();
    }

    @Simulated
    void theReaderOvertakesAWriteThatHangs() throws InterruptedException {
        disk.hang(false);
        addMany();
        assertThat(isNext(spool.poll())).isTrue();
        disk.recover();
        Pause.ms(5000);
        assertThat(readAll()).isEqualTo(40);
    }

    private void assertAllStaysInMemory() throws InterruptedException {
        addMany();
        assertThat(spools.isRefused()).isTrue();
        assertThat(files).isEmpty();
        assertThat(readAll()).isEqualTo(40);
    }

    @Simulated
    void aTmpfsIsNoDisk() throws InterruptedException {
        tmpfs = true;
        assertAllStaysInMemory();
    }

    @Simulated
    void aReadOnlyDiskIsTriedAgain() throws InterruptedException {
        readOnly = true;
        assertAllStaysInMemory();
        readOnly = false;
        addMany();
        assertThat(spools.diskBytes()).isPositive();
    }

    @Simulated
    void theRoomForARewriteStaysFree() throws InterruptedException {
        usableBytes = 7 * GB - 1;
        assertAllStaysInMemory();
    }

    @Simulated
    void theFilesGiveWayBeforeTheDiskIsFull() throws InterruptedException {
        addMany();
        usableBytes = GB - 1;
        Pause.ms(1000);
        assertThat(files).isNotEmpty().noneMatch(FileChannel::isOpen);
        assertThat(spool.failure()).contains("for its data files");
        assertThat(readAll()).isZero();
    }

    @Simulated
    void theFilesStopGrowingAtTheirLimit() throws InterruptedException {
        diskBytesMax = 11 * BLOCK_BYTES;
        addMany();
        assertThat(spools.diskBytes()).isEqualTo(diskBytesMax);
        assertThat(readAll()).isEqualTo(40);
    }

    private void assertEndsBeforeTheSecondFile(String reason) throws InterruptedException {
        assertThat(readAll()).isEqualTo(4);
        assertThat(spool.failure()).contains(reason);
    }

    @Simulated
    void aDamagedBlockIsNotRead() throws InterruptedException, IOException {
        addMany();
        files.get(1).write(ByteBuffer.wrap(new byte[] {1}), 100);
        assertEndsBeforeTheSecondFile("wrong checksum");
    }

    @Simulated
    void aDamagedLengthAllocatesNothing() throws InterruptedException, IOException {
        addMany();
        files.get(1).write(ByteBuffer.wrap(new byte[] {127}), 0);
        assertEndsBeforeTheSecondFile("wrong length");
    }

    @Simulated
    void aShortenedFileIsNoticed() throws InterruptedException, IOException {
        addMany();
        files.get(1).truncate(100);
        assertEndsBeforeTheSecondFile("shorter");
    }
}
