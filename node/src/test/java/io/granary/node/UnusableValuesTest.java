package io.granary.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.embedded.NodePorts;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node that cannot use a value does not start, and its message names the directive or the value. */
@Tag("system")
final class UnusableValuesTest {

    @TempDir
    private Path folder;

    /** Templates whose variable was empty or unknown, folders instead of files, and folders that do not exist. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            cluster-config-file | ''           | cluster-config-file
            cluster-config-file | .            | cluster-config-file
            cluster-config-file | missing/file | cluster-config-file
            cluster-config-file | a\\0b        | A path can't contain a null byte
            unixsocket          | missing/file | missing/file
            unixsocket          | a\\0b        | A path can't contain a null byte
            aclfile             | ${NAME}      | ${NAME}
            aclfile             | .            | opening file
            pidfile             | a\\0b        | A path can't contain a null byte
            logfile             | .            | log file
            dbfilename          | ''           | dbfilename
            dbfilename          | .            | RDB file
            appendfilename      | a\\0b        | appendfilename
            """)
    void theMessageNamesTheDirectiveOrTheValue(String directive, String value, String named) {
        assertThat(refusal(directive, value.replace("\\0", "\0"))).contains(named);
    }

    private String refusal(String directive, String value) {
        Node node = null;
        try {
            Configuration configuration = Configuration.of("--bind", "127.0.0.1", "--port", Integer.toString(NodePorts.next()),
                    "--dir", folder.toString(), "--cluster-enabled", "yes", "--" + directive, value);
            node = new Node(configuration, NodeLog.silent(), Surroundings.MACHINE, new Shutdown());
            node.start();
            return "accepted";
        } catch (StartFailure refused) {
            return refused.getMessage();
        } catch (IllegalArgumentException refused) {
            // what Configuration makes of a refusal
            return String.valueOf(refused.getCause() == null ? refused : refused.getMessage());
        } finally {
            if (node != null) {
                node.stop();
            }
        }
    }
}
