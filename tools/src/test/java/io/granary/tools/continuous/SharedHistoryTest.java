package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.shared.SavedState;
import io.granary.tools.backup.SharedReading;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("system")
class SharedHistoryTest {

    private static SavedState stateWith(Address node, String user) throws IOException {
        try (Connection connection = Connection.open(node, Access.within(10_000))) {
            connection.call("ACL", "SETUSER", user);
        }
        return Objects.requireNonNull(SharedReading.of(List.of(node), Access.within(10_000)).state());
    }

    private static Iterable<String> usersAt(SharedHistory history, long second) throws IOException {
        return history.at(Instant.ofEpochSecond(second), _ -> { }).users().keySet();
    }

    @Test
    void eachTimeHasTheLatestStateBeforeIt(@TempDir Path folder) throws IOException {
        SharedHistory history = new SharedHistory(folder.resolve("shared"));
        assertThat(usersAt(history, 5)).isEmpty();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1, "--cluster-shared", "users")) {
            Address node = Address.parse(cluster.node(0).address());
            history.write(stateWith(node, "a"), 9);
            history.write(stateWith(node, "b"), 10);
            history.write(stateWith(node, "c"), 20);
        }
        assertThat(usersAt(history, 5)).containsExactly("a");
        assertThat(usersAt(history, 9)).containsExactly("a");
        assertThat(usersAt(history, 19)).containsExactly("a", "b");
        assertThat(usersAt(history, 20)).containsExactly("a", "b", "c");

        history.removeBefore(Instant.ofEpochSecond(15));
        assertThat(usersAt(history, 15)).containsExactly("a", "b");
        assertThat(usersAt(history, 9)).containsExactly("a", "b");
    }
}
