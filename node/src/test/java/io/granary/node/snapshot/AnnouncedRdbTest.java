package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class AnnouncedRdbTest {

    private static String field(String name, String value) {
        return "\u00fa" + (char) name.length() + name + (char) value.length() + value;
    }

    /** Also checks that no byte is lost. */
    private static long announced(String rdb) throws IOException {
        byte[] bytes = rdb.getBytes(StandardCharsets.ISO_8859_1);
        try (AnnouncedRdb source = new AnnouncedRdb(Channels.newChannel(new ByteArrayInputStream(bytes)))) {
            assertThat(Channels.newInputStream(source).readAllBytes()).isEqualTo(bytes);
            return source.memoryBytes();
        }
    }

    @Test
    void theSizeIsReadFromTheFirstFields() throws IOException {
        assertThat(announced("REDIS0010" + field("used-mem", "5000000000") + field("other", "x").repeat(100))).isEqualTo(5_000_000_000L);
    }

    @Test
    void aMissingOrInvalidSizeIsUnknown() throws IOException {
        assertThat(announced("REDIS0010\u00ff")).isEqualTo(AnnouncedRdb.UNKNOWN);
        assertThat(announced("REDIS0010" + field("used-mem", "-1"))).isEqualTo(AnnouncedRdb.UNKNOWN);
        assertThat(announced("REDIS0010" + field("used-mem", Long.toString(Long.MAX_VALUE)))).isEqualTo(AnnouncedRdb.UNKNOWN);
        assertThat(announced("no RDB")).isEqualTo(AnnouncedRdb.UNKNOWN);
    }
}
