package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.resp.Frame;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProgressTest {

    @Test
    void aLostWriteFailsEachCheck() {
        Progress writes = new Progress("writes");
        writes.next();
        writes.confirmAppended(new Frame.IntegerFrame(writes.next()));
        writes.check(2);
        writes.check(list("1", "2"));

        assertThatThrownBy(() -> writes.check(1)).hasMessageContaining("LOST");
        assertThatThrownBy(() -> writes.check(list("1"))).hasMessageContaining("LOST");
        assertThatThrownBy(() -> writes.check(list("2", "1"))).hasMessageContaining("element 2");
        writes.next();
        assertThatThrownBy(() -> writes.confirmAppended(new Frame.IntegerFrame(2))).hasMessageContaining("earlier writes");
    }

    private static Frame list(String... elements) {
        return new Frame.Array(Stream.of(elements).<Frame>map(Frame.Bulk::of).toList());
    }
}
