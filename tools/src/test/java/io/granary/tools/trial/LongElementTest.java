package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A {@link LimitedNode} has accepted elements of each kind that are longer than its free memory is now. */
class LongElementTest {

    @Test
    @Tag("soak")
    void aFullNodeSavesAndLoadsThem(@TempDir Path directory) throws IOException {
        try (LimitedNode node = new LimitedNode(directory, "rdbcompression=yes")) {
            node.start(false);
            node.takeAllSlots();
            for (LargeValue value : List.of(
                    LargeValue.LONG_ENTRY, LargeValue.LONG_ELEMENT, LargeValue.LONG_FIELD, LargeValue.STRING, LargeValue.LONG_DOCUMENT)) {
                value.creation(value.name(), false, LargeValue.BYTES)
                        .forEach(request -> assertThat(node.client().ask(request).isError()).isFalse());
            }
            node.awaitUntil(() -> node.info("memory", "mem_budget_log") + node.info("memory", "mem_budget_gaps") < 16 << 20);
            node.ask("MEMORY PURGE");
            node.leaveFree(32 << 20);

            node.ask("BGREWRITEAOF");
            node.awaitUntil(() -> node.ask("INFO persistence").text()
                    .matches("(?s).*aof_rewrite_in_progress:0.*aof_rewrite_scheduled:0.*aof_last_bgrewrite_status:ok.*"));
            node.restart();
        }
    }
}
