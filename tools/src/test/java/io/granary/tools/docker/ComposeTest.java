package io.granary.tools.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.github.dockerjava.api.model.ExposedPort;
import com.github.dockerjava.api.model.PortBinding;
import io.granary.node.embedded.NodePorts;
import io.granary.node.process.DataSizing;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.trial.RedisTools;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.containers.Container.ExecResult;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.utility.MountableFile;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.exceptions.JedisException;

/** The image and the compose file as users have them: one cluster, told from its first start to its end. */
@Tag("system")
@Tag("containers")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ComposeTest {

    private static final String NO_DOCKER = "ComposeTest is skipped, because no Docker answers";
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final int KEYS = 100;
    /** Builds have 144 to 145 MB. The size of the AOT cache, which is nearly half of that, varies by about 2 MB. */
    private static final long IMAGE_BYTES_MAX = 147_000_000;
    private static final long SMALL_BYTES = 256L << 20;
    private static final long CACHE_BYTES = 100L << 20;
    private static final long HALF_A_CORE = 500_000_000;
    private static final Map<String, String> WITHOUT_PASSWORD = Map.of("GRANARY_ALLOW_EMPTY_PASSWORD", "yes");

    private ComposeCluster cluster;

    @BeforeAll
    void up() throws Exception {
        Path root = Path.of("").toAbsolutePath();
        while (!root.resolve("docker-compose.yml").toFile().exists()) {
            root = root.getParent();
        }
        assertThat(System.getenv("TESTCONTAINERS_RYUK_DISABLED")).as("the variables for Testcontainers in tools/pom.xml").isEqualTo("true");
        assumeTrue(DockerClientFactory.instance().isDockerAvailable(), () -> {
            System.out.println(NO_DOCKER);
            return NO_DOCKER;
        });
        cluster = ComposeCluster.of(root);
        cluster.up();
    }

    @AfterAll
    void remove() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private boolean saysOk(int port) {
        try (Jedis node = new Jedis("localhost", port)) {
            return node.clusterInfo().contains("cluster_state:ok");
        } catch (JedisException _) {
            return false;
        }
    }

    /** Whether a node is a primary or a replica with data. A replica without data cannot be elected. */
    private boolean isInStep(int port) {
        try (Jedis node = new Jedis("localhost", port)) {
            String replication = node.info("replication");
            return replication.contains("role:master") || replication.contains("master_link_status:up");
        } catch (JedisException _) {
            return false;
        }
    }

    private String nodes(int node) {
        try (Jedis client = new Jedis("localhost", cluster.port(node))) {
            return client.clusterNodes();
        }
    }

    private RedisClusterClient client() {
        return RedisClusterClient.create(Set.of(new HostAndPort("localhost", cluster.port(2))));
    }

    @Test
    @Order(1)
    void theClusterFormsByItself() throws Exception {
        await().atMost(PATIENCE).until(() ->
                IntStream.rangeClosed(1, ComposeCluster.NODES).mapToObj(cluster::health).allMatch("healthy"::equals));
        assertThat(cluster.ports()).allMatch(this::saysOk);
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(nodes(1).lines()).hasSize(ComposeCluster.NODES)
                .filteredOn(line -> line.contains("slave")).hasSize(3));
        assertThat(cluster.inside(1, "redis-cli", "-p", Integer.toString(cluster.port(1)), "INFO", "promise").lines())
                .contains("promise:on", "aof_fsync:always");
        assertThat(ComposeCluster.imageBytes()).isLessThanOrEqualTo(IMAGE_BYTES_MAX);
        assertThat(cluster.inside(1, "find", "/opt/granary/lib/native", "-type", "f")).contains("libzstd-jni", "liblz4-java");
        assertThat(cluster.inside(1, "id", "-u")).isEqualTo("1000");
    }

    @Test
    @Order(2)
    void clientsOfTheHostAreToldItsName() {
        try (RedisClusterClient client = client()) {
            for (int i = 0; i < KEYS; i++) {
                client.set("key:" + i, "value:" + i);
            }
            // replicas are listed as soon as they have their primary's data
            List<String> names = cluster.ports().stream().map(port -> "localhost:" + port).toList();
            assertThat(client.getClusterNodes().keySet()).isSubsetOf(names).containsAll(names.subList(0, 3));
        }
    }

    @Test
    @Order(3)
    void redisCliOfTheHostFollowsRedirects(@TempDir Path folder) throws Exception {
        String port = Integer.toString(cluster.port(1));
        for (int i = 0; i < KEYS; i += 10) {
            assertThat(RedisTools.cli(folder, "-c", "-p", port, "GET", "key:" + i)).contains("value:" + i);
        }
        assertThat(RedisTools.cli(folder, "--cluster", "check", "127.0.0.1:" + port))
                .contains("[OK] All 16384 slots covered.");
    }

    @Test
    @Order(4)
    void clientsInContainersAreToldAddresses() throws Exception {
        try (GenericContainer<?> beside = new GenericContainer<>(ComposeCluster.IMAGE)) {
            beside.withImagePullPolicy(_ -> false).withNetworkMode(cluster.networkName()).withCommand("sleep", "600");
            for (String entry : System.getProperty("java.class.path").split(":")) {
                Path jar = Path.of(entry);
                if (entry.endsWith(".jar") && Stream.of("jedis", "commons-pool", "json", "gson", "slf4j-api", "authx")
                        .anyMatch(jar.getFileName().toString()::contains)) {
                    beside.withCopyFileToContainer(MountableFile.forHostPath(jar), "/client/" + jar.getFileName());
                }
            }
            String program = ClientInside.class.getName().replace('.', '/') + ".class";
            beside.withCopyFileToContainer(MountableFile.forClasspathResource(program), "/client/" + program);
            beside.start();
            ExecResult result = beside.execInContainer("/opt/granary/runtime/bin/java", "-cp", "/client:/client/*",
                    ClientInside.class.getName(), "node4", Integer.toString(cluster.port(4)));
            assertThat(result.getStdout()).as(result.getStderr()).contains(ClientInside.KEYS + " keys at ")
                    .contains(cluster.address(1) + ":" + cluster.port(1)).doesNotContain("localhost");
            String table = beside.execInContainer(
                    "redis-cli", "-h", "node4", "-p", Integer.toString(cluster.port(4)), "CLUSTER", "NODES").getStdout();
            assertThat(table.strip().lines()).hasSize(ComposeCluster.NODES).noneMatch(line -> line.contains("localhost"));
        }
    }

    @Test
    @Order(4)
    void clientsInANodesOwnContainerReachTheOthers() throws Exception {
        for (int i = 0; i < KEYS; i += 10) {
            assertThat(cluster.inside(1, "redis-cli", "-c", "-p", Integer.toString(cluster.port(1)), "GET", "key:" + i))
                    .isEqualTo("value:" + i);
        }
    }

    /** Hardened hosts start containers with {@code --read-only --tmpfs /tmp}. No library can be loaded from such a folder. */
    @Test
    @Order(4)
    void aNodeNeedsNoFileSystemButItsVolume() throws Exception {
        try (GenericContainer<?> node = new GenericContainer<>(ComposeCluster.IMAGE)) {
            node.withImagePullPolicy(_ -> false).withEnv(WITHOUT_PASSWORD).withTmpFs(Map.of("/tmp", "rw,noexec"))
                    .withCreateContainerCmdModifier(create -> Objects.requireNonNull(create.getHostConfig()).withReadonlyRootfs(true))
                    .withCommand("sh", "-c", "valkey-server --unixsocket /data/socket").start();
            await().atMost(PATIENCE).until(() ->
                    node.execInContainer("valkey-cli", "INFO", "server").getStdout().contains("multiplexing_api:epoll"));
            await().atMost(PATIENCE).until(() -> node.execInContainer("healthcheck").getExitCode() == 0);
        }
    }

    /** As a small pod of {@code deploy/kubernetes}, which has its password in the environment. */
    @Test
    @Order(4)
    void aSmallContainerServesAndSaysThatMaxmemoryDoesNotFit() throws Exception {
        try (GenericContainer<?> node = new GenericContainer<>(ComposeCluster.IMAGE)) {
            node.withImagePullPolicy(_ -> false).withEnv("GRANARY_PASSWORD", "correct \"horse\" \\ battery")
                    .withCreateContainerCmdModifier(create -> Objects.requireNonNull(create.getHostConfig())
                            .withReadonlyRootfs(true).withMemory(SMALL_BYTES).withNanoCPUs(HALF_A_CORE))
                    .withCommand("--maxmemory", "192mb").start();
            await().atMost(PATIENCE).until(() -> node.execInContainer("redis-cli", "SET", "key", "value").getStdout().strip().equals("OK"));
            assertThat(node.getLogs()).contains("maxmemory does not fit: it is 192 MB, but there are only 256 MB");
            assertThat(node.execInContainer("redis-cli", "-a", "wrong", "GET", "key").getStdout()).contains("NOAUTH");
        }
    }

    /** The container has the size that {@code setup.md} gives for its {@code maxmemory}. The kernel would kill a larger process. */
    @Test
    @Order(4)
    @Tag("soak")
    void aCacheWhoseValuesGrowAndThatIsFlushedStaysInItsContainer() {
        long limit = DataSizing.limitFor(CACHE_BYTES);
        int port = NodePorts.next();
        try (GenericContainer<?> node = new GenericContainer<>(ComposeCluster.IMAGE)) {
            node.withImagePullPolicy(_ -> false).withCreateContainerCmdModifier(create -> Objects.requireNonNull(
                            create.withExposedPorts(ExposedPort.tcp(6379)).getHostConfig()).withMemory(limit).withMemorySwap(limit)
                            .withPortBindings(PortBinding.parse("127.0.0.1:" + port + ":6379")))
                    .withEnv(WITHOUT_PASSWORD)
                    .withCommand("--save", "", "--maxmemory", Long.toString(CACHE_BYTES), "--maxmemory-policy", "allkeys-lru").start();
            await().atMost(PATIENCE).until(() -> isInStep(port));
            try (Jedis cache = new Jedis("localhost", port, (int) PATIENCE.toMillis())) {
                for (int flushes = 0; flushes < 2; flushes++) {
                    cache.flushAll();
                    IntStream.of(400, 1_600, 7_000).forEach(valueBytes -> fill(cache, valueBytes));
                }
                InfoText info = InfoText.parse(cache.info("everything"));
                assertThat(info.number("evicted_keys")).isPositive();
                assertThat(info.number("jvm_heap_max")).as("the heap follows the limit of the container").isBetween(limit / 5, limit / 4);
            }
        }
    }

    /** Writes new keys with as many bytes as the cache holds. */
    private static void fill(Jedis cache, int valueBytes) {
        String value = "v".repeat(valueBytes);
        int keysAtOnce = 100_000 / valueBytes;
        for (long first = 0; first < CACHE_BYTES / valueBytes; first += keysAtOnce) {
            cache.mset(LongStream.range(first, first + keysAtOnce).mapToObj(key -> Stream.of(valueBytes + ":" + key, value))
                    .flatMap(pair -> pair).toArray(String[]::new));
        }
    }

    @Test
    @Order(5)
    void aKilledContainerIsReplacedByItsReplica() {
        await().atMost(PATIENCE).until(() -> cluster.ports().stream().allMatch(this::isInStep));
        String before = nodes(2);
        cluster.kill(1);
        try (RedisClusterClient client = client()) {
            for (int i = 0; i < KEYS; i++) {
                int key = i;
                await().atMost(PATIENCE).ignoreExceptionsInstanceOf(JedisException.class)
                        .until(() -> client.set("key:" + key, "again:" + key).equals("OK"));
            }
        }
        String id = idAt(before, cluster.address(1));
        assertThat(nodes(2).lines()).filteredOn(line -> line.startsWith(id)).allMatch(line -> line.contains("fail"));
        cluster.start(1);
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(nodes(2).lines())
                .filteredOn(line -> line.startsWith(id)).hasSize(1)
                .allMatch(line -> line.contains(" slave ") && line.endsWith(" connected")));
    }

    private static String idAt(String nodes, String address) {
        List<String> lines = nodes.lines().filter(line -> line.contains(" " + address + ":")).toList();
        assertThat(lines).hasSize(1);
        return lines.getFirst().substring(0, 40);
    }

    @Test
    @Order(6)
    void downAndUpIsTheSameClusterWithItsData() {
        String before = nodes(2);
        cluster.down();
        cluster.up();
        await().atMost(PATIENCE).until(() -> cluster.ports().stream().allMatch(this::saysOk));
        for (int node = 1; node <= ComposeCluster.NODES; node++) {
            assertThat(idAt(nodes(2), cluster.address(node))).isEqualTo(idAt(before, cluster.address(node)));
        }
        try (RedisClusterClient client = client()) {
            for (int i = 0; i < KEYS; i++) {
                assertThat(client.get("key:" + i)).isEqualTo("again:" + i);
            }
        }
    }
}
