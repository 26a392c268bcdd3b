package io.granary.node.warmup;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The limits that leave the rehearsal out, with the files of Linux in a folder. */
class SystemLimitsTest {

    @TempDir
    private Path root;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            proc/self/limits                      | Max data size      unlimited   unlimited  bytes     |
            proc/self/limits                      | Max data size      3000000000  unlimited  bytes     | ulimit -d
            proc/self/limits                      | Max address space  3000000000  unlimited  bytes     | ulimit -v
            proc/sys/vm/overcommit_memory         | 1                                                   |
            proc/sys/vm/overcommit_memory         | 2                                                   | overcommit_memory
            proc/self/limits                      | Max processes      124         4096       processes |
            proc/self/limits                      | Max processes      123         4096       processes | ulimit -u
            sys/fs/cgroup/pod/pids.max            | max                                                 |
            sys/fs/cgroup/pod/pids.max            | 94                                                  |
            sys/fs/cgroup/pod/pids.max            | 93                                                  | pids.max
            sys/fs/cgroup/pids/version-1/pids.max | 50                                                  | pids.max
            """)
    void aTightLimitIsNamed(String file, String line, String reason) throws IOException {
        write("proc/loadavg", "0.10 0.20 0.30 2/960 4711");
        write("proc/self/status", "Uid:\t1000\t1000\nThreads:\t20");
        write("proc/1/status", "Uid:\t0\t0\nThreads:\t900");
        write("proc/20/status", "Uid:\t1000\t1000\nThreads:\t20");
        write("proc/30/status", "Uid:\t1000\t1000\nThreads:\t40");
        write("proc/self/cgroup", "5:pids:/version-1\n0::/pod/node");
        write("sys/fs/cgroup/pod/pids.current", "30");
        write(file, line);
        if (reason == null) {
            assertThatCode(new SystemLimits(root)::requireCapacity).doesNotThrowAnyException();
        } else {
            assertThatThrownBy(new SystemLimits(root)::requireCapacity).hasMessageContaining(reason);
        }
    }

    @Test
    void aSystemWithoutTheseFilesHasNoLimits() {
        assertThatCode(new SystemLimits(root)::requireCapacity).doesNotThrowAnyException();
    }

    private void write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), text + "\n");
    }
}
