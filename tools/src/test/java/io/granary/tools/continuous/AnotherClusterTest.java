package io.granary.tools.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** A continuous backup has only data of its own cluster, also if a node of another one answers at the address of a member. */
@Tag("system")
class AnotherClusterTest {

    private static final int TIMEOUT_MS = 20_000;

    @TempDir
    private Path folders;
    private Path folder;
    private SimulatedServer owner;
    private SimulatedServer member;

    @BeforeEach
    void start() throws IOException {
        folder = folders.resolve("backup");
        List<String> directives = List.of("--cluster-enabled", "yes", "--cluster-shared", "users", "--repl-diskless-sync-delay", "0");
        owner = new SimulatedServer(folders, directives);
        member = new SimulatedServer(folders, directives);
        owner.start();
        member.start();
        becomeCluster(owner, 1, "own");
        Run.expecting(0, "add-node", member.address(), owner.address());
    }

    @AfterEach
    void stop() {
        owner.kill(false);
        member.kill(false);
    }

    /** The owner does not reach the new node, so it still names the address. */
    @Simulated
    void aNodeThatGetsTheAddressOfAMemberIsNotRecorded() throws IOException {
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(owner.address()))) {
            owner.host().cutTowards(member.host());
            member.kill(false);
            member.eraseDisk();
            member.start();
            requireOwnDataBesideAnotherCluster(backup);
        }
    }

    /** The node keeps its ID. */
    @Simulated
    void aRemovedMemberThatJoinsAnotherClusterIsNotRecorded() throws IOException {
        try (RunningBackup backup = RunningBackup.of(folder, Address.parse(owner.address()))) {
            Run.expecting(0, "del-node", owner.address(), member.address());
            Pause.ms(3000);
            requireOwnDataBesideAnotherCluster(backup);
        }
    }

    /** The address may change hands between the answer of a node and the connection of its receiver. */
    @Simulated
    void aReceiverTakesNothingFromAnotherNode() throws IOException {
        String expected = tell(member, "CLUSTER", "MYID");
        try (Receiver receiver = new Receiver(expected, Address.parse(owner.address()), Access.within(TIMEOUT_MS), null, 0, () -> folder)) {
            await().until(() -> receiver.hasEnded() || receiver.follows());
            assertThat(receiver.failure())
                    .hasMessage("at this address is node " + tell(owner, "CLUSTER", "MYID") + ", and not node " + expected);
        }
        assertThat(folder).doesNotExist();
    }

    private void requireOwnDataBesideAnotherCluster(RunningBackup backup) throws IOException {
        becomeCluster(member, 100, "foreign");
        tell(member, "ACL", "SETUSER", "foreigner", "on");
        backup.awaitSecond(Instant.now().getEpochSecond() + 4);
        String second = Instant.ofEpochSecond(backup.latest()).toString();

        tell(owner, "DEL", "key");
        Run restore = Run.expecting(0, "restore", owner.address(), folder.toString(), "--at", second);
        assertThat(tell(owner, "GET", "key")).isEqualTo("own");
        assertThat(restore.out()).doesNotContain("foreigner");
        try (Stream<Path> files = Files.walk(ContinuousBackup.recordings(folder))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                assertThat(Files.readString(file, StandardCharsets.ISO_8859_1)).as("%s", file).doesNotContain("foreign");
            }
        }
    }

    private static void becomeCluster(SimulatedServer node, int epoch, String value) throws IOException {
        tell(node, "CLUSTER", "SET-CONFIG-EPOCH", epoch);
        tell(node, "CLUSTER", "ADDSLOTSRANGE", 0, 16_383);
        await().ignoreExceptions().until(() -> tell(node, "SET", "key", value).equals("OK"));
    }

    private static String tell(SimulatedServer node, Object... words) throws IOException {
        try (Connection connection = Connection.open(Address.parse(node.address()), TIMEOUT_MS)) {
            return connection.text(words);
        }
    }
}
