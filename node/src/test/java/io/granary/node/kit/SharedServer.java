package io.granary.node.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A node or a cluster that the tests of a class share. Keep it in a static field with {@code @RegisterExtension}.
 *
 * <p>Each test finds the directives of the start, no keys, no clients and no statistics. A test that changes anything else, such as users,
 * functions or slots, needs {@link OwnServer}. After a failed test the state of the server is unknown, so the next test gets a new one.
 */
public final class SharedServer<T extends AutoCloseable> implements BeforeEachCallback, AfterEachCallback, AfterAllCallback {

    private final Supplier<T> start;
    private final Function<T, List<Integer>> ports;

    /** The directives with which each shared node has started, by its port. */
    private final Map<Integer, Map<String, String>> initial = new HashMap<>();

    private @Nullable T shared;
    private @Nullable T own;

    private SharedServer(Supplier<T> start, Function<T, List<Integer>> ports) {
        this.start = start;
        this.ports = ports;
    }

    /** A node as from {@link TestNode#start}. */
    public static SharedServer<TestNode> node(String... directives) {
        return new SharedServer<>(() -> TestNode.start(directives), node -> List.of(node.port()));
    }

    /** A cluster as from {@link EmbeddedCluster#start(int, String...)}. */
    public static SharedServer<EmbeddedCluster> cluster(int nodes, String... directives) {
        return new SharedServer<>(() -> EmbeddedCluster.start(nodes, directives),
                all -> all.nodes().stream().map(EmbeddedNode::port).toList());
    }

    /** The server of the running test. The test must not close it. */
    public T get() {
        if (own != null) {
            return own;
        }
        if (shared == null) {
            shared = start.get();
            for (int port : ports.apply(shared)) {
                try (Connection node = connect(port)) {
                    initial.put(port, directives(node));
                }
            }
        }
        return shared;
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        if (context.getRequiredTestMethod().isAnnotationPresent(OwnServer.class)) {
            own = start.get();
        } else {
            initial.forEach(SharedServer::reset);
        }
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        if (own != null) {
            T used = own;
            own = null;
            used.close();
        } else if (context.getExecutionException().isPresent()) {
            afterAll(context);
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws Exception {
        T used = shared;
        shared = null;
        initial.clear();
        if (used != null) {
            used.close();
        }
    }

    private static void reset(int port, Map<String, String> wanted) {
        try (Connection node = connect(port)) {
            // the node may not have noticed yet that the clients of the last test are gone
            await().pollDelay(Duration.ZERO).until(() -> node.ask("CLIENT", "LIST").text().lines().count() == 1);
            Map<String, String> found = directives(node);
            wanted.forEach((name, value) -> {
                if (!value.equals(found.get(name))) {
                    node.configure(name, value);
                }
            });
            // without the purge, UNDO could bring the keys back, and the CLI would say so
            for (String request : List.of("FLUSHALL", "MEMORY PURGE", "CONFIG RESETSTAT")) {
                assertThat(node.ask(request.split(" ")).text()).as(request).isEqualTo("OK");
            }
        }
    }

    private static Map<String, String> directives(Connection node) {
        List<Frame> pairs = node.ask("CONFIG", "GET", "*").items();
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i < pairs.size(); i += 2) {
            values.put(pairs.get(i).text(), pairs.get(i + 1).text());
        }
        return values;
    }

    private static Connection connect(int port) {
        try {
            return Connection.to(port);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
