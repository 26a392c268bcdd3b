package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Simulated;
import io.granary.node.trial.JvmCluster;
import io.granary.node.trial.JvmNode;
import io.granary.persistence.disk.Disk;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** A node that starts without its append-only file first writes a new one. Its role may change meanwhile. */
@Tag("system")
class StartWithoutFilesTest {

    /** Runs before a node opens an incremental file, which comes before the moment that its base file shows. */
    private volatile Runnable beforeAppend = () -> { };

    @Simulated
    void aFormerPrimaryThatBecomesAReplicaBeforeItsFirstBaseFileStarts() throws IOException {
        ClusterPlan plan = ClusterPlan.of(3, 1, "--appendonly", "yes", "--logfile", "log");
        try (JvmCluster cluster = JvmCluster.start(plan, (_, disk) -> watched(disk))) {
            JvmNode former = cluster.node(0);
            assertThat(former.ask("SET", "{b}", "1")).isEqualTo("OK");
            int successor = cluster.shardOfSlot(3300).getLast();
            await().until(() -> OneRequest.tryAsk(successor, "DBSIZE").equals("1"));
            former.kill(false);
            await().until(() -> OneRequest.tryAsk(successor, "GET", "{b}").equals("1"));

            Path files = former.folder().resolve("appendonlydir");
            Files.move(files, files.resolveSibling("lost"));
            List<Integer> others = cluster.nodes().stream().filter(node -> node != former).map(JvmNode::port).toList();
            others.forEach(other -> cluster.cutOneWay(other, former.port()));
            beforeAppend = () -> {
                beforeAppend = () -> { };
                others.forEach(other -> cluster.heal(other, former.port()));
                await().pollInterval(Duration.ofMillis(1))
                        .until(() -> former.ask("INFO", "replication").contains("role:slave"));
            };
            former.start();

            await().until(() -> former.ask("DBSIZE").equals("1"));
            await().untilAsserted(() -> assertThat(former.ask("INFO", "persistence"))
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
