package io.granary.tools.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.tls.TestCertificates;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Caller;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Deadline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A rollout against a stand-in for the API server. One node answers for all pods; {@code KubernetesTest} has a real cluster. */
@Tag("system")
class RolloutTest {

    private static final Access ACCESS = new Access(null, "old", 5000);
    private static final int TIMEOUT_MS = 60_000;

    private final EmbeddedCluster cluster = EmbeddedCluster.start(1, "--requirepass", "old");
    private final int port = cluster.node(0).port();
    private final List<FakePod> pods = new CopyOnWriteArrayList<>();
    private final Queue<Integer> refusals = new ConcurrentLinkedQueue<>();
    private final HttpServer server;
    private final KubernetesApi api;
    private final List<String> printed = new ArrayList<>();
    private volatile String image = "registry:5000/granary:latest";

    private record FakePod(String name, String ip, boolean outdated, boolean ready) {}

    RolloutTest(@TempDir Path account) throws IOException {
        TestCertificates.in(account);
        Files.writeString(account.resolve("namespace"), "shop");
        Files.writeString(account.resolve("token"), "token");
        server = HttpServer.create(new InetSocketAddress(Address.LOOPBACK, 0), 0);
        server.createContext("/apis/apps/v1/namespaces/shop/statefulsets/db", exchange -> reply(exchange, 200, """
                {"metadata": {"name": "db", "annotations": {"tls": "no"}}, "status": {"updateRevision": "new"},
                 "spec": {"replicas": %d, "template": {"spec": {"containers": [{"image": "%s"}]}}}}
                """.formatted(pods.size(), image)));
        server.createContext("/api/v1/namespaces/shop/pods", this::list);
        server.createContext("/api/v1/namespaces/shop/pods/", this::evict);
        server.start();
        api = new KubernetesApi(URI.create("http://" + Address.local(server.getAddress().getPort())), account,
                () -> Deadline.inMs(TIMEOUT_MS));
    }

    @AfterEach
    void stop() {
        api.close();
        server.stop(0);
        cluster.close();
    }

    private static String json(FakePod pod) {
        return """
                {"metadata": {"name": "%s", "labels": {"controller-revision-hash": "%s"}},
                 "status": {"podIP": "%s", "conditions": [{"type": "Ready", "status": "%s"}]}}
                """.formatted(pod.name(), pod.outdated() ? "old" : "new", pod.ip(), pod.ready() ? "True" : "False");
    }

    private void list(HttpExchange exchange) throws IOException {
        String query = exchange.getRequestURI().getQuery();
        reply(exchange, 200, "{\"items\": " + pods.stream()
                .filter(pod -> query.startsWith("labelSelector=") || query.equals("fieldSelector=metadata.name=" + pod.name()))
                .map(RolloutTest::json).toList() + "}");
    }

    private void evict(HttpExchange exchange) throws IOException {
        Integer refusal = refusals.poll();
        pods.replaceAll(pod -> refusal == null && exchange.getRequestURI().getPath().endsWith(pod.name() + "/eviction")
                ? new FakePod(pod.name(), Address.LOOPBACK, false, true) : pod);
        reply(exchange, refusal == null ? 201 : refusal, "{\"message\": \"the reason\"}");
    }

