package io.granary.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.granary.gossip.GossipSettings;
import io.granary.gossip.Output;
import io.granary.node.kit.TestFaults;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.Disk;
import io.granary.persistence.disk.FileDisk;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which saves of nodes.conf are synced, which are only written, and which files a node starts with. */
class NodesFileStoreTest {

    private record Ended(long generation, IOException failure) {}

    @TempDir
    private Path folder;

    private final BlockingQueue<String> deeds = new LinkedBlockingQueue<>();
    private final BlockingQueue<Ended> ended = new LinkedBlockingQueue<>();
    private final Semaphore writes = new Semaphore(1000);
    private volatile boolean full;
    private UnfinishedDeletions unfinished;
    private NodesFileStore store;

    @BeforeEach
    void open() {
        unfinished = new UnfinishedDeletions(new FileDisk(), folder.resolve("nodes.conf"), NodeLog.silent());
        store = new NodesFileStore(watched(new FileDisk()), folder.resolve("nodes.conf"), List.of(folder.resolve("dump.rdb")),
                unfinished, Clock.SYSTEM, NodeLog.silent(), TestFaults.threads());
    }

    @AfterEach
    void close() {
        store.close();
    }

    /** A disk that records syncs. The test can delay its writes, and can make it full. */
    private Disk watched(Disk disk) {
        Class<?>[] interfaces = {Disk.class};
        return (Disk) Proxy.newProxyInstance(Disk.class.getClassLoader(), interfaces, (_, method, words) -> {
            if (method.getName().equals("write")) {
                deeds.add("write");
                assertThat(writes.tryAcquire(10, TimeUnit.SECONDS)).isTrue();
                if (full) {
                    throw new IOException("No space left on device");
                }
            } else if (method.getName().startsWith("sync")) {
                deeds.add(method.getName());
            }
            try {
                return method.invoke(disk, words);
            } catch (InvocationTargetException failure) {
                throw failure.getCause();
            }
        });
    }

    private void save(long generation, boolean synced) {
        store.save(new Output.Save(generation, "generation " + generation, synced),
                (stored, failure) -> ended.add(new Ended(stored, failure)));
    }

    private Ended next() throws InterruptedException {
        return ended.poll(10, TimeUnit.SECONDS);
    }

    /**
     * Saves without a sync, and then returns the content of the copy. Such a save makes no copy itself, but waits until the last copy is
     * complete.
     */
    private String copyAtNextSave() throws Exception {
        save(4, false);
        assertThat(next()).isEqualTo(new Ended(4, null));
        return Files.readString(folder.resolve("nodes.conf.bak"));
    }

    private String load() throws IOException {
        try {
            return store.load(BusNode.settings(15000, 7000, 17000, false), new Random(1)).myself().hex();
        } catch (IOException refused) {
            assertThat(refused).hasMessageContaining("It is empty, but this node has been part of a cluster or has data");
            return "refused";
        }
    }

    /** A volume template may create an empty file, and so does redis-server if it is killed right after its start. */
    @Test
    void anEmptyFileMakesANewNodeWhereThereIsNothingElse() throws IOException {
        Files.writeString(folder.resolve("nodes.conf"), "\n");
        assertThat(load()).hasSize(40);
        Files.writeString(folder.resolve("dump.rdb"), "keys");
        assertThat(load()).isEqualTo("refused");
        Files.delete(folder.resolve("dump.rdb"));
        Files.writeString(folder.resolve("nodes.conf.bak"), "");
        assertThat(load()).isEqualTo("refused");
    }

    @Test
    void aSaveThatNeedNotBeSyncedIsWrittenAndNothingWaitsForTheDisk() throws Exception {
        save(1, false);
        assertThat(next()).isEqualTo(new Ended(1, null));
        assertThat(Files.readString(folder.resolve("nodes.conf"))).isEqualTo("generation 1");
        assertThat(deeds).containsExactly("write");
    }

    @Test
    void aTaskWaitsForTheSaveBeforeIt() throws InterruptedException {
        writes.drainPermits();
        save(1, true);
        store.afterSaves(() -> ended.add(new Ended(0, null)));
        writes.release(1000);
        assertThat(List.of(ended.take(), ended.take())).containsExactly(new Ended(1, null), new Ended(0, null));
    }

