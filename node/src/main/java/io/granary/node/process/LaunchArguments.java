package io.granary.node.process;

import java.util.Objects;
import java.util.stream.IntStream;

/**
 * The arguments that a launcher passes in the environment: see {@code hide_arguments} in {@code bin/launcher.sh}. Every user of a machine
 * can read the arguments of a process, and a JVM cannot overwrite them as redis-server does.
 */
public final class LaunchArguments {

    /** The number of arguments. It is a property, because child processes inherit variables. */
    private static final String COUNT = "granary.arguments";
    private static final String VARIABLE = "GRANARY_ARGUMENT_";

    private LaunchArguments() {}

    /** Returns the arguments that the user has typed. Without a launcher, these are the arguments of the JVM. */
    public static String[] orElse(String[] ofJvm) {
        Integer count = Integer.getInteger(COUNT);
        return count == null ? ofJvm : IntStream.rangeClosed(1, count)
                .mapToObj(number -> Objects.requireNonNull(System.getenv(VARIABLE + number), VARIABLE + number)).toArray(String[]::new);
    }
}
