package io.granary.testing;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static io.granary.testing.EchoProgram.IN_BULLMQ;
import static io.granary.testing.EchoProgram.IN_CELERY;
import static io.granary.testing.EchoProgram.IN_GO;
import static io.granary.testing.EchoProgram.IN_JAVASCRIPT;
import static io.granary.testing.EchoProgram.IN_NODE_REDIS;
import static io.granary.testing.EchoProgram.IN_PYTHON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedNode;
import io.granary.slots.tier.Programs;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.convert.ApplicationConversionService;
import org.springframework.boot.data.redis.autoconfigure.ClientResourcesBuilderCustomizer;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.PropertiesPropertySource;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.core.ValueOperations;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;

/** The lines with which the page of clients connects an application: no request fails while a killed primary is replaced. */
@Tag("system")
@GranaryTest
class ClientsPageTest {

    private static final Path CLIENTS = Path.of("../docs/operating/clients.md");
    private static final Pattern BLOCK = Pattern.compile("(?:<!-- client: (\\S+) -->\n)?```\\w+\n(.*?)```", Pattern.DOTALL);
    private static final int KEYS = 20;
    /** Includes the compilation of the Go programs. */
    private static final Duration START_MAX = Duration.ofMinutes(3);
    /** Half of the minute after which some clients reload the topology by default. */
    private static final Duration OUTAGE_MAX = Duration.ofSeconds(30);
    /** A key in slot 0, whose primary serves the standalone server. */
    private static final String IN_SLOT_0 = "{06S}";
    /** Not the first one in PATH: only this one knows the packages of Debian. */
    private static final String PYTHON = "/usr/bin/python3";

    private static final String NO_DEPRECATION = """
            import warnings
            warnings.simplefilter("error", DeprecationWarning)
            """;

    /** By their names. Each writes a key with its own name as the value, and returns the value. */
    private final Map<String, UnaryOperator<String>> clients = new LinkedHashMap<>();
    private final List<EchoProgram> programs = new ArrayList<>();
    /** What replaces the ports of the page. */
    private final Map<String, Integer> ports = new HashMap<>();

    @TempDir
    private Path folder;

    @AfterEach
    void endPrograms() {
        programs.forEach(EchoProgram::close);
    }

    /** The victim is the first address of each list, and also the primary of the standalone server. */
    @Test
    void noClientFailsARequestWhileAPrimaryIsReplaced(TestCluster cluster) throws IOException {
        EmbeddedNode victim = cluster.primaryOf(IN_SLOT_0);
        List<EmbeddedNode> nodes = Stream.concat(Stream.of(victim), cluster.nodes().stream()).distinct().toList();
        openPorts(nodes);
        for (String mode : List.of("", "-sentinel")) {
            start("python" + mode, ".py", lines -> NO_DEPRECATION + lines + IN_PYTHON,
                    Programs.installed("redis-py/bin/python").toString());
            start("node" + mode, ".js", lines -> lines + IN_JAVASCRIPT, Programs.find("node").toString());
            start("go" + mode, ".go", IN_GO::formatted, Programs.installed("go/bin/go").toString(), "run");
        }
        start("node-redis", ".js", lines -> lines + IN_NODE_REDIS, Programs.find("node").toString());
        start("bullmq", ".js", lines -> lines.replace("{jobs}", IN_SLOT_0) + IN_BULLMQ, Programs.find("node").toString());
        start("celery", "-app.py", lines -> lines + IN_CELERY, Programs.find(PYTHON).toString());
        assertThat(Files.readString(Path.of("src/test/java/io/granary/testing/Accounts.java")))
                .containsIgnoringWhitespaces(lines("jedis"), lines("unconfirmed"));
        try (AnnotationConfigApplicationContext context = spring(_ -> { }); Accounts accounts = accounts(cluster);
                RedisClient lettuce = RedisClient.create(lines("lettuce-sentinel").strip())) {
            ValueOperations<String, String> values = context.getBean(StringRedisTemplate.class).opsForValue();
            add("spring", values::set, key -> String.valueOf(values.get(key)));
            RedisCommands<String, String> commands = lettuce.connect().sync();
            add("lettuce-sentinel", commands::set, commands::get);
            clients.put("jedis", key -> {
                assertThatNoException().isThrownBy(() -> accounts.deposit(key, "payment", 100));
                assertThat(accounts.balance(key)).isEqualTo("100");
                return key;
            });
            assertThat(BLOCK.matcher(Files.readString(CLIENTS)).results().map(block -> block.group(1))).as("the blocks without a client")
                    .filteredOn(name -> !clients.containsKey(name)).containsExactly("spring-class", "unconfirmed");
            attachToFirstSentinel("go-sentinel", nodes);
            surviveAKill(cluster, victim);
        }
    }

    @Test
    void springSurvivesAKillDuringATopologyRefresh(TestCluster cluster) throws IOException {
        useDataPorts(cluster.nodes());
        EmbeddedNode victim = cluster.primaryOf("cart");
        UnansweredRequests unanswered = new UnansweredRequests();
        try (AnnotationConfigApplicationContext context = spring(resources -> resources.nettyCustomizer(unanswered))) {
            ValueOperations<String, String> values = context.getBean(StringRedisTemplate.class).opsForValue();
            values.set("cart", "book");
            assertThat(unanswered.fromNextTopologyRefresh(victim.port())).succeedsWithin(OUTAGE_MAX);
            Future<String> cart = CompletableFuture.supplyAsync(() -> String.valueOf(values.get("cart")), Thread.ofVirtual()::start);

            cluster.kill(victim);

            assertThat(cart).succeedsWithin(OUTAGE_MAX).isEqualTo("book");
        }
    }

