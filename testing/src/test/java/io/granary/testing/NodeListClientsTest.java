package io.granary.testing;

import static io.granary.slots.kit.Timeouts.TIMEOUT_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.KeyValue;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.masterreplica.MasterReplica;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.redisson.Redisson;
import org.redisson.api.RBlockingQueue;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.config.ReadMode;
import redis.clients.jedis.Jedis;

/**
 * With the settings of the job queue guide, clients that ask each node for its role find the primary: HAProxy with the configuration of
 * the manual, Redisson in replicated mode, and Lettuce, GLIDE and Predis with a list of nodes.
 */
@Tag("system")
class NodeListClientsTest {

    private static final String BLOCK = "```haproxy\n";
    private static final int JOBS_PER_STEP = 100;
    private static final int BACKLOG = 20;

    /** A client's connection to its queue. {@code pop} returns null without a job. */
    private record Link(Consumer<String> push, Callable<String> pop, Runnable close) {}

    /** A producer and a worker in one thread. As applications do, it connects again after an error. */
    private static final class Application implements AutoCloseable {

        private final Set<String> pending = ConcurrentHashMap.newKeySet();
        private final AtomicInteger finished = new AtomicInteger();
        private final List<Exception> errors = new CopyOnWriteArrayList<>();
        private final Thread thread;
        private volatile boolean producing = true;
        private volatile boolean running = true;
        private int offered;

        Application(String name, Supplier<Link> connect) {
            thread = Thread.ofPlatform().name(name).daemon().start(() -> {
                while (running) {
                    try {
                        work(connect.get());
                    } catch (Exception error) {
                        errors.add(error);
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
                    }
                }
            });
        }

        private void work(Link link) throws Exception {
            try {
                while (running) {
                    while (producing && pending.size() < BACKLOG) {
                        String job = "job" + offered++;
                        link.push().accept(job);
                        pending.add(job);
                    }
                    String job = link.pop().call();
                    if (job != null && pending.remove(job)) {
                        finished.incrementAndGet();
                    }
                }
            } finally {
                link.close().run();
            }
        }

        void awaitJobs() {
            int wanted = finished.get() + JOBS_PER_STEP;
            await().untilAsserted(() -> assertThat(finished).as("%s", this).hasValueGreaterThan(wanted));
        }

        @Override
        public void close() {
            running = false;
            await().until(() -> !thread.isAlive());
        }

        @Override
        public String toString() {
            return thread.getName() + " " + errors.stream().map(Exception::toString).distinct().limit(5).toList();
        }
    }

    /** A client in another language, from {@code resources/clients}. */
    private record ClientProcess(Process process) implements AutoCloseable {

        static ClientProcess start(String interpreter, String file, String... arguments) throws IOException {
            ProcessBuilder builder = new ProcessBuilder(Programs.find(interpreter).toString(), "src/test/resources/clients/" + file);
            builder.command().addAll(List.of(arguments));
            return new ClientProcess(builder.redirectError(Redirect.INHERIT).start());
        }

        Link link() {
            return new Link(job -> ask("push " + job), () -> ask("pop"), () -> { });
        }

        private @Nullable String ask(String request) {
            try {
                process.outputWriter().append(request).append('\n').flush();
                String reply = process.inputReader().readLine();
                if (reply == null || !reply.startsWith("+")) {
                    throw new IOException(reply);
                }
                return reply.length() == 1 ? null : reply.substring(1);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }

        @Override
        public void close() {
            process.destroyForcibly().onExit().join();
        }
    }

