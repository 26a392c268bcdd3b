package io.granary.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.tier.Programs;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.PropertiesPropertySource;
import org.springframework.data.redis.core.StringRedisTemplate;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisDataException;

/** The lines with which the page of clients connects an application: no request fails while a killed primary is replaced. */
@Tag("system")
@GranaryTest(directives = {"--cluster-write-quorum", "majority"})
class ClientsPageTest {

    private static final Path CLIENTS = Path.of("../docs/operating/clients.md");
    private static final int KEYS = 20;
    private static final int SECONDS_MAX = 60;
    /** A key in slot 0, whose primary serves the standalone server. */
    private static final String IN_SLOT_0 = "{06S}";
    /** Not the first one in PATH: only this one knows the packages of Debian. */
    private static final String PYTHON = "/usr/bin/python3";

    private static final String NO_DEPRECATION = """
            import warnings
            warnings.simplefilter("error", DeprecationWarning)
            """;

    /** The programs write each line that they read to a key, and print the value of the key. */
    private static final String REST_IN_PYTHON = """

            import sys
            for line in sys.stdin:
                redis.set(line.strip(), line.strip())
                print(redis.get(line.strip()).decode(), flush=True)
            """;
    private static final String REST_IN_JAVASCRIPT = """

            require("readline").createInterface({ input: process.stdin }).on("line", async (line) => {
                await redis.set(line, line);
                console.log(await redis.get(line));
            }).on("close", () => redis.disconnect());
            """;
    private static final String REST_OF_CELERY = """

            import sys
            from celery.contrib.testing.worker import start_worker

            @app.task
            def echo(text):
                return text

            with start_worker(app, perform_ping_check=False):
                for line in sys.stdin:
                    print(echo.delay(line.strip()).get(timeout=30), flush=True)
            """;

    @TempDir
    private Path folder;

