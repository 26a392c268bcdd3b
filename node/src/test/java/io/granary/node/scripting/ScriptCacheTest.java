package io.granary.node.scripting;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.lua.LuaString;
import io.granary.node.system.Digest;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ScriptCacheTest {

    private static final int HEAP_BYTES = 100_000;
    private static final int SCRIPTS = 2000;

    private final ScriptCache cache = new ScriptCache(HEAP_BYTES, new ScriptMemory());

    private static Script script(int number) {
        byte[] text = ("return '" + "x".repeat(number) + "'").getBytes(StandardCharsets.US_ASCII);
        return Script.of(Digest.SHA_1.hex(text), LuaString.of(text), new ScriptMemory());
    }

    @Test
    @Tag("system")
    void loadedScriptsStayHoweverManyThereAre() {
        for (int i = 0; i < SCRIPTS; i++) {
            cache.load(script(i));
            cache.load(script(i));
        }
        assertThat(cache.size()).isEqualTo(SCRIPTS);
        for (int i = 0; i < SCRIPTS; i++) {
            Script script = script(i);
            assertThat(cache.knows(script.name())).isTrue();
            assertThat(Objects.requireNonNull(cache.find(script.name())).text()).isEqualTo(script.text());
        }
        assertThat(cache.evicted()).isZero();
        cache.clear();
        assertThat(cache.size()).isZero();
        assertThat(cache.bytes()).isZero();
        assertThat(cache.find(script(1).name())).isNull();
        cache.load(script(1));
        assertThat(cache.knows(script(1).name())).isTrue();
    }

    @Test
    void scriptsOfEvalMakeRoomForOthers() {
        for (int i = 0; i < SCRIPTS; i++) {
            cache.addEvaluated(script(i));
        }
        assertThat(cache.find(script(0).name())).isNull();
        assertThat(cache.find(script(1500).name())).isNull();
        assertThat(cache.knows(script(SCRIPTS - 1).name())).isTrue();
        assertThat(cache.evicted()).isEqualTo(SCRIPTS - cache.size());
        assertThat(cache.bytes()).isLessThanOrEqualTo(HEAP_BYTES);
        cache.load(script(SCRIPTS - 1));
        assertThat(cache.evicted()).isEqualTo(SCRIPTS - cache.size());
    }

    @Test
    void otherNamesAreUnknown() {
        cache.load(script(1));
        assertThat(cache.knows("abc")).isFalse();
        assertThat(cache.find("g".repeat(40))).isNull();
    }
}
