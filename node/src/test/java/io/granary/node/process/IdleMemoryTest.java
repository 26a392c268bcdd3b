package io.granary.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Machine;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Fills the heap of a separate process, which then has to give the memory back. */
@Timeout(60)
@EnabledOnOs(OS.LINUX)
@Tag("system")
class IdleMemoryTest {

    private static final int MB = 1 << 20;

    /** The main class of the process. It ends with success as soon as its resident memory has fallen by so many megabytes. */
    static final class Main {
        private static final int OBJECT_BYTES = 10_000;

        private Main() { }

        public static void main(String[] arguments) {
            long expected = Long.parseLong(arguments[1]) * MB;
            Server.Factory factory = (Configuration _, NodeLog _, Shutdown shutdown) -> new Server() {
                @Override
                public void start(Runnable listening) {
                    fill(arguments[0]);
                    long before = Machine.residentBytes();
                    listening.run();
                    Thread.ofPlatform().daemon().start(() -> {
                        while (Machine.residentBytes() > before - expected) {
                            if (!arguments[0].equals("busy")) {
                                pause();
                            }
                        }
                        shutdown.request(Shutdown.Wish.of("", () -> { }));
                    });
                }

                @Override
                public boolean conclude(Shutdown.Wish wish) {
                    return true;
                }

                @Override
                public void stop() {
                    // nothing runs
                }
            };
            System.exit(new ServerProcess(factory, System.out, System.err, 200).run("--port", "1"));
        }

        /** Leaves garbage behind: more than the young generation holds, or garbage that has reached the old generation. */
        private static void fill(String generation) {
            boolean young = generation.equals("young");
            List<byte[]> objects = new ArrayList<>();
            for (int i = 0; i < (generation.equals("busy") ? 200 : 100) * MB / OBJECT_BYTES; i++) {
                if (young) {
                    objects.clear();
                }
                objects.add(new byte[OBJECT_BYTES]);
            }
            System.out.println(objects.size() + " objects were in use at the end");
        }

        private static void pause() {
            try {
                TimeUnit.MILLISECONDS.sleep(100);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** The main class of a process that is idle by its CPU time. It fails if it collects its garbage at the wrong time. */
    static final class LightLoad {

        private LightLoad() { }

        public static void main(String[] arguments) {
            AtomicLong commands = new AtomicLong();
            AtomicBoolean busyScript = new AtomicBoolean();
            IdleMemory memory = new IdleMemory(TimeUnit.HOURS.toMillis(1), commands::get, busyScript::get);
            memory.look();
            Main.fill(arguments[0]);
            long before = fullCollections();
            commands.incrementAndGet();
            memory.look();
            assertThat(fullCollections()).as("with clients").isEqualTo(before);
            memory.look();
            assertThat(fullCollections()).as("without clients").isEqualTo(before + 1);
            // less than a busy node tolerates, but more than half of this heap
            Arrays.fill(new byte[120 * MB], (byte) 1);
            before = fullCollections();
            for (boolean busy : List.of(false, true, true, false)) {
                assertThat(fullCollections()).as("while a script may hold the bytes").isEqualTo(before);
                busyScript.set(busy);
                commands.incrementAndGet();
                memory.look();
            }
            assertThat(fullCollections()).as("before a request finds the heap full").isEqualTo(before + 1);
        }

        private static long fullCollections() {
            return ManagementFactory.getGarbageCollectorMXBeans().stream().filter(bean -> bean.getName().equals("MarkSweepCompact"))
                    .findFirst().orElseThrow().getCollectionCount();
        }
    }

    /** The main class of a process that requests a young collection. */
    static final class EarlyCollection {

        private EarlyCollection() { }

        public static void main(String[] arguments) {
            MemoryMeter meter = new ProcessMemory();
            meter.collectYoung();
            assertThat(meter.pauses().stream().mapToLong(MemoryMeter.Pauses::count).sum()).isPositive();
            assertThat(LightLoad.fullCollections()).isZero();
        }
    }

    @Test
    void aYoungCollectionCanBeRequested() throws IOException, InterruptedException {
        run(EarlyCollection.class, "young", 0);
    }

    private static void awaitLessMemory(String generation, int megabytes) throws IOException, InterruptedException {
        run(Main.class, generation, megabytes);
    }

    private static void run(Class<?> main, String generation, int megabytes) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(ProcessHandle.current().info().command().orElseThrow(),
                "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xms40m", "-Xmn32m", "-Xmx256m",
                "-XX:MinHeapFreeRatio=10", "-XX:MaxHeapFreeRatio=30", "-XX:-ShrinkHeapInSteps",
                "--enable-native-access=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
                main.getName(), generation, Integer.toString(megabytes)).redirectErrorStream(true).start();
        try {
            if (process.waitFor(40, TimeUnit.SECONDS)) {
                assertThat(process.exitValue()).as(() -> read(process)).isZero();
            } else {
                throw new AssertionError("the process did not give back " + megabytes + " MB");
            }
        } finally {
            process.destroyForcibly();
        }
    }

    private static String read(Process process) {
        try {
            return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException failure) {
            return failure.toString();
        }
    }

    /** Otherwise the garbage would grow to a quarter of the machine. */
    @Test
    void aBusyProcessCollectsMuchGarbage() throws IOException, InterruptedException {
        awaitLessMemory("busy", 100);
    }

    @Test
    void anIdleProcessGivesBackTheFreePagesOfTheYoungGeneration() throws IOException, InterruptedException {
        awaitLessMemory("young", 15);
    }

    @Test
    void aLightlyLoadedProcessPostponesTheFullCollectionUntilItsClientsRest() throws IOException, InterruptedException {
        run(LightLoad.class, "old", 0);
    }

    @Test
    void anIdleProcessCollectsTheGarbageOfAPastLoad() throws IOException, InterruptedException {
        awaitLessMemory("old", 80);
    }
}
