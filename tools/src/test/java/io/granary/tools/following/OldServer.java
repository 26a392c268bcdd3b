package io.granary.tools.following;

import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.tier.Programs;
import io.granary.tools.trial.Program;
import io.granary.tools.trial.TrialNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The servers from which users move in. */
public enum OldServer implements OldProgram {
    REDIS_6, REDIS_7, REDIS_8, VALKEY_9;

    /** A server has a configuration file if its folder contains this one. */
    static final String CONFIGURATION = "server.conf";
    static final List<String> ALLOWING_DEBUG = List.of("--enable-debug-command", "yes");
    private static final Duration POLL = Duration.ofMillis(10);

    Program program() {
        Path path = switch (this) {
            case REDIS_6 -> Programs.installed("redis-6/bin/redis-server");
            case REDIS_7 -> Programs.find("redis-server");
            case REDIS_8 -> Programs.installed("redis-server/bin/redis-server");
            case VALKEY_9 -> Programs.installed("valkey-server/bin/valkey-server");
        };
        return new Program(name(), List.of(path.toString()));
    }

    List<String> allowingDebug() {
        return this == REDIS_6 ? List.of() : ALLOWING_DEBUG;
    }

    @Override
    public boolean needsStoppedWriters() {
        return this == REDIS_6;
    }

    @Override
    public TrialNode start(Path folder, String... directives) throws IOException {
        List<String> words = new ArrayList<>(program().words());
        if (Files.exists(folder.resolve(CONFIGURATION))) {
            words.add(folder.resolve(CONFIGURATION).toString());
        }
        return start(new Program(name(), words), allowingDebug(), folder, directives);
    }

    static TrialNode start(Program program, List<String> allowingDebug, Path folder, String... directives) throws IOException {
        List<String> all = new ArrayList<>(List.of("--save", "", "--repl-diskless-sync-delay", "0"));
        all.addAll(allowingDebug);
        all.addAll(List.of(directives));
        TrialNode server = new TrialNode(program, NodePorts.next(), folder, all);
        start(server);
        return server;
    }

    /** Starts a server again. Returns when it answers. */
    static void start(TrialNode server) throws IOException {
        server.start();
        await().pollInterval(POLL).until(server::answers);
    }
}
