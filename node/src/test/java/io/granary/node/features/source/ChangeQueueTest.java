package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.sources.SourceDefinition;
import io.granary.sources.SourceSyntaxException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ChangeQueueTest {

    @Test
    void eachSlotGetsItsTurn() throws SourceSyntaxException {
        ChangeQueue queue = new ChangeQueue(SourceDefinition.of(List.of("s", "s:*", "http://127.0.0.1/{1}"), Map.of()), new SlotTags());
        List.of(700, 3, 16_000).forEach(queue::mayHave);
        assertThat(queue.slots(-1)).containsExactly(3, 700, 16_000);
        assertThat(queue.slots(3)).containsExactly(700, 16_000, 3);
        assertThat(queue.slots(16_000)).containsExactly(3, 700, 16_000);
    }
}
