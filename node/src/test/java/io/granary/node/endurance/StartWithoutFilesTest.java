package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.Machines;
import io.granary.node.trial.Shards;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A node that starts without its append-only file first writes a new one. Its role may change meanwhile. */
class StartWithoutFilesTest {

    /** Runs before a node opens an incremental file, which comes before the moment that its base file shows. */
    private volatile Runnable beforeAppend = () -> { };

    @Simulated
    void aFormerPrimaryThatBecomesAReplicaBeforeItsFirstBaseFileStarts() throws IOException {
        Machines machines = new Machines();
        ClusterPlan plan = ClusterPlan.of(3, 1, "--appendonly", "yes", "--logfile", "log");
        try (EmbeddedCluster cluster = machines.start(plan, (_, disk) -> watched(disk))) {
            EmbeddedNode former = cluster.node(0);
            assertThat(PlayCluster.ask(former.port(), "SET", "{b}", "1")).isEqualTo("OK");
            int successor = new Shards(cluster).ofSlot(3300).getLast();
            await().until(() -> PlayCluster.ask(successor, "DBSIZE").equals("1"));
            machines.of(former).kill(false);
            await().until(() -> PlayCluster.ask(successor, "GET", "{b}").equals("1"));

            Path files = cluster.directory().resolve(Integer.toString(former.port())).resolve("appendonlydir");
            Files.move(files, files.resolveSibling("lost"));
            List<Integer> others = cluster.nodes().stream().filter(node -> node != former).map(EmbeddedNode::port).toList();
            others.forEach(other -> machines.cutOneWay(other, former.port()));
            beforeAppend = () -> {
                beforeAppend = () -> { };
                others.forEach(other -> machines.heal(other, former.port()));
                await().pollInterval(Duration.ofMillis(1))
                        .until(() -> PlayCluster.ask(former.port(), "INFO", "replication").contains("role:slave"));
            };
            machines.of(former).start();

            await().until(() -> PlayCluster.ask(former.port(), "DBSIZE").equals("1"));
            await().untilAsserted(() -> assertThat(PlayCluster.ask(former.port(), "INFO", "persistence"))
                    .contains("aof_rewrite_in_progress:0", "aof_last_bgrewrite_status:ok"));
        }
    }

    private Disk watched(Disk disk) {
        return (Disk) Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (_, method, arguments) -> {
            if (method.getName().equals("append")) {
                beforeAppend.run();
            }
            try {
                return method.invoke(disk, arguments);
            } catch (InvocationTargetException failure) {
                throw failure.getCause();
            }
        });
    }
}