    @Test
    void aTaskAfterAFailedSaveWaitsForOneThatSucceeds() throws InterruptedException {
        full = true;
        save(1, true);
        store.afterSaves(() -> ended.add(new Ended(0, null)));
        assertThat(ended.take().failure()).isNotNull();
        save(2, true);
        assertThat(ended.take().failure()).isNotNull();
        full = false;
        save(3, true);
        assertThat(List.of(ended.take(), ended.take())).containsExactly(new Ended(3, null), new Ended(0, null));
    }

    @Test
    void lostSlotsAreNotedFirstAlsoIfTheSaveIsNotSynced() throws InterruptedException {
        unfinished.expect(SlotSet.of(5));
        save(1, false);
        assertThat(ended.take()).isEqualTo(new Ended(1, null));
        assertThat(folder.resolve("nodes.conf.lost")).exists();
    }

    @Test
    void aSaveThatMustBeSyncedIsWhateverTakesItsPlace() throws Exception {
        writes.drainPermits();
        save(1, false);
        assertThat(deeds.poll(10, TimeUnit.SECONDS)).isEqualTo("write");
        save(2, true);
        save(3, false);
        writes.release(10);
        assertThat(next()).isEqualTo(new Ended(1, null));
        assertThat(next()).isEqualTo(new Ended(3, null));
        assertThat(deeds).contains("sync", "syncDirectory");
        assertThat(copyAtNextSave()).isEqualTo("generation 3");
    }

    @Test
    void whatCouldNotBeSyncedIsSyncedWithTheNextSave() throws Exception {
        full = true;
        save(1, true);
        assertThat(next().failure()).hasMessageContaining("No space left");
        save(2, false);
        assertThat(next().failure()).hasMessageContaining("No space left");
        full = false;
        save(3, false);
        assertThat(next()).isEqualTo(new Ended(3, null));
        assertThat(copyAtNextSave()).isEqualTo("generation 3");
        deeds.clear();
        save(5, false);
        assertThat(next()).isEqualTo(new Ended(5, null));
        assertThat(deeds).containsExactly("write");
    }

    @Test
    void aSaveDoesNotWaitForTheCopyAndTheNextOneReplacesAFailedCopy() throws Exception {
        writes.drainPermits();
        // the mark of the copy, and the file
        writes.release(2);
        save(1, true);
        assertThat(next()).isEqualTo(new Ended(1, null));
        full = true;
        save(2, false);
        writes.release(1);
        for (int begun = 0; begun < 4; ) {
            begun += "write".equals(deeds.poll(10, TimeUnit.SECONDS)) ? 1 : 0;
        }
        assertThat(folder.resolve("nodes.conf.bak.tmp")).as("the mark of an outdated copy").exists();
        full = false;
        writes.release(10);
        assertThat(next()).isEqualTo(new Ended(2, null));
        assertThat(copyAtNextSave()).isEqualTo("generation 2");
    }

    @Test
    void aWitnessDoesNotStartWithSlotsOrWithAPrimary() throws IOException {
        String file = """
                %s 127.0.0.1:7000@17000 myself,%%s
                %s 127.0.0.1:7001@17001 master - 0 0 2 connected 1
                vars currentEpoch 2 lastVoteEpoch 0
                """.formatted("a".repeat(40), "b".repeat(40));
        GossipSettings witness = BusNode.settings(15000, 7000, 17000, true);
        for (String role : List.of("master - 0 0 1 connected 0", "slave " + "b".repeat(40) + " 0 0 2 connected")) {
            Files.writeString(folder.resolve("nodes.conf"), file.formatted(role));
            assertThatIOException().isThrownBy(() -> store.load(witness, new Random(1)))
                    .withMessageStartingWith("cluster-witness yes needs a node without slots and without a primary");
        }
        Files.writeString(folder.resolve("nodes.conf"), file.formatted("master - 0 0 1 connected"));
        assertThat(store.load(witness, new Random(1)).myself().hex()).isEqualTo("a".repeat(40));
    }
}
