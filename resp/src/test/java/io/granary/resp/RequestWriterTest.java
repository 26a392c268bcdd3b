package io.granary.resp;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.junit.jupiter.api.Test;

class RequestWriterTest {

    private final ByteArrayOutputStream written = new ByteArrayOutputStream();
    private final RequestWriter<RuntimeException> writer =
            new RequestWriter<>(bytes -> written.writeBytes(bytes.toArray(ValueLayout.JAVA_BYTE)));

    @Test
    void allKindsOfArgumentsGiveTheBytesOfTheEncoder() {
        writer.begin(6, "RPUSH", "cl\u00e9");
        writer.argument(-17);
        writer.argument(new byte[0]);
        writer.argument(MemorySegment.ofArray(new byte[] {'a', '\r', '\n', 'b'}).asSlice(1));
        writer.beginArgument(1);
        written.write('z');
        writer.endArgument();

        assertThat(written.toByteArray()).isEqualTo(RequestEncoder.encode("RPUSH", "cl\u00e9", "-17", "", "\r\nb", "z"));
    }

    @Test
    void aKeptBeginningIsCompletedByTheRemainingArguments() {
        written.writeBytes(RequestWriter.beginning(3, "SET", "key"));
        writer.argument("value");

        assertThat(written.toByteArray()).isEqualTo(RequestEncoder.encode("SET", "key", "value"));
    }
}
