package io.granary.node.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.slots.SlotSet;
import io.granary.slots.command.NameFilter;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SlotQuestionTest {

    @Test
    void theTextKeepsAnyListOfPatterns() {
        for (List<String> patterns : List.of(List.<String>of(), List.of(""), List.of("*"), List.of("a,~ \u00ff*", "b"))) {
            SlotQuestion read = SlotQuestion.of(new SlotQuestion(SlotSet.of(7), true, NameFilter.of(patterns)).toString());
            assertThat(read.readable().patterns()).isEqualTo(patterns);
            assertThat(read.slots()).isEqualTo(SlotSet.of(7));
            assertThat(read.imported()).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"7~61", "7~6,", "7~xx,", "x~61,"})
    void aMalformedTextIsRefused(String text) {
        assertThatThrownBy(() -> SlotQuestion.of(text)).isSameAs(SlotQuestion.INVALID);
    }
}
