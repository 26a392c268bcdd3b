package io.granary.node.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** A crowd hangs up, and then another client sends a request. The event loop finds all of this at once. */
@EnabledOnOs(OS.LINUX)
class MassDisconnectTest {

    private static final int CROWD = 200;

    private final TestNode node = TestNode.start("--io-threads", "1", "--io-transport", "epoll");
    private final Connection other = node.connect();
    private final List<Connection> crowd = Stream.generate(node::connect).limit(CROWD).toList();

    @AfterEach
    void close() {
        crowd.forEach(Connection::close);
        other.close();
        node.close();
    }

    @Test
    void theRequestDoesNotWaitForAllHangUps() {
        crowd.forEach(client -> client.cli("PING"));
        assertThat(afterHangUps("CLIENT", "LIST").lines().count()).isGreaterThan(CROWD / 2);
        await().until(() -> other.request("CLIENT", "LIST").frame().text().lines().count() == 1);
    }

    @Test
    void theRequestDoesNotWaitForAllBlockedClients() {
        blockCrowd();
        assertThat(afterHangUps("CLIENT", "LIST").lines().count()).isGreaterThan(CROWD / 2);
        awaitInfo("connected_clients:1", "blocked_clients:0", "total_blocking_keys:0");
    }

    @Test
    void aJobReachesTheWorkerBehindTheCrowd() {
        blockCrowd();
        try (Connection worker = node.connect()) {
            worker.request("BLMOVE", "jobs", "taken", "LEFT", "LEFT", "0");
            awaitInfo("blocked_clients:" + (CROWD + 1));
            afterHangUps("RPUSH", "jobs", "job");
            assertThat(worker.frame().text()).isEqualTo("job");
        }
        awaitInfo("connected_clients:1", "blocked_clients:0", "total_blocking_keys:0");
    }

    @Test
    void noWorkerThatHasHungUpGetsAJob() {
        blockCrowd();
        assertThat(afterHangUps("RPUSH", "jobs", "job")).isEqualTo("1");
        assertThat(other.cli("LLEN", "jobs")).isEqualTo("(integer) 1");
    }

    @Test
    void theRequestDoesNotOvertakeTheLastRequestsOfTheCrowd() {
        crowd.forEach(client -> client.cli("PING"));
        assertThat(afterHangUps(client -> client.request("INCR", "left"), "GET", "left")).isEqualTo(Integer.toString(CROWD));
    }

    private void blockCrowd() {
        crowd.forEach(worker -> worker.request("BLPOP", "urgent", "jobs", "0"));
        awaitInfo("blocked_clients:" + CROWD);
    }

    private void awaitInfo(String... lines) {
        await().untilAsserted(() -> assertThat(other.ask("INFO", "clients").text().lines()).contains(lines));
    }

    private String afterHangUps(String... request) {
        return afterHangUps(_ -> { }, request);
    }

    private String afterHangUps(Consumer<Connection> lastStep, String... request) {
        // Epoll keeps the socket of the latest request at the front of its queue until the next turn.
        try (Connection latest = node.connect()) {
            latest.cli("PING");
            latest.cli("PING");
            node.whileOccupied(() -> {
                crowd.forEach(lastStep.andThen(Connection::close));
                other.request(request);
            });
        }
        return other.frame().text();
    }
}