    @Test
    void theOlderPythonClientOfDebianSurvivesTheLossOfALaterPrimary(TestCluster cluster) throws IOException {
        useDataPorts(cluster.nodes());
        start("python", ".py", lines -> lines + IN_PYTHON, Programs.find(PYTHON).toString());
        surviveAKill(cluster, lastPrimary(cluster));
    }

    @Test
    void anUnconfirmedDepositIsRepeatedAndCountsOnce(TestCluster cluster) throws Exception {
        EmbeddedNode primary = cluster.primaryOf("ada");
        EmbeddedNode replica = cluster.replicasOf(primary).getFirst();
        try (Accounts accounts = accounts(cluster); Jedis operator = new Jedis("127.0.0.1", primary.port(), TIMEOUT_MS)) {
            accounts.deposit("ada", "first", 100);
            operator.configResetStat();
            // otherwise the primary would exclude its replica, and confirm the deposit
            operator.configSet("min-replicas-to-write", "1");
            FutureTask<String> balance = new FutureTask<>(() -> {
                cluster.cut(primary, replica);
                accounts.deposit("ada", "second", 20);
                return accounts.balance("ada");
            });
            Thread.ofPlatform().start(balance);

            await().untilAsserted(() -> assertThat(operator.info("errorstats")).contains("errorstat_UNCONFIRMED"));
            assertThat(balance).isNotDone();
            cluster.heal();

            assertThat(balance.get(TIMEOUT_MS, TimeUnit.MILLISECONDS)).isEqualTo("120");
            operator.configSet("min-replicas-to-write", "0");
        }
    }

    private static Accounts accounts(TestCluster cluster) {
        return new Accounts(cluster.nodes().stream().map(node -> new HostAndPort("127.0.0.1", node.port())).collect(Collectors.toSet()));
    }

    private AnnotationConfigApplicationContext spring(ClientResourcesBuilderCustomizer resources) throws IOException {
        assertThat(Files.readString(Path.of("src/test/java/io/granary/testing/RedisConfiguration.java"))).endsWith(lines("spring-class"));
        Properties properties = new Properties();
        properties.load(new StringReader(lines("spring")));
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.getEnvironment().getPropertySources().addFirst(new PropertiesPropertySource("page", properties));
        context.getBeanFactory().setConversionService(ApplicationConversionService.getSharedInstance());
        context.register(DataRedisAutoConfiguration.class, RedisConfiguration.class);
        context.registerBean(ClientResourcesBuilderCustomizer.class, () -> resources);
        context.refresh();
        return context;
    }

    private void useDataPorts(List<EmbeddedNode> nodes) {
        for (int i = 0; i < nodes.size(); i++) {
            ports.put(Integer.toString(7001 + i), nodes.get(i).port());
        }
    }

    private void openPorts(List<EmbeddedNode> nodes) {
        useDataPorts(nodes);
        SentinelPorts opened = SentinelPorts.open(nodes);
        ports.put("PORT", opened.standalone().get(1));
        for (int i = 0; i < nodes.size(); i++) {
            ports.put(Integer.toString(26379 + i), opened.sentinels().get(i));
        }
    }

    /** go-redis keeps the sentinel that answers first, so the others stay closed during its first request. */
    private void attachToFirstSentinel(String client, List<EmbeddedNode> nodes) {
        nodes.stream().skip(1).forEach(node -> SentinelPorts.set(node, "sentinel-port", 0));
        assertThat(write(client, "attach")).succeedsWithin(START_MAX);
        for (int i = 1; i < nodes.size(); i++) {
            SentinelPorts.set(nodes.get(i), "sentinel-port", ports.get(Integer.toString(26379 + i)));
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
    private String lines(String client) throws IOException {
        String lines = BLOCK.matcher(Files.readString(CLIENTS)).results().filter(block -> client.equals(block.group(1)))
                .findFirst().orElseThrow().group(2);
        return Pattern.compile("\\w+").matcher(lines).replaceAll(word -> Objects.toString(ports.get(word.group()), word.group()));
    }

    /** @param program completes the block of the client */
    private void start(String client, String suffix, UnaryOperator<String> program, String... command) throws IOException {
        programs.add(new EchoProgram(folder.resolve(client + suffix), program.apply(lines(client)), command));
        clients.put(client, programs.getLast());
    }

    private void add(String client, BiConsumer<String, String> set, UnaryOperator<String> get) {
        clients.put(client, key -> {
            set.accept(key, key);
            return get.apply(key);
        });
    }

    private void surviveAKill(TestCluster cluster, EmbeddedNode victim) {
        allClientsWrite("before", START_MAX);
        cluster.kill(victim);
        allClientsWrite("after", OUTAGE_MAX);
    }

    /** The clients work at the same time, so each of them meets the failover. */
    private void allClientsWrite(String phase, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        Map<String, Future<Void>> runs = new LinkedHashMap<>();
        clients.keySet().forEach(name -> runs.put(name, write(name, phase)));
        runs.forEach((name, run) -> assertThat(run).as("%s %s the kill", name, phase)
                .succeedsWithin(Duration.ofNanos(deadline - System.nanoTime())));
    }

    private Future<Void> write(String client, String phase) {
        return CompletableFuture.runAsync(() -> {
            for (int i = 0; i < KEYS; i++) {
                String key = client + ":" + phase + ":" + i;
                assertThat(clients.get(client).apply(key)).isEqualTo(key);
            }
        }, Thread.ofPlatform().daemon()::start);
    }
}
