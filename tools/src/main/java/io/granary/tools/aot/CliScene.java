package io.granary.tools.aot;

import io.granary.node.process.LaunchArguments;
import io.granary.tools.client.Address;
import io.granary.tools.granary.GranaryCli;
import java.util.List;

/**
 * The training run of the CLI. It starts a node, and calls the verbs that scripts repeat. An AOT cache has the classes of one process, so
 * {@code bin/granary} runs this class in place of the CLI while it creates the cache.
 */
public final class CliScene {

    private CliScene() {}

    /** The arguments are the port and the data folder of the node, which keeps running. */
    public static void main(String[] ofJvm) {
        String[] arguments = LaunchArguments.orElse(ofJvm);
        String port = arguments[0];
        String node = Address.local(Integer.parseInt(port)).toString();
        // the verb is not the first word, so the CLI reads all verbs, and the cache has their classes
        call("--nodes", "1", "up", "--port", port, "--data", arguments[1],
                "--directive", "maxmemory 100mb", "--directive", "maxmemory-policy allkeys-lru", "--directive", "io-threads 2");
        for (String verb : List.of("status", "check", "info")) {
            call(verb, node);
            call(verb, node, "--json");
        }
        call("call", node, "PING");
        call("call", node, "PING", "--json");
        System.exit(0);
    }

    private static void call(String... words) {
        int status = GranaryCli.execute(words);
        if (status != 0) {
            System.exit(status);
        }
    }
}
