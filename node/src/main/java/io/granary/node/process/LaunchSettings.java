package io.granary.node.process;

import io.granary.node.config.ConfigExcerpt;
import io.granary.node.config.ConfigInput;
import io.granary.node.config.ServerArguments;
import java.io.IOException;
import java.util.Map;
import java.util.Set;

/** The program that tells {@code bin/granary-server} how to start the JVM of a node. It takes the arguments of the node. */
public final class LaunchSettings {

    private LaunchSettings() {}

    /** Prints a mark, whether the node runs as a daemon, its number of databases, its memory limit, and {@link ConfigInput#consumed}. */
    public static void main(String[] arguments) throws IOException {
        ConfigInput input = new ConfigInput(System.in, System.getenv());
        Map<String, String> values = ConfigExcerpt.of(
                ServerArguments.of(LaunchArguments.orElse(arguments)), input,
                Set.of("daemonize", "supervised", "cluster-databases", "memory-limit")::contains);
        // a supervisor would think that a daemon has died
        boolean supervised = Set.of("systemd", "auto").contains(values.getOrDefault("supervised", "no"))
                && !System.getenv().getOrDefault("NOTIFY_SOCKET", "").isEmpty();
        System.out.println(String.join(" ", "granary:launch", supervised ? "no" : values.getOrDefault("daemonize", "no"),
                values.getOrDefault("cluster-databases", "1"), values.getOrDefault("memory-limit", "0"), input.consumed()));
    }
}
