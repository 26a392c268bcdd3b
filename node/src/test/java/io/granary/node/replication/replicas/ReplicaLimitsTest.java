package io.granary.node.replication.replicas;

import static io.granary.node.replication.replicas.Primaries.info;
import static io.granary.node.replication.replicas.Primaries.online;
import static io.granary.node.replication.replicas.TestReplica.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.GenerousWaits;
import io.granary.node.kit.LateClock;
import io.granary.node.kit.TestNode;
import io.granary.node.problem.Reported;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** When a node disconnects slow or silent replicas, and what it does while all replicas are idle or gone. */
@ExtendWith(GenerousWaits.class)
class ReplicaLimitsTest {

    private static TestNode start(String... directives) {
        return (TestNode) Primaries.start(io.granary.node.kit.LiveServer.Kind.GRANARY, directives);
    }

    private static void write(Connection client, int mebibytes) {
        String value = "x".repeat(1024 * 1024);
        for (int i = 0; i < mebibytes; i++) {
            client.ask("SET", "large", value);
        }
    }

    @Test
    void aReplicaThatDoesNotReadIsDroppedAndWhatWasKeptForItGivenBack() {
        try (TestNode node = start("--client-output-buffer-limit", "replica 8mb 0 0"); Connection client = node.connect();
                TestReplica replica = online(node)) {
            write(client, 32);
            await().until(() -> info(client, "connected_slaves").equals("0"));
            assertThat(node.log()).contains("scheduled to be closed ASAP for overcoming of output buffer limits")
                    .contains("up to 2 times the limit");
            await().until(() -> Long.parseLong(info(client, "mem_total_replication_buffers")) < 2 * 1024 * 1024);
            assertThat(replica.rest()).startsWith(request("SELECT", "0").substring(0, 5));
        }
    }

    @Test
    void aReplicaThatWasDroppedMayBeFurtherBehindTheNextTime() {
        try (TestNode node = start("--client-output-buffer-limit", "replica 4mb 0 0"); Connection client = node.connect()) {
            int dropped = 0;
            for (int allowance = 2; allowance <= 4; allowance *= 2) {
                try (TestReplica replica = TestReplica.to(node.port()).introduced()) {
                    // the replica does not even read its snapshot
                    replica.say("PSYNC", "?", "-1");
                    await().until(() -> info(client, "connected_slaves").equals("1"));
                    await().until(() -> !info(client, "slave0").contains("wait_bgsave"));
                    while (!info(client, "connected_slaves").equals("0")) {
                        write(client, 1);
                    }
                    dropped++;
                    String told = "up to " + allowance + " times the limit";
                    await().until(() -> node.log().contains(told));
                }
            }
            assertThat(info(client, "sync_full")).isEqualTo(Integer.toString(dropped));
            assertThat(info(client, "client_output_buffer_limit_disconnections")).isEqualTo(Integer.toString(dropped));
            assertThat(info(client, "slow_slave0")).matches("ip=127.0.0.1,port=4711,waiting_bytes=\\d{7,}");
            assertThat(Reported.by(node.port())).extracting(Reported::code).contains("replica-slow");
            client.ask("CONFIG", "SET", "client-output-buffer-limit", "replica 64mb 0 0");
            assertThat(client.ask("INFO", "replication").text()).doesNotContain("slow_slave");
        }
    }

    /** A replica sends only empty lines while it loads a snapshot that it has received completely. */
    @Test
    void aSilentReplicaIsDisconnectedButNotOneThatSendsEmptyLines() {
        LateClock clock = new LateClock();
        try (TestNode node = TestNode.startAt(clock, "--repl-timeout", "1000", "--repl-diskless-sync-delay", "0");
                Connection client = node.connect(); TestReplica loading = online(node); TestReplica silent = online(node)) {
            await().until(() -> info(client, "slave1").contains("state=online"));
            clock.advance(600_000);
            loading.send("\n");
            await().until(() -> info(client, "slave0").matches(".*,lag=\\d\\d?\\b.*"));
            clock.advance(600_000);
            silent.rest();
            await().until(() -> info(client, "connected_slaves").equals("1"));
            assertThat(node.log()).containsOnlyOnce("Disconnecting timedout replica (streaming sync): 127.0.0.1:4711");
        }
    }

