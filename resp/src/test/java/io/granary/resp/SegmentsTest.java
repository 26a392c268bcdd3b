package io.granary.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatIndexOutOfBoundsException;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;

/** Direct access has the results and the bounds of checked access. */
class SegmentsTest {
    @Test
    void testsNoticeAnAccessToFreedMemory() {
        Arena arena = Arena.ofShared();
        MemorySegment freed = arena.allocate(Long.BYTES);
        arena.close();
        assertThatIllegalStateException().isThrownBy(() -> Segments.getLong(freed, 0));
    }

    @Test
    void checkedAccessStaysWithinTheBounds() {
        checkAll();
    }

    @Test
    void directAccessStaysWithinTheBounds() throws IOException, InterruptedException {
        Process direct = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(), "--sun-misc-unsafe-memory-access=allow",
                "-Dgranary.direct-access=true", "-cp", System.getProperty("java.class.path"), SegmentsTest.class.getName())
                .redirectErrorStream(true).start();
        String printed = new String(direct.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(direct.waitFor()).as(printed).isZero();
    }

    /** Runs with the options of a server. */
    public static void main(String[] arguments) {
        // only a direct access gets past this check
        Segments.setByte(Arena.ofAuto().allocate(1).asReadOnly(), 0, (byte) 1);
        checkAll();
    }

    private static void checkAll() {
        for (MemorySegment bytes : List.of(Arena.ofAuto().allocate(32).asSlice(3, 15), MemorySegment.ofArray(new byte[15]))) {
            checkValues(bytes);
            checkBounds(Byte.BYTES, at -> Segments.getByte(bytes, at), at -> Segments.setByte(bytes, at, (byte) 0));
            checkBounds(Short.BYTES, at -> Segments.getShort(bytes, at), at -> Segments.setShort(bytes, at, (short) 0));
            checkBounds(Integer.BYTES, at -> Segments.getInt(bytes, at), at -> Segments.setInt(bytes, at, 0));
            checkBounds(Long.BYTES, at -> Segments.getLong(bytes, at), at -> Segments.setLong(bytes, at, 0));
            checkBounds(5, at -> Segments.copy(bytes, at, bytes, 0, 5), at -> Segments.copy(bytes, 0, bytes, at, 5));
            checkBounds(0, at -> Segments.copy(bytes, at, bytes, at, 0), length -> Segments.copy(bytes, 0, bytes, 0, length));
        }
    }

    private static void checkValues(MemorySegment bytes) {
        Segments.setByte(bytes, 0, (byte) 1);
        Segments.setShort(bytes, 1, (short) 0x0302);
        Segments.setInt(bytes, 3, 0x07060504);
        Segments.setLong(bytes, 7, 0x0F0E0D0C0B0A0908L);
        Segments.copy(bytes, 0, bytes, 1, 14);
        assertThat(bytes.toArray(ValueLayout.JAVA_BYTE)).containsExactly(1, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14);
        long[] read = {Segments.getByte(bytes, 2), Segments.getShort(bytes, 2), Segments.getInt(bytes, 2), Segments.getLong(bytes, 2)};
        assertThat(read).containsExactly(2, 0x0302, 0x05040302, 0x0908070605040302L);
    }

    private static void checkBounds(int width, LongConsumer... accesses) {
        for (LongConsumer access : accesses) {
            access.accept(15 - width);
            for (long outside : new long[] {Long.MIN_VALUE, -1, 16 - width, Long.MAX_VALUE}) {
                assertThatIndexOutOfBoundsException().isThrownBy(() -> access.accept(outside));
            }
        }
    }
}