    private static void reply(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
        }
    }

    private void addPod(boolean outdated, boolean ready) {
        pods.add(new FakePod("db-" + pods.size(), ready ? Address.LOOPBACK : "", outdated, ready));
    }

    private List<String> rollOut(Access access, int timeoutMs) throws IOException {
        Rollout rollout = new Rollout(api, "db", port, access, timeoutMs, printed::add);
        rollout.run();
        return rollout.restarted();
    }

    private Preparation prepare(String tls, Access access) throws IOException {
        return Preparation.of(api, "db", Map.of("tls", tls, "absent", "any"), port, () -> access, Deadline.inMs(0)).orElseThrow();
    }

    @Test
    void podsThatNeverStartedComeFirstAndOnlyTheDisruptionBudgetIsAwaited() throws IOException {
        addPod(true, true);
        addPod(true, false);
        addPod(true, false);
        refusals.addAll(List.of(403, 429));
        assertThatThrownBy(() -> rollOut(ACCESS, TIMEOUT_MS)).hasMessage("Kubernetes answers 403: the reason");
        assertThat(rollOut(ACCESS, TIMEOUT_MS)).containsExactly("db-1", "db-2", "db-0");
    }

    @Test
    void noPodIsDowngradedBelowTheVersionFloor() throws IOException {
        addPod(true, true);
        image = "registry:5000/granary:0.6.0@sha256:abc";
        assertThatThrownBy(() -> rollOut(ACCESS, TIMEOUT_MS)).hasMessageContaining("Downgrade to 0.7.0 first");
        image = "registry:5000/granary:0.10.0";
        assertThat(rollOut(ACCESS, TIMEOUT_MS)).containsExactly("db-0");
    }

    @Test
    void aReadyPodStaysWhileAnotherPodOrTheClusterIsNotOk() throws IOException {
        addPod(true, true);
        addPod(false, false);
        assertThatThrownBy(() -> rollOut(ACCESS, 0)).hasMessageEndingWith("ready:\n  db-1: starting");
        pods.removeLast();
        addPod(false, true);
        try (Connection node = Connection.open(Address.local(port), ACCESS)) {
            node.call("CLUSTER", "DELSLOTS", 1);
        }
        assertThatThrownBy(() -> rollOut(ACCESS, 0)).hasMessageContaining("timed out");
        assertThat(pods.getFirst().outdated()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void flushedKeysDelayARolloutAsTheyStopAnUpgradeButAnOutageIsOnlyAnnounced(int count) throws IOException {
        while (pods.size() < count) {
            addPod(pods.isEmpty(), true);
        }
        try (Connection node = Connection.open(Address.local(port), ACCESS)) {
            node.call("CONFIG", "SET", "undo-flush-seconds", 300);
            node.call("SET", "key", "value");
            node.call("FLUSHALL");
            assertThatThrownBy(() -> rollOut(ACCESS, 0)).hasMessageContaining("a restart would make this final");
            node.call("MEMORY", "PURGE");
        }
        assertThat(rollOut(ACCESS, TIMEOUT_MS)).containsExactly("db-0");
        assertThat(printed).anyMatch(line -> line.startsWith("Warning: no replica can take over"));
    }

    @Test
    void aSinglePodNeedsNoCluster() throws IOException {
        addPod(true, true);
        cluster.node(0).stop();
        assertThat(rollOut(ACCESS, 0)).containsExactly("db-0");
    }

    @Test
    void outdatedPodsThatCouldNotJoinAreReplaced() throws IOException {
        try (Connection node = Connection.open(Address.local(port), ACCESS)) {
            node.call("CLUSTER", "RESET");
        }
        pods.add(new FakePod("db-0", Address.LOOPBACK, true, false));
        pods.add(new FakePod("db-1", Address.LOOPBACK, true, false));
        assertThat(rollOut(ACCESS, 0)).containsExactly("db-0", "db-1");
    }

    @Test
    void anUnreadyPodIsExplainedByKubernetesOrByItsProbe() throws IOException {
        server.createContext("/readyz", exchange -> reply(exchange, 503, "the node is loading\n"));
        assertThat(reason("""
                "conditions": [{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "Insufficient memory"}]
                """)).isEqualTo("Unschedulable: Insufficient memory");
        assertThat(reason("""
                "containerStatuses": [{"state": {"waiting": {"reason": "CrashLoopBackOff"}},
                                       "lastState": {"terminated": {"reason": "Error", "message": "Bad directive\\n"}}}]
                """)).isEqualTo("CrashLoopBackOff; Error: Bad directive");
        assertThat(reason("""
                "podIP": "127.0.0.1", "conditions": [{"type": "PodScheduled", "status": "True"}]
                """)).isEqualTo("the node is loading");
    }

    private String reason(String status) throws IOException {
        return PodDiagnosis.of(new ObjectMapper().readTree("""
                {"status": {%s}, "spec": {"containers": [{"ports": [{"name": "metrics", "containerPort": %d}],
                                                          "readinessProbe": {"httpGet": {"path": "/readyz", "port": "metrics"}}}]}}
                """.formatted(status, server.getAddress().getPort()))).reason();
    }

    @Test
    void aNewStatefulSetMustKeepAllOrphans() throws IOException {
        addPod(false, true);
        addPod(false, true);
        Preparation.requireNoOrphan(api, "db", 2);
        assertThatThrownBy(() -> Preparation.requireNoOrphan(api, "db", 1)).hasMessageContaining("db-1 may have data");
    }

    @Test
    void theReshardingMarkerSurvivesItsJobAndALostReply() throws IOException {
        AtomicBoolean exists = new AtomicBoolean();
        server.createContext("/api/v1/namespaces/shop/configmaps", exchange -> reply(exchange, exists.getAndSet(true) ? 409 : 504, "{}"));
        server.createContext("/api/v1/namespaces/shop/configmaps/db-resharding", exchange -> {
            boolean found = exchange.getRequestMethod().equals("DELETE") ? exists.getAndSet(false) : exists.get();
            reply(exchange, found ? 200 : 404, "{}");
        });
        new ReshardingMarker(api, "db").set();
        ReshardingMarker ofNextJob = new ReshardingMarker(api, "db");
        assertThat(ofNextJob.isSet()).isTrue();
        ofNextJob.clear();
        assertThat(ofNextJob.isSet()).isFalse();
    }

    @Test
    void aNewPasswordNeedsThePreviousOneBeforeAndMustWorkAfterwards() throws IOException {
        addPod(false, true);
        Access both = new Access(null, "new", null, ACCESS.timeoutMs(), Caller.PLAIN, "old");
        assertThatThrownBy(() -> prepare("no", both.withoutPreviousPassword()).requireLogin()).hasMessageContaining("previous password");
        prepare("no", both).requireLogin();
        assertThatThrownBy(() -> rollOut(both, 0)).hasMessageContaining("db-0 refuses the new credentials");
    }

    @Test
    void aChangeIsCheckedWithoutPodsThatNeverJoined() throws IOException {
        addPod(false, true);
        addPod(false, false);
        try (Connection node = Connection.open(Address.local(port), ACCESS)) {
            node.call("CONFIG", "SET", "memory-limit", "8gb");
            node.call("SETRANGE", "key", 10 << 20, "x");
        }
        assertThat(Preparation.of(api, "other", Map.of(), port, () -> ACCESS, Deadline.inMs(0))).isEmpty();
        assertThatThrownBy(() -> prepare("yes", ACCESS)).hasMessageEndingWith("cannot change tls from no to yes");
        assertThatThrownBy(() -> prepare("no", ACCESS).requireCapacity(64 << 20, 1)).hasMessageContaining("would not fit");
        prepare("no", ACCESS).requireCapacity(256 << 20, 1);
        assertThat(prepare("no", ACCESS).remaining(1)).isEmpty();
        cluster.node(0).stop();
        assertThatThrownBy(() -> prepare("no", ACCESS)).hasMessageContaining("db-0 is ready, but this Job cannot reach it");
        pods.set(0, new FakePod("db-0", Address.LOOPBACK, false, false));
        assertThat(prepare("no", ACCESS).remaining(1)).as("the members are unknown").isPresent();
    }
}