    @Test
    void aReplicaCrashDisturbsNoClientAndAPrimaryCrashLosesNoJob(@TempDir Path directory) throws IOException {
        try (TestCluster cluster = TestCluster.start(ClusterPlan.of(1, 2, "--standalone-forwarding", "no", "--cluster-promise", "on",
                "--appendonly", "yes", "--appendfsync", "always").withVoters())) {
            List<Integer> ports = SentinelPorts.open(cluster.nodes(), "standalone-port");
            int front = NodePorts.next();
            Path log = directory.resolve("haproxy.log");
            Process haproxy = new ProcessBuilder(Programs.find("haproxy").toString(), "-db", "-n", "100", "-f",
                    Files.writeString(directory.resolve("haproxy.cfg"), recipe(front, ports)).toString())
                    .redirectErrorStream(true).redirectOutput(log.toFile()).start();
            try {
                await().until(() -> Files.readString(log).lines().filter(line -> line.contains("is DOWN")).count() >= 2);
                int primary = ports.get(cluster.nodes().indexOf(cluster.primaryOf("")));
                String list = Stream.concat(Stream.of(primary), ports.stream()).distinct().map(String::valueOf)
                        .collect(Collectors.joining(","));
                try (ClientProcess node = ClientProcess.start("node", "glide-queue.js", list,
                                Programs.installed("glide/node_modules/@valkey/valkey-glide").toString());
                        ClientProcess php = ClientProcess.start("php", "predis-queue.php", list);
                        Application glide = new Application("GLIDE", node::link);
                        Application predis = new Application("Predis", php::link);
                        Application balanced = new Application("HAProxy", () -> jedis(front));
                        Application redisson = new Application("Redisson", () -> redisson(ports));
                        Application lettuce = new Application("Lettuce", () -> lettuce(ports))) {
                    crashNodes(cluster, ports, List.of(balanced, redisson, lettuce, glide, predis));
                }
            } finally {
                haproxy.destroyForcibly().onExit().join();
            }
        }
    }

    private static void crashNodes(TestCluster cluster, List<Integer> ports, List<Application> applications) {
        EmbeddedNode primary = cluster.primaryOf("");
        EmbeddedNode replica = cluster.replicasOf(primary).getFirst();
        applications.forEach(Application::awaitJobs);
        cluster.kill(replica);
        applications.forEach(Application::awaitJobs);
        cluster.restart(replica);
        cluster.awaitOk();
        SentinelPorts.set(replica, "standalone-port", ports.get(cluster.nodes().indexOf(replica)));
        applications.forEach(Application::awaitJobs);
        applications.forEach(application -> assertThat(application.errors).as("%s", application).isEmpty());

        cluster.kill(primary);
        applications.forEach(Application::awaitJobs);
        applications.forEach(application -> application.producing = false);
        await().untilAsserted(() -> applications.forEach(
                application -> assertThat(application.pending).as("the accepted jobs that %s has not run", application).isEmpty()));
    }

    private static String recipe(int front, List<Integer> ports) throws IOException {
        String page = Files.readString(Path.of("../docs/operating/workers.md"));
        int begin = page.indexOf(BLOCK) + BLOCK.length();
        String block = page.substring(begin, page.indexOf("```", begin));
        assertThat(block).contains("bind :6379\n");
        return block.replace("bind :6379", "bind 127.0.0.1:" + front).replaceAll("(?m)^ +server .*\n", "")
                + ports.stream().map(port -> "    server node" + port + " 127.0.0.1:" + port + "\n").collect(Collectors.joining());
    }

    private static Link jedis(int port) {
        Jedis jedis = new Jedis("127.0.0.1", port, TIMEOUT_MS);
        return new Link(job -> jedis.lpush("jedis", job), () -> {
            List<String> popped = jedis.brpop(1, "jedis");
            return popped == null ? null : popped.getLast();
        }, jedis::close);
    }

    private static Link redisson(List<Integer> ports) {
        Config config = new Config().setNettyThreads(2).setCodec(org.redisson.client.codec.StringCodec.INSTANCE);
        config.useReplicatedServers().setReadMode(ReadMode.MASTER).setScanInterval(200).setTimeout(5000)
                .addNodeAddress(ports.stream().map(port -> "redis://127.0.0.1:" + port).toArray(String[]::new));
        RedissonClient client = Redisson.create(config);
        RBlockingQueue<String> queue = client.getBlockingQueue("redisson");
        return new Link(queue::add, () -> queue.poll(1, TimeUnit.SECONDS), client::shutdown);
    }

    /** With a static list, Lettuce asks for the roles only when it connects. */
    private static Link lettuce(List<Integer> ports) {
        RedisClient client = RedisClient.create();
        try {
            client.setOptions(ClientOptions.builder().autoReconnect(false).build());
            var commands = MasterReplica.connect(client, StringCodec.UTF8,
                    ports.stream().map(port -> RedisURI.create("127.0.0.1", port)).toList()).sync();
            return new Link(job -> commands.lpush("lettuce", job), () -> {
                KeyValue<String, String> popped = commands.brpop(1, "lettuce");
                return popped == null ? null : popped.getValue();
            }, client::shutdown);
        } catch (RuntimeException noPrimary) {
            client.shutdown();
            throw noPrimary;
        }
    }
}