    /** No client sends requests meanwhile, but the node removes keys all the time. */
    @Test
    @Tag("system")
    void evictionsAreSentWhileTheyGoOn() throws IOException, InterruptedException {
        try (TestNode node = start("--maxmemory-policy", "allkeys-random"); Connection client = node.connect();
                TestReplica replica = online(node)) {
            client.ask("DEBUG", "POPULATE", "200000", "key", "16");
            replica.read(Integer.parseInt(info(client, "master_repl_offset")));
            client.ask("CONFIG", "SET", "maxmemory", "1mb");
            for (int i = 0; i < 2000; i++) {
                // a stall of the machine counts as one poll
                for (int polls = 0; replica.available() < 1000; polls++) {
                    assertThat(polls).as("polls of 10 ms without an eviction").isLessThan(60);
                    TimeUnit.MILLISECONDS.sleep(10);
                }
                replica.read(1000);
            }
        }
    }

    @Simulated
    void pingsComeInTheStream() {
        try (TestNode node = start("--repl-ping-replica-period", "1"); TestReplica replica = online(node)) {
            assertThat(replica.read(2 * request("PING").length())).isEqualTo(request("PING") + request("PING"));
        }
    }

    @Simulated
    void theBacklogIsFreedAfterItsTtlWithoutReplicas() {
        try (TestNode node = start(); Connection client = node.connect()) {
            online(node).close();
            String id = info(client, "master_replid");
            assertThat(info(client, "repl_backlog_active")).isEqualTo("1");
            client.ask("CONFIG", "SET", "repl-backlog-ttl", "1");
            await().until(() -> info(client, "repl_backlog_active").equals("0"));
            assertThat(info(client, "master_replid")).isNotEqualTo(id);
            assertThat(info(client, "repl_backlog_histlen")).isEqualTo("0");
            client.ask("SET", "a", "1");
            try (TestReplica replica = TestReplica.to(node.port()).introduced()) {
                assertThat(replica.ask("PSYNC", id, "1")).startsWith("+FULLRESYNC");
                assertThat(replica.snapshot()).contains("a");
            }
        }
    }

    @Simulated
    void aReplicaThatWaitsIsKeptAwake() {
        try (TestNode node = start("--repl-diskless-sync-delay", "100"); Connection client = node.connect();
                TestReplica replica = TestReplica.to(node.port()).introduced()) {
            replica.say("PSYNC", "?", "-1");
            assertThat(replica.read(2)).isEqualTo("\n\n");
            client.ask("CONFIG", "SET", "repl-diskless-sync-delay", "0");
            assertThat(replica.line()).startsWith("+FULLRESYNC");
            assertThat(replica.snapshot()).startsWith("REDIS");
        }
    }

    @Test
    void noReplicaMayAttachDuringAFailover() {
        try (TestNode node = start(); Connection client = node.connect();
                TestReplica replica = TestReplica.to(node.port()).introduced(); TestReplica first = online(node)) {
            client.ask("SET", "a", "1");
            assertThat(first.read(4)).isEqualTo("*2\r\n");
            assertThat(client.ask("FAILOVER").text()).isEqualTo("OK");
            await().until(() -> info(client, "master_failover_state").equals("waiting-for-sync"));
            assertThat(replica.ask("PSYNC", "?", "-1")).isEqualTo("-NOMASTERLINK Can't SYNC while failing over");
            client.ask("FAILOVER", "ABORT");
            assertThat(replica.ask("PSYNC", "?", "-1")).startsWith("+FULLRESYNC");
        }
    }
}
