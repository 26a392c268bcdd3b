package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup holds the libraries of functions. */
@Tag("system")
class FunctionsInBackupTest extends EmbeddedStories {

    private static final String LIBRARY = "#!lua name=l\nredis.register_function('answer', function() return 'old' end)";

    @Test
    void areLoadedIntoAllPrimaries(@TempDir Path folder) throws IOException {
        cluster = EmbeddedCluster.start(2, "--repl-diskless-sync-delay", "0");
        String any = cluster.node(0).address();
        tell(0, "FUNCTION", "LOAD", LIBRARY);
        Run.expecting(0, "backup", any, folder.toString());
        tell(0, "FUNCTION", "FLUSH");

        assertThat(Run.expecting(0, "restore", any, folder.toString()).out()).contains("1 library of functions");
        assertThat(tell(0, "FCALL", "answer", "0")).isEqualTo("old");
        assertThat(tell(1, "FCALL", "answer", "0")).isEqualTo("old");
    }

    @Test
    void replaceOthersOnlyWhenToldTo(@TempDir Path folder) throws IOException {
        cluster = EmbeddedCluster.start(1, "--repl-diskless-sync-delay", "0");
        String any = cluster.node(0).address();
        tell(0, "FUNCTION", "LOAD", LIBRARY);
        Run.expecting(0, "backup", any, folder.toString());
        Run.expecting(0, "restore", any, folder.toString());
        tell(0, "FUNCTION", "LOAD", "REPLACE", LIBRARY.replace("old", "new"));

        for (int i = 0; i < 2; i++) {
            assertThat(Run.expecting(1, "restore", any, folder.toString()).err()).contains("Library 'l' already exists");
        }
        assertThat(tell(0, "FCALL", "answer", "0")).isEqualTo("new");
        Run.expecting(0, "restore", "--replace", any, folder.toString());
        assertThat(tell(0, "FCALL", "answer", "0")).isEqualTo("old");
    }
}
