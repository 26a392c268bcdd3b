package io.granary.node.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.system.ControlGroup.Limit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class ControlGroupTest {

    @TempDir
    private Path folder;

    @Test
    void theLowestLimitCounts() throws IOException {
        ControlGroup group = new ControlGroup(folder);
        Files.writeString(folder.resolve("memory.max"), "max\n");
        assertThat(group.limitBytes()).isEqualTo(Long.MAX_VALUE);
        Files.writeString(folder.resolve("memory.high"), "3000\n");
        assertThat(group.limitBytes()).isEqualTo(3000);
        Files.writeString(folder.resolve("memory.max"), "2000\n");
        assertThat(group.limitBytes()).isEqualTo(2000);
    }

    @Test
    void aFileThatCannotBeReadDoesNotLiftTheLimit() throws IOException {
        Files.createDirectory(folder.resolve("memory.max"));
        ControlGroup group = new ControlGroup(folder);
        assertThat(group.limit(new Limit(2000, group)).bytes()).isEqualTo(2000);
    }

    @Test
    void theLimitMovesBetweenAGroupAndItsParent() throws IOException {
        ControlGroup slice = new ControlGroup(folder);
        ControlGroup unit = new ControlGroup(Files.createDirectory(folder.resolve("unit")));
        assertThat(unit.limit(Limit.NONE)).isEqualTo(Limit.NONE);
        Files.writeString(folder.resolve("memory.max"), "3000\n");
        assertThat(unit.limit(Limit.NONE)).isEqualTo(new Limit(3000, slice));
        Files.writeString(folder.resolve("unit/memory.max"), "2000\n");
        assertThat(unit.limit(Limit.NONE)).isEqualTo(new Limit(2000, unit));
        Files.writeString(folder.resolve("unit/memory.max"), "4000\n");
        assertThat(unit.limit(Limit.NONE)).isEqualTo(new Limit(3000, slice));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theFirstVersionTellsTheLimitOfAHiddenParent() throws IOException {
        ControlGroup container = new ControlGroup(folder);
        Files.writeString(folder.resolve("memory.limit_in_bytes"), "9223372036854771712\n");
        assertThat(container.limit(Limit.NONE)).isEqualTo(Limit.NONE);
        Files.writeString(folder.resolve("memory.stat"), "rss 300\nhierarchical_memory_limit 2000\nhierarchical_memsw_limit 4000\n");
        assertThat(container.limit(Limit.NONE)).isEqualTo(new Limit(2000, container));
    }

    @Test
    void socketsAndOtherProcessesCountButNotTheCacheOfFiles() throws IOException {
        Files.writeString(folder.resolve("memory.stat"), "anon 500\nfile 9000\npagetables 1\nsock 20\nanon_thp 9000\n");
        assertThat(new ControlGroup(folder).usage(100).bytes()).isEqualTo(521);
        assertThat(new ControlGroup(folder).usage(600).bytes()).isEqualTo(621);
    }

    @Test
    void theFilesOfATmpfsCountOnce() throws IOException {
        Files.writeString(folder.resolve("memory.stat"), "anon 500\nfile 9000\nshmem 4000\nshmem_thp 2000\n");
        assertThat(new ControlGroup(folder).usage(100).bytes()).isEqualTo(4500);
        Files.writeString(folder.resolve("memory.stat"), "shmem 3000\ntotal_rss 500\ntotal_shmem 4000\n");
        assertThat(new ControlGroup(folder).usage(100).bytes()).isEqualTo(4500);
    }

    @Test
    void theFirstVersionHasOtherNames() throws IOException {
        Files.writeString(folder.resolve("memory.limit_in_bytes"), "2000\n");
        Files.writeString(folder.resolve("memory.stat"), "cache 9000\nrss 300\ntotal_cache 9000\ntotal_rss 500\n");
        assertThat(new ControlGroup(folder).limitBytes()).isEqualTo(2000);
        assertThat(new ControlGroup(folder).usage(100).bytes()).isEqualTo(500);
    }
}
