package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The heap that {@code bin/granary-server} chooses, with the files of Linux in a folder. */
class HeapSizeTest {

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            a machine              | 8  | 0::/user.slice              | user.slice/memory.max               | max                 | 2048
            a large machine        | 64 | 0::/                        | memory.max                          | max                 | 4096
            a container            | 8  | 0::/                        | memory.max                          | 268435456           | 64
            a tiny container       | 8  | 0::/                        | memory.max                          | 134217728           | 48
            a unit of systemd      | 8  | 0::/system.slice/g.service  | system.slice/g.service/memory.max   | 2147483648          | 512
            a unit with MemoryHigh | 8  | 0::/system.slice/g.service  | system.slice/g.service/memory.high  | 1073741824          | 256
            a slice of systemd     | 8  | 0::/system.slice/g.service  | system.slice/memory.max             | 1073741824          | 256
            a container, version 1 | 8  | 4:memory:/docker/1f         | memory/memory.limit_in_bytes        | 536870912           | 128
            a unit, version 1      | 8  | 4:cpu,memory:/g.service     | memory/g.service/memory.limit_in_bytes | 536870912        | 128
            a task of ECS          | 8  | 4:memory:/ecs/task/1f       | memory/memory.stat | hierarchical_memory_limit 536870912  | 128
            no limit, version 1    | 8  | 4:memory:/                  | memory/memory.limit_in_bytes        | 9223372036854771712 | 2048
            """)
    void theHeapIsAQuarterOfTheMemory(String place, long machineGb, String group, String file, String limit, String heapMb,
            @TempDir Path root) throws IOException {
        write(root.resolve("proc/meminfo"), "MemTotal:       " + (machineGb << 20) + " kB\nMemFree:        1 kB");
        write(root.resolve("proc/self/cgroup"), "9:name=systemd:/\n" + group);
        write(root.resolve("sys/fs/cgroup").resolve(file), limit);
        Process shell = new ProcessBuilder("sh", "-euc", ". ../bin/memory.sh; memory_of \"$0\"; heap_of 1", root.toString())
                .redirectErrorStream(true).start();
        assertThat(shell.getInputStream()).as(place).hasContent(heapMb);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0::/db.slice/g.service   | sys/fs/cgroup/db.slice/g.service
            0::/                     | sys/fs/cgroup
            4:memory:/g.service 0::/ | sys/fs/cgroup/memory/g.service
            0::/ 4:memory:/docker/1f | sys/fs/cgroup/memory
            """)
    void theNodeLearnsItsOwnGroupAlsoWithoutALimit(String lines, String group, @TempDir Path root) throws IOException {
        write(root.resolve("proc/self/cgroup"), lines.replace(' ', '\n'));
        Files.createDirectories(root.resolve(group));
        Process shell = new ProcessBuilder("sh", "-euc", ". ../bin/memory.sh; memory_of \"$0\"; echo \"$control_group\"", root.toString())
                .redirectErrorStream(true).start();
        assertThat(shell.getInputStream()).hasContent(root.resolve(group).toString());
    }

    @ParameterizedTest
    @CsvSource({"2, 65536, 16", "8, 65536, 32", "64, 65536, 64", "64, 4096, 32", "64, 256, 16"})
    void theYoungGenerationGrowsWithTheCoresIfThereIsMemory(String cores, String memoryMb, String youngMb) throws IOException {
        Process shell = new ProcessBuilder("sh", "-euc", ". ../bin/memory.sh; memory=$0; young_of $1", memoryMb, cores).start();
        assertThat(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8)).isEqualTo(youngMb + "\n");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            8192 | 0                    | always [madvise] never | 2097152   | 200 -XX:+UseTransparentHugePages
            2048 | 2147483648           | [always] madvise never | 2097152   | 200 -XX:+UseTransparentHugePages
            8192 | 18446744073709551615 | always madvise [never] | 2097152   | 200
            8192 | 0                    | [always] madvise never | 536870912 | 200
            8192 | 0                    |                        |           | 200
            8192 | 268435456            | [always] madvise never | 2097152   | 100
            1024 | 8589934592           | [always] madvise never | 2097152   | 100
            """)
    void onlyALargeNodeTradesMemoryForTime(String memoryMb, String limit, String modes, String pageBytes, String options,
            @TempDir Path root) throws IOException {
        if (modes != null) {
            write(root.resolve("sys/kernel/mm/transparent_hugepage/enabled"), modes);
            write(root.resolve("sys/kernel/mm/transparent_hugepage/hpage_pmd_size"), pageBytes);
        }

        Process shell = new ProcessBuilder("sh", "-euc", ". ../bin/memory.sh; memory=$0; tuning_of \"$@\"", memoryMb, limit,
                root.toString()).redirectErrorStream(true).start();

        assertThat(shell.getInputStream()).hasContent("-XX:FreqInlineSize=" + options);
    }

    private static void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text + "\n");
    }
}
