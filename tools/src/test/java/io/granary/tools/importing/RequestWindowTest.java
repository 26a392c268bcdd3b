package io.granary.tools.importing;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RequestWindowTest {

    private final RequestWindow window = new RequestWindow();

    private void read(int keys, long length) {
        IntStream.range(0, keys).forEach(_ -> window.add(length));
    }

    @Test
    void growsWithTheNumberOfSmallValues() {
        assertThat(window.keys()).isEqualTo(8);
        read(20, 100);
        assertThat(window.keys()).isEqualTo(20);
        read(1000, 100);
        assertThat(window.keys()).isEqualTo(256);
        window.reset();
        assertThat(window.keys()).isEqualTo(8);
    }

    @Test
    void shrinksAfterALargeValue() {
        read(1000, 100);
        read(1, 100_000_000);
        assertThat(window.keys()).isEqualTo(8);
    }
}
