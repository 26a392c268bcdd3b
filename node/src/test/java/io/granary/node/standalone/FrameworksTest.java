package io.granary.node.standalone;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Frameworks that know no cluster work with one address of a cluster: Sidekiq, RQ, django-redis and channels-redis, as Debian and Ubuntu
 * package them. They notice nothing when the slot moves or an operator orders a failover, and go on after the owner was killed.
 */
@Tag("system")
class FrameworksTest {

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

    @Test
    void theyWorkWithOneAddressWhileTheOwnerChanges() throws IOException, InterruptedException {
        List<ClientProgram> programs = new ArrayList<>();
        try (EmbeddedCluster cluster = EmbeddedCluster.startWithReplicas(3, 1, "--cluster-node-timeout", "5000")) {
            OwnerChanges changes = new OwnerChanges(cluster);
            // this node never becomes the owner
            int port = StandalonePorts.open(cluster.node(2));
            try {
                for (Framework framework : Framework.values()) {
                    framework.requireInstalled();
                    programs.add(new ClientProgram(framework.check[0], framework.program, Integer.toString(port)));
                }
                programs.forEach(ClientProgram::awaitMoreUnits);
                changes.move(cluster.node(1));
                programs.forEach(ClientProgram::awaitMoreUnits);
                changes.failOver();
                programs.forEach(ClientProgram::awaitMoreUnits);
                for (ClientProgram program : programs) {
                    assertThat(program.errors()).as("%s", program).isEmpty();
                }
                EmbeddedNode killed = changes.kill();
                programs.forEach(ClientProgram::awaitMoreUnits);
                killed.start();
            } finally {
                for (ClientProgram program : programs) {
                    program.close();
                }
            }
        }
    }
}
