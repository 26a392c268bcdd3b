package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SavedStateTest {

    @Test
    void aBackupLeavesOutTheLoginOfAPair() throws IOException {
        SharedDocument document = SharedDocument.of(Stream.of("ann", SharedUsers.PAIR)
                .map(name -> new SharedEntry(SharedKind.USER.word(), name, new Stamp(1, 1), List.of("on nopass"))).toList());
        assertThat(SavedState.parse(DocumentText.of(document)).users()).containsOnlyKeys("ann");
    }
}
