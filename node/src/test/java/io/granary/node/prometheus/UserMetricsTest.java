package io.granary.node.prometheus;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.Scrape;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UserMetricsTest {

    private final TestNode node = TestNode.start("--enable-debug-command", "yes");
    private final Connection admin = node.connect();
    private final Connection tenant = node.connect();
    private final int port = Scrape.open(admin);

    @AfterEach
    void stop() {
        tenant.close();
        admin.close();
        node.close();
    }

    @Test
    void eachUserHasItsRequestsErrorsAndTime() {
        logIn("acme");
        tenant.send("SET acme:a 1\r\nGET acme:a\r\nGET bolt:a\r\nLPUSH acme:a 1\r\nNOSUCH\r\nDEBUG SLEEP 0.05\r\n");
        for (int i = 0; i < 6; i++) {
            tenant.frame();
        }
        logIn("bolt");
        tenant.ask("GET", "bolt:a");

        Scrape page = Scrape.of(port);

        assertThat(page.value("granary_user_requests_total{user=\"acme\"}")).isEqualTo(7);
        assertThat(page.value("granary_user_errors_total{user=\"acme\"}")).isEqualTo(3);
        assertThat(page.value("granary_user_cpu_seconds_total{user=\"acme\"}")).isGreaterThan(0.04);
        assertThat(page.value("granary_user_requests_total{user=\"bolt\"}")).isEqualTo(2);
        assertThat(page.value("granary_user_errors_total{user=\"bolt\"}")).isZero();
    }

    @Test
    void onlyTheUsersWithTheMostCpuTimeHaveSeries() {
        for (int i = 0; i < UserMetrics.USERS_MAX + 10; i++) {
            logIn("user" + i);
        }
        logIn("zulu");
        tenant.ask("DEBUG", "SLEEP", "0.05");
        admin.ask("ACL", "SETUSER", "idle");
        admin.ask("ACL", "DELUSER", "user0");

        Scrape page = Scrape.of(port);

        assertThat(page.samples().keySet()).filteredOn(series -> series.startsWith("granary_user_")).hasSize(3 * UserMetrics.USERS_MAX)
                .contains("granary_user_requests_total{user=\"zulu\"}");
        assertThat(page.value("granary_users_omitted")).isEqualTo(11);
    }

    @Test
    void onlyALocalReaderSeesTheUsersByDefault() throws IOException {
        logIn("acme");
        assertThat(pageFor("127.0.0.1")).contains("acme");
        assertThat(pageFor("127.0.0.6")).contains("redis_up 1").doesNotContain("acme", "granary_user");

        admin.configure("metrics-per-user", "yes");
        assertThat(pageFor("127.0.0.6")).contains("acme");

        admin.configure("metrics-per-user", "no");
        assertThat(pageFor("127.0.0.1")).contains("redis_up 1").doesNotContain("acme", "granary_user");
    }

    private void logIn(String user) {
        admin.ask("ACL", "SETUSER", user, "on", ">secret", "~" + user + ":*", "+@all", "+debug");
        assertThat(tenant.ask("AUTH", user, "secret").text()).isEqualTo("OK");
    }

    private String pageFor(String reader) throws IOException {
        try (Socket socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), port, InetAddress.ofLiteral(reader), 0)) {
            socket.getOutputStream().write("GET /metrics HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
