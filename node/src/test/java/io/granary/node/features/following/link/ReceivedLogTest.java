package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.system.Signal;
import io.granary.persistence.disk.FileDisk;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReceivedLogTest {

    /** More than one file holds. */
    private static final int PIECE_BYTES = 40 << 20;

    @TempDir
    private Path directory;

    @Test
    void whatHasArrivedCanBeReadFromEachOffset() throws IOException {
        try (ReceivedLog log = new ReceivedLog(new Directory(new FileDisk(), directory), 1000, new Signal())) {
            log.append(ByteBuffer.wrap(new byte[] {1, 2, 3, 4}));
            ByteBuffer read = ByteBuffer.allocate(10);
            assertThat(log.read(1002, read)).isEqualTo(2);
            assertThat(read.flip()).isEqualTo(ByteBuffer.wrap(new byte[] {3, 4}));
            assertThat(log.read(1004, read.clear())).as("the end").isZero();
            assertThat(log.end()).isEqualTo(1004);
        }
    }

    @Test
    void requestsThatChangeNoDataDoNotMoveTheEndOfTheChanges() throws IOException {
        byte[] change = RequestEncoder.encode("SET", "GETACK", "7");
        try (ReceivedLog log = new ReceivedLog(new Directory(new FileDisk(), directory), 0, new Signal())) {
            log.append(ByteBuffer.wrap(change));
            log.append(ByteBuffer.allocate(1000).put(RequestEncoder.encode("REPLCONF", "GETACK", "1234567"))
                    .put(RequestEncoder.encode("PING")).put(RequestEncoder.encode("REPLCONF", "GETACK", "*")).flip());

            assertThat(log.changesEnd()).isEqualTo(change.length);
        }
    }

    @Test
    @Tag("system")
    void filesThatAreNoLongerNeededAreDeleted() throws IOException {
        try (ReceivedLog log = new ReceivedLog(new Directory(new FileDisk(), directory), 0, new Signal())) {
            for (int i = 0; i < 4; i++) {
                log.append(ByteBuffer.allocate(PIECE_BYTES));
            }
            assertThat(files()).isEqualTo(2);
            log.deleteTo(PIECE_BYTES);
            assertThat(files()).as("the offset is in the first file").isEqualTo(2);
            log.deleteTo(3L * PIECE_BYTES);
            assertThat(files()).isEqualTo(1);
            assertThat(log.read(3L * PIECE_BYTES, ByteBuffer.allocate(10))).isEqualTo(10);
            assertThatThrownBy(() -> log.read(0, ByteBuffer.allocate(10))).hasMessageContaining("deleted");
        }
        assertThat(files()).isZero();
    }

    @Test
    void anAbandonedLogLeavesTheFilesOfTheNextOneAlone() throws IOException {
        Directory files = new Directory(new FileDisk(), directory);
        ReceivedLog former = new ReceivedLog(files, 0, new Signal());
        former.append(ByteBuffer.wrap(new byte[] {1}));
        former.close();
        try (ReceivedLog next = new ReceivedLog(files, 0, new Signal())) {
            next.append(ByteBuffer.wrap(new byte[] {2}));
            former.close();

            assertThatThrownBy(() -> former.read(0, ByteBuffer.allocate(1))).hasMessageContaining("abandoned");
            assertThat(next.read(0, ByteBuffer.allocate(1))).isEqualTo(1);
        }
    }

    private long files() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.count();
        }
    }
}
