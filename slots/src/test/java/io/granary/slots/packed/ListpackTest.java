package io.granary.slots.packed;

import static io.granary.slots.memory.Layouts.BYTE;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Layouts;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ListpackTest {

    /** Each encoding at its limits, and names that differ only at their beginning. */
    private static final List<String> NAMES = List.of(
            "", "a", "abc", "abcd", "xbcd", "one:name", "two:name", "s".repeat(63), "s".repeat(64), "s".repeat(126), "s".repeat(4095),
            "s".repeat(4096), "0", "127", "128", "-4096", "4096", "32768", "8388608", "2147483648", "-9223372036854775808", "007");

    private final MemorySegment memory = Arena.ofAuto().allocate(1 << 15);

    @Test
    void aSearchFindsEachNameAndSkipsEqualValues() {
        List<Long> places = new ArrayList<>();
        long at = Listpack.first(0);
        for (int i = 0; i < NAMES.size(); i++) {
            places.add(at);
            at = write(NAMES.get((i + 1) % NAMES.size()), write(NAMES.get(i), at));
        }
        Listpack.writeEnd(memory, at);

        assertThat(NAMES.stream().map(this::find)).containsExactlyElementsOf(places);
        assertThat(List.of("b", "abce", "six:name", "s".repeat(62), "s".repeat(65), "7")).allMatch(name -> find(name) == -1);
    }

    @Test
    void aSearchFindsAShortStringWithTheHeaderOfALongOne() {
        byte[] element = {(byte) 0xE0, 4, 'n', 'a', 'm', 'e', 6};
        MemorySegment.copy(element, 0, memory, BYTE, Listpack.first(0), element.length);
        Listpack.writeEnd(memory, write("value", Listpack.first(0) + element.length));

        assertThat(find("name")).isEqualTo(Listpack.first(0));
    }

    private long write(String text, long at) {
        return Listpack.write(bytes(text), 0, text.length(), memory, at);
    }

    private long find(String name) {
        return Listpack.find(memory, Listpack.first(0), 2, bytes(name), 0, name.length());
    }

    private static MemorySegment bytes(String text) {
        return Layouts.nativeCopy(text.getBytes(StandardCharsets.US_ASCII));
    }

    @Test
    void theNumberOfElementsIsRightAlsoIfTheHeaderCannotHoldIt() {
        for (int count = 65_534; count <= 65_536; count++) {
            try (NativeBytes bytes = new NativeBytes()) {
                ListpackBuilder builder = new ListpackBuilder(bytes);
                for (int i = 0; i < count; i++) {
                    builder.add(1);
                }
                builder.end();
                assertThat(Listpack.isValid(bytes.segment(), 0, bytes.length())).isTrue();
                assertThat(Listpack.count(bytes.segment(), 0)).isEqualTo(count);
            }
        }
    }
}
