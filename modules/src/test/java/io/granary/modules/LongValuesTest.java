package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Long values neither fill the small heap nor keep other clients waiting. */
@Tag("system")
class LongValuesTest {

    private static final int MEGABYTE = 1 << 20;
    private static final int SECONDS_MAX = 60;

    private static Frame ask(InProcess server, String... arguments) {
        return server.ask(Stream.of(arguments).map(argument -> argument.getBytes(StandardCharsets.ISO_8859_1)).toList());
    }

    private static List<String> texts(Frame reply) {
        return reply.items().stream().map(Frame::text).toList();
    }

    /** A search that began again at each byte would take minutes. */
    @Test
    @Timeout(value = SECONDS_MAX, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aTextIsFoundInOnePassThroughTheElement() {
        try (InProcess server = WithModules.server(false, 0)) {
            String wanted = "a".repeat(MEGABYTE / 2) + "b";
            ask(server, "ARSET", "array", "0", "a".repeat(2 * MEGABYTE), "a".repeat(MEGABYTE) + "bc", "aaab");
            assertThat(texts(ask(server, "ARGREP", "array", "-", "+", "MATCH", wanted))).containsExactly("1");
            assertThat(texts(ask(server, "ARGREP", "array", "-", "+", "MATCH", "AAB", "NOCASE"))).containsExactly("1", "2");
            assertThat(ask(server, "ARGREP", "array", "-", "+", "MATCH", wanted, "MATCH", wanted).text())
                    .isEqualTo("ERR predicates are too long, maximum is 1048576 bytes");
        }
    }

    @Test
    void noCursorContainsALongName() {
        try (InProcess server = WithModules.server(false, 0)) {
            String name = "b".repeat(MEGABYTE + 1);
            ask(server, "PHMSET", "paths", "a", "FIELDS", "1", "f", "v", name, "FIELDS", "1", "f", "v", "c", "FIELDS", "1", "f", "v",
                    "d", "FIELDS", "1", "f", "v");
            List<Frame> first = ask(server, "PHPATHSCAN", "paths", "0", "COUNT", "1").items();
            assertThat(texts(first.getLast())).containsExactly("a");
            List<Frame> second = ask(server, "PHPATHSCAN", "paths", first.getFirst().text(), "COUNT", "1").items();
            assertThat(texts(second.getLast())).containsExactly(name, "c");
            List<Frame> last = ask(server, "PHPATHSCAN", "paths", second.getFirst().text(), "COUNT", "1").items();
            assertThat(texts(last.getLast())).containsExactly("d");
            assertThat(last.getFirst().text()).isEqualTo("0");
        }
    }

    @Test
    void aFilterDoesNotReadLongAttributes() {
        try (InProcess server = WithModules.server(false, 0)) {
            ask(server, "VADD", "set", "VALUES", "1", "1", "short", "SETATTR", "{\"a\":[1,2],\"b\":\"x\"}");
            ask(server, "VADD", "set", "VALUES", "1", "1", "long", "SETATTR",
                    "{\"a\":[1" + ",2".repeat(MEGABYTE / 2) + "],\"b\":\"x" + "y".repeat(MEGABYTE) + "\",\"c\":1}");
            assertThat(texts(ask(server, "VSIM", "set", "ELE", "short", "FILTER", "2 in .a"))).containsExactly("short");
            assertThat(texts(ask(server, "VSIM", "set", "ELE", "short", "FILTER", ".b != 'z'"))).containsExactly("short");
            assertThat(texts(ask(server, "VSIM", "set", "ELE", "short", "FILTER", ".c == 1"))).containsExactly("long");
        }
    }
}