    @Test
    void springBoot(TestCluster cluster) throws IOException {
        assertThat(Files.readString(Path.of("src/test/java/io/granary/testing/RedisConfiguration.java")))
                .endsWith(lines("spring-class", cluster));
        Properties properties = new Properties();
        properties.load(new StringReader(lines("spring", cluster)));
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            context.getEnvironment().getPropertySources().addFirst(new PropertiesPropertySource("page", properties));
            context.register(DataRedisAutoConfiguration.class, RedisConfiguration.class);
            context.refresh();
            StringRedisTemplate redis = context.getBean(StringRedisTemplate.class);
            surviveAKill(cluster, lastPrimary(cluster), key -> {
                redis.opsForValue().set(key, key);
                return String.valueOf(redis.opsForValue().get(key));
            });
        }
    }

    @Test
    void python(TestCluster cluster) throws IOException, InterruptedException {
        runAndKill(cluster, lastPrimary(cluster), lines("python", cluster) + REST_IN_PYTHON, Programs.find(PYTHON));
    }

    @Test
    void currentPythonClientWithoutWarnings(TestCluster cluster) throws IOException, InterruptedException {
        String program = NO_DEPRECATION + lines("python", cluster) + REST_IN_PYTHON;
        runAndKill(cluster, lastPrimary(cluster), program, Programs.installed("redis-py/bin/python"));
    }

    @Test
    void node(TestCluster cluster) throws IOException, InterruptedException {
        Programs.installed("ioredis/node_modules/ioredis");
        runAndKill(cluster, lastPrimary(cluster), lines("node", cluster) + REST_IN_JAVASCRIPT, Programs.find("node"));
    }

    @Test
    void celery(TestCluster cluster) throws IOException, InterruptedException {
        EmbeddedNode owner = cluster.primaryOf(IN_SLOT_0);
        EmbeddedNode door = cluster.nodes().stream().filter(node -> node != owner).findFirst().orElseThrow();
        String port = Integer.toString(openStandalonePort(door));
        runAndKill(cluster, owner, lines("celery", cluster).replace("PORT", port) + REST_OF_CELERY, Programs.find(PYTHON));
    }

    @Test
    void jedis(TestCluster cluster) throws IOException, InterruptedException {
        assertThat(Files.readString(Path.of("src/test/java/io/granary/testing/Accounts.java")))
                .containsIgnoringWhitespaces(lines("jedis", cluster), lines("unconfirmed", cluster));
        try (Accounts accounts = accounts(cluster)) {
            accounts.deposit("ada", "first", 100);
            cluster.kill(cluster.primaryOf("ada"));
            accounts.deposit("ada", "second", 20);
            assertThat(accounts.balance("ada")).isEqualTo("120");
        }
    }

    @Test
    void anUnconfirmedDepositIsRepeatedAndCountsOnce(TestCluster cluster) throws Exception {
        EmbeddedNode primary = cluster.primaryOf("ada");
        EmbeddedNode replica = cluster.replicasOf(primary).getFirst();
        try (Accounts accounts = accounts(cluster); Jedis operator = new Jedis("127.0.0.1", primary.port(), SECONDS_MAX * 1000)) {
            accounts.deposit("ada", "first", 100);
            operator.configResetStat();
            FutureTask<String> balance = new FutureTask<>(() -> {
                cluster.cut(primary, replica);
                accounts.deposit("ada", "second", 20);
                return accounts.balance("ada");
            });
            Thread.ofPlatform().start(balance);

            await().atMost(SECONDS_MAX, TimeUnit.SECONDS)
                    .untilAsserted(() -> assertThat(operator.info("errorstats")).contains("errorstat_UNCONFIRMED"));
            assertThat(balance).isNotDone();
            cluster.heal();

            assertThat(balance.get(SECONDS_MAX, TimeUnit.SECONDS)).isEqualTo("120");
        }
    }

    private static Accounts accounts(TestCluster cluster) {
        return new Accounts(cluster.nodes().stream().map(node -> new HostAndPort("127.0.0.1", node.port())).collect(Collectors.toSet()));
    }

    private static int openStandalonePort(EmbeddedNode node) {
        try (Jedis operator = new Jedis("127.0.0.1", node.port())) {
            for (int port = node.port() + 137; port < node.port() + 7000; port += 137) {
                try {
                    operator.configSet("standalone-port", Integer.toString(port));
                    return port;
                } catch (JedisDataException _) {
                    // another program uses the port
                }
            }
            throw new AssertionError("no port is free");
        }
    }

    /** The last one of CLUSTER SLOTS, because redis-py 4.3 cannot do without the first one. */
    private static EmbeddedNode lastPrimary(TestCluster cluster) {
        try (Jedis client = new Jedis("127.0.0.1", cluster.nodes().getFirst().port())) {
            List<?> ranges = (List<?>) client.sendCommand(Protocol.Command.CLUSTER, "SLOTS");
            long port = (Long) ((List<?>) ((List<?>) ranges.getLast()).get(2)).get(1);
            return cluster.nodes().stream().filter(node -> node.port() == port).findFirst().orElseThrow();
        }
    }

    /** The block of this client, with the ports of the cluster. */
    private static String lines(String client, TestCluster cluster) throws IOException {
        Matcher block = Pattern.compile("<!-- client: " + client + " -->\n```\\w+\n(.*?)```", Pattern.DOTALL)
                .matcher(Files.readString(CLIENTS));
        assertThat(block.find()).as(client).isTrue();
        String lines = block.group(1);
        for (int i = 0; i < cluster.nodes().size(); i++) {
            lines = lines.replace(Integer.toString(7001 + i), Integer.toString(cluster.nodes().get(i).port()));
        }
        return lines;
    }

    /** @param echo writes to a key and returns its value */
    private static void surviveAKill(TestCluster cluster, EmbeddedNode victim, UnaryOperator<String> echo) {
        for (int i = 0; i < KEYS; i++) {
            assertThat(echo.apply("key:" + i)).isEqualTo("key:" + i);
        }
        cluster.kill(victim);
        for (int i = 0; i < KEYS; i++) {
            assertThat(echo.apply("key:" + i)).isEqualTo("key:" + i);
        }
    }

    private void runAndKill(TestCluster cluster, EmbeddedNode victim, String program, Path interpreter) throws IOException,
            InterruptedException {
        Path file = Files.writeString(folder.resolve("program"), program);
        Path errors = folder.resolve("errors");
        ProcessBuilder builder = new ProcessBuilder(interpreter.toString(), file.toString()).redirectError(errors.toFile());
        builder.environment().put("NODE_PATH", Path.of("../target/ioredis/node_modules").toAbsolutePath().toString());
        Process process = builder.start();
        try (BufferedWriter requests = process.outputWriter(); BufferedReader replies = process.inputReader()) {
            surviveAKill(cluster, victim, key -> ask(requests, replies, key, errors));
        } finally {
            if (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
                process.destroyForcibly();
            }
        }
    }

    private static String ask(BufferedWriter requests, BufferedReader replies, String key, Path errors) {
        try {
            requests.write(key + "\n");
            requests.flush();
            String reply = replies.readLine();
            return reply != null ? reply : fail(Files.readString(errors));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
