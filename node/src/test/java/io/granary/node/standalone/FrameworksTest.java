package io.granary.node.standalone;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.tier.Programs;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Frameworks that know no cluster work with one address of a cluster: Sidekiq, RQ, django-redis and channels-redis, as Debian and Ubuntu
 * package them. They notice nothing when the slot moves or an operator orders a failover, and go on after the owner was killed.
 */
@Tag("system")
class FrameworksTest {

    private static final Duration PATIENCE = Duration.ofSeconds(90);
    private static final int MORE_UNITS = 3;

    private static final String RUBY = "ruby";
    /** Not the first one in PATH: only this one knows the packages. */
    private static final String PYTHON = "/usr/bin/python3";

    /** A program in {@code resources/clients}, with what shows that its packages are installed. */
    private enum Framework {
        SIDEKIQ("sidekiq-jobs.rb", "ruby-sidekiq", RUBY, "-e", "require 'sidekiq'; exit(Sidekiq::VERSION.start_with?('6.') ? 0 : 1)"),
        RQ("rq-jobs.py", "python3-rq", PYTHON, "-c", "import rq"),
        DJANGO_REDIS("django-cache.py", "python3-django-redis", PYTHON, "-c", "import django_redis"),
        CHANNELS_REDIS("channels-groups.py", "python3-channels-redis", PYTHON, "-c", "import channels_redis.pubsub");

        private final String program;
        private final String debianPackage;
        private final String[] check;

        Framework(String program, String debianPackage, String... check) {
            this.program = program;
            this.debianPackage = debianPackage;
            this.check = check;
        }

        void requireInstalled() throws IOException, InterruptedException {
            Programs.find(check[0]);
            Process process = new ProcessBuilder(check).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
            assertThat(process.waitFor()).as("the package %s is installed", debianPackage).isZero();
        }
    }

    /** A running program. It prints a line for each unit of its work. */
    private static final class Running implements AutoCloseable {

        private final Framework framework;
        private final Process process;
        private final AtomicInteger done = new AtomicInteger();
        private final List<String> errors = new ArrayList<>();

        Running(Framework framework, int port) throws IOException {
            this.framework = framework;
            ProcessBuilder builder = new ProcessBuilder(
                    framework.check[0], "src/test/resources/clients/" + framework.program, Integer.toString(port));
            builder.environment().put("PYTHONDONTWRITEBYTECODE", "1");
            process = builder.redirectErrorStream(true).start();
            Thread.ofVirtual().start(this::read);
        }

        private void read() {
            try (BufferedReader lines = process.inputReader()) {
                for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                    if (line.equals("done")) {
                        done.incrementAndGet();
                    } else {
                        synchronized (errors) {
                            errors.add(line);
                        }
                    }
                }
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }

        List<String> errors() {
            synchronized (errors) {
                return List.copyOf(errors);
            }
        }

        void awaitMoreUnits() {
            int before = done.get();
            await().atMost(PATIENCE).alias(framework + " goes on").until(() -> !process.isAlive() || done.get() >= before + MORE_UNITS);
            assertThat(process.isAlive()).as("%s runs: %s", framework, errors()).isTrue();
        }

        @Override
        public void close() throws IOException {
            process.getOutputStream().close();
            try {
                if (!process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
                    process.destroyForcibly();
                }
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Test
    void theyWorkWithOneAddressWhileTheOwnerChanges() throws IOException, InterruptedException {
        List<Running> programs = new ArrayList<>();
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "5000")) {
            OwnerChanges changes = new OwnerChanges(cluster);
            // this node never becomes the owner
            int port = StandalonePorts.open(cluster.node(2));
            try {
                for (Framework framework : Framework.values()) {
                    framework.requireInstalled();
                    programs.add(new Running(framework, port));
                }
                programs.forEach(Running::awaitMoreUnits);
                changes.move(cluster.node(1));
                programs.forEach(Running::awaitMoreUnits);
                changes.failOver();
                programs.forEach(Running::awaitMoreUnits);
                for (Running program : programs) {
                    assertThat(program.errors()).as("%s", program.framework).isEmpty();
                }
                EmbeddedNode killed = changes.kill();
                programs.forEach(Running::awaitMoreUnits);
                killed.start();
            } finally {
                for (Running program : programs) {
                    program.close();
                }
            }
        }
    }
}
