package io.granary.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class KeyChoiceTest {

    @Test
    void theProgressOfAFollowedServerIsNotRestored() {
        assertThat(contains("__granary:following:{06S}")).isFalse();
        assertThat(contains("__granary:indexes")).isTrue();
        assertThat(contains("__granary:followers")).isTrue();
    }

    private static boolean contains(String key) {
        return KeyChoice.ALL.contains(0, key.getBytes(StandardCharsets.UTF_8));
    }
}
