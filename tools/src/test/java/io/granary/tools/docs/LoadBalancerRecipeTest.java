package io.granary.tools.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.kit.Connection;
import io.granary.slots.tier.Programs;
import io.granary.tools.granary.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Behind HAProxy with the configuration of {@code disaster-recovery.md}, Sidekiq goes on after each switch, and loses no job. */
@Tag("system")
final class LoadBalancerRecipeTest {

    private static final Path REPOSITORY = Path.of("").toAbsolutePath().getParent();
    private static final String BLOCK = "```haproxy\n";
    private static final String BALANCER = "haproxy";
    private static final String JOBS = "ruby";
    private static final int ROUNDS_AT_EACH_SITE = 5;

    @TempDir
    private Path folder;

    private final List<Process> processes = new ArrayList<>();

    private record Site(String name, int standalonePort, int metricsPort) {

        EmbeddedCluster start() {
            return EmbeddedCluster.start(1, "--cluster-shared", "users functions settings", "--repl-diskless-sync-delay", "0",
                    "--standalone-port", Integer.toString(standalonePort), "--metrics-port", Integer.toString(metricsPort),
                    "--metrics-bind", "127.0.0.1", "--standalone-forwarding", "no");
        }

        String serverLine() {
            return "    server " + name + " 127.0.0.1:" + standalonePort + " port " + metricsPort + "\n";
        }
    }

    @Test
    void sidekiqFollowsASwitchThereAndBack() throws IOException, InterruptedException {
        Site eu = new Site("eu", NodePorts.next(), NodePorts.next());
        Site us = new Site("us", NodePorts.next(), NodePorts.next());
        int port = NodePorts.next();
        Path configuration = Files.writeString(folder.resolve("haproxy.cfg"), recipe(port) + eu.serverLine() + us.serverLine());
        try (EmbeddedCluster europe = eu.start(); EmbeddedCluster america = us.start()) {
            Run.expecting(0, "follow", europe.node(0).address(), america.node(0).address(), "--standby");
            start(BALANCER, "-db", "-n", "100", "-f", configuration.toString());
            awaitDown(us, 1);
            start(JOBS, REPOSITORY.resolve("node/src/test/resources/clients/sidekiq-jobs.rb").toString(), Integer.toString(port));
            awaitJobs();

            Run.expecting(0, "take-over", america.node(0).address(), "--yes");
            awaitDown(eu, 1);
            awaitJobs();

            Run.expecting(0, "take-over", europe.node(0).address(), "--yes");
            awaitDown(us, 2);
            awaitJobs();

            assertThat(lines(JOBS)).noneMatch(line -> line.contains("a job has"));
            long rounds = rounds();
            try (Connection connection = Connection.raw(port)) {
                connection.ask("SELECT", "4");
                assertThat(Long.parseLong(connection.ask("LLEN", "queue:kept").text())).isGreaterThanOrEqualTo(rounds);
            }
        } finally {
            for (Process process : processes) {
                process.destroyForcibly().waitFor();
            }
        }
    }

    /** The configuration of the page without its servers, for a port of this machine. */
    private static String recipe(int port) throws IOException {
        String page = Files.readString(REPOSITORY.resolve("docs/operating/disaster-recovery.md"));
        int begin = page.indexOf(BLOCK) + BLOCK.length();
        String block = page.substring(begin, page.indexOf("```", begin));
        assertThat(block).contains("bind :6379\n");
        return block.replace("bind :6379", "bind 127.0.0.1:" + port).replaceAll("(?m)^ +server .*\n", "");
    }

    private void start(String program, String... arguments) throws IOException {
        List<String> command = Stream.concat(Stream.of(Programs.find(program).toString()), Stream.of(arguments)).toList();
        processes.add(new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(folder.resolve(program).toFile()).start());
    }

    private List<String> lines(String program) throws IOException {
        return Files.readAllLines(folder.resolve(program));
    }

    private void awaitDown(Site site, int times) {
        String report = "Server granary/" + site.name() + " is DOWN";
        await().untilAsserted(() -> assertThat(lines(BALANCER)).filteredOn(line -> line.contains("[WARNING]") && line.contains(report))
                .hasSizeGreaterThanOrEqualTo(times));
    }

    /** In each round, the program adds jobs and sees them run. */
    private long rounds() throws IOException {
        return lines(JOBS).stream().filter("done"::equals).count();
    }

    private void awaitJobs() throws IOException {
        long wanted = rounds() + ROUNDS_AT_EACH_SITE;
        await().untilAsserted(() -> assertThat(rounds()).as("the rounds in %s", lines(JOBS)).isGreaterThanOrEqualTo(wanted));
    }
}
