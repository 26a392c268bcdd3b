package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.SlotSet;
import io.granary.tools.continuous.Moment.Share;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalTest {

    @TempDir
    private Path folder;

    private void write(long second, long offset) throws IOException {
        new Journal(folder).write(new Moment(second, 0, List.of(new Share("id", offset, SlotSet.ALL))), List.of());
    }

    /** The offsets in the moments next to a second; -1 for none. */
    private List<Long> around(long second) throws IOException {
        Journal.Content content = new Journal(folder).around(Instant.ofEpochSecond(second));
        return List.of(offset(content.before()), offset(content.after()));
    }

    private static long offset(Moment moment) {
        return moment == null ? -1 : moment.shares().getFirst().offset();
    }

    @Test
    void theMomentsNextToASecondAreFound() throws IOException {
        write(10, 100);
        write(11, 110);
        write(13, 130);
        assertThat(around(9)).containsExactly(-1L, 100L);
        assertThat(around(11)).containsExactly(110L, 130L);
        assertThat(around(12)).containsExactly(110L, 130L);
        assertThat(around(99)).containsExactly(130L, -1L);
    }

    @Test
    void aSecondThatComesTwiceHasItsLaterData() throws IOException {
        write(10, 100);
        write(11, 110);
        write(10, 120);
        assertThat(around(10)).containsExactly(120L, 110L);
    }

    @Test
    void aDamagedLineHidesNoOther() throws IOException {
        write(10, 100);
        Path file = folder.resolve("1970-01-01.jsonl");
        Files.write(file, new byte[] {'{', '"', 'a', 't', '"', ':', '1', '1', ',', (byte) 0xFF, 0, '\n'}, StandardOpenOption.APPEND);
        Files.writeString(file, "{\"at\":12,\"lateMs\":0,\"shares\":[{\"log\":\"id\",\"offset\":1,\"slots\":\"99999\"}]}",
                StandardOpenOption.APPEND);
        write(13, 130);
        assertThat(around(11)).containsExactly(100L, 130L);
    }
}
