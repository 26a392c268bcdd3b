package io.granary.node.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.DataCommands;
import io.granary.node.acl.AccessControl;
import io.granary.node.acl.Users;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.shared.SharedState.Change;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.FileDisk;
import io.granary.slots.command.CommandTable;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The work for users and roles grows linearly with their number. Each tenant has one user and one role. */
@Tag("system")
class ManyUsersTest {

    private static final CommandTable<NodeCall> TABLE = new CommandTable<>(DataCommands.FAMILIES);
    private static final int TENANTS = 10_000;
    private static final int PARTS = 20;

    @TempDir
    private Path folder;

    /** The parts of a node that load users, after its start. */
    private record Started(Configuration configuration, Sharing sharing, Users users, TravellingNames names) {}

    private interface Scenario {
        /** Prepares a node with so many tenants in an empty directory, and returns the step to measure. */
        Callable<?> prepare(Path directory, int tenants) throws Exception;
    }

    /** Compares one node with many small ones that have as many tenants together. Quadratic work takes {@link #PARTS} times as long. */
    private void assertLinear(Scenario scenario) throws Exception {
        long small = 0;
        for (int i = 0; i < PARTS; i++) {
            small += cpuNanos(scenario, TENANTS / PARTS);
        }
        assertThat(cpuNanos(scenario, TENANTS)).isLessThan(4 * small);
    }

    private long cpuNanos(Scenario scenario, int tenants) throws Exception {
        Callable<?> step = scenario.prepare(Files.createTempDirectory(folder, "node"), tenants);
        long began = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        step.call();
        return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - began;
    }

    private static void declare(Path directory, int tenants, String password) throws Exception {
        Files.write(directory.resolve("users"), IntStream.range(0, tenants).mapToObj(
                i -> "role r%s ~t%s:* +get\nuser u%s on >%s%s role=r%s".formatted(i, i, i, password, i, i)).toList());
    }

    /** @param directive the one that names the file of the users */
    private static Started start(Path directory, String directive) throws Exception {
        Configuration configuration = Configuration.of(
                "--dir", directory.toString(), "--cluster-enabled", "yes", "--" + directive, directory.resolve("users").toString());
        Sharing sharing = new Sharing(configuration, new FileDisk(), Clock.SYSTEM, new Random(1), NodeLog.silent());
        AccessControl access = new AccessControl(configuration, () -> TABLE, NodeLog.silent());
        access.start();
        TravellingNames names = new TravellingNames(configuration, access.users(), new NodeCondition());
        new SharedUsers(sharing, access.users(), _ -> true, names, NodeLog.silent()).start();
        return new Started(configuration, sharing, access.users(), names);
    }

    /** Starts a node, and stores all its users and roles in the shared state, as if clients had changed them long ago. */
    private static Started shared(Path directory, int tenants, String directive) throws Exception {
        declare(directory, tenants, "old");
        Started node = start(directory, directive);
        SharedState state = node.sharing.state();
        state.record(SharedKind.USER, node.users.all().stream().map(user -> new Change(user.name(), user.rules().parts())).toList(), 1);
        state.record(SharedKind.ROLE,
                node.users.roles().values().stream().map(role -> new Change(role.name(), SharedUsers.content(role))).toList(), 1);
        node.sharing.edits().store();
        return node;
    }

    @ParameterizedTest
    @ValueSource(strings = {"include", "aclfile"})
    void aStartWithAnEditOfEachSharedUser(String directive) throws Exception {
        assertLinear((directory, tenants) -> {
            shared(directory, tenants, directive);
            declare(directory, tenants, "new");
            return () -> {
                Started node = start(directory, directive);
                assertThat(node.users.all()).hasSize(tenants + 1);
                return assertThat(node.sharing.document().entries(SharedKind.USER)).filteredOn(user -> user.stamp().timeMs() > 1)
                        .hasSize(tenants);
            };
        });
    }

    @Test
    void theFirstExchangeOfANewNode() throws Exception {
        assertLinear((directory, tenants) -> {
            SharedState state = shared(directory, tenants, "aclfile").sharing.state();
            state.knowsOthers(true, false);
            SharedEntry other = new SharedEntry(SharedKind.USER.word(), "other", new Stamp(2, 2), List.of("on"));
            return () -> assertThat(state.merge(SharedDocument.of(List.of(other)))).isTrue();
        });
    }

    @Test
    void theSearchForTheRolesOfTheNodes() throws Exception {
        assertLinear((directory, tenants) -> {
            Started node = shared(directory, tenants, "aclfile");
            node.users.set(Users.DEFAULT, List.of("role=r7"));
            return () -> {
                assertThat(node.users.roles().keySet()).filteredOn(node.names::isRoleOfSite).containsExactly("r7");
                SharedDocument needed = new ClusterKeys(node.sharing, node.users, node.configuration).passwords(node.sharing.document());
                return assertThat(needed.contents(SharedKind.ROLE)).containsOnlyKeys("r7");
            };
        });
    }
}
