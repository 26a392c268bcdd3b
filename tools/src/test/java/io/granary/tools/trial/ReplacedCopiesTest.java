package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A few bytes of a file or a stream can leave more garbage than the node has memory, and faster than housekeeping frees it. */
@Tag("system")
class ReplacedCopiesTest {

    private static String encoded(String request) {
        return new String(RequestEncoder.encode(request.split(" ", -1)), StandardCharsets.US_ASCII);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReplayFreesTheValuesThatItsCopiesReplace(boolean inParallel, @TempDir Path directory) throws IOException {
        try (LimitedNode node = new LimitedNode(directory, 256L << 20, inParallel ? "parallel-apply-bytes=200" : "cluster-enabled=no")) {
            Path files = Files.createDirectory(node.directory().resolve("appendonlydir"));
            Files.writeString(files.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.incr.aof seq 1 type i\n");
            String copy = encoded("COPY {k}list {k}copy REPLACE");
            Files.writeString(files.resolve("appendonly.aof.1.incr.aof"), encoded("RPUSH {k}list " + "x".repeat(1000)).repeat(20_000)
                    + copy.repeat(20) + (encoded("MULTI") + encoded("SELECT 0") + copy + encoded("EXEC")).repeat(20)
                    + (encoded("BF.RESERVE {k}filter 0.01 10000000") + encoded("UNLINK {k}filter")).repeat(40));

            node.start(false);

            assertThat(node.ask("DBSIZE").text()).isEqualTo("2");
            assertThat(node.excessBytes()).isNegative();
        }
    }
}
