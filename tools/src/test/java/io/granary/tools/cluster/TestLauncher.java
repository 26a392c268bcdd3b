package io.granary.tools.cluster;

import io.granary.slots.tier.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * A launcher of nodes. If the system property {@code granary.dist} names a distribution, as in the build, the
 * launcher is that of the distribution. Otherwise it starts the classes under test.
 */
public final class TestLauncher {

    /**
     * Nodes that live for seconds compile less: only with the first compiler, with little inlining, and only methods with 1,024 calls or a
     * long loop. They see three processors, so that {@code io-threads auto} is two event loops on any machine.
     */
    public static final String SHORT_LIFE = "-XX:ActiveProcessorCount=3 "
            + "-XX:TieredStopAtLevel=1 -XX:Tier0InvokeNotifyFreqLog=10 -XX:Tier3BackEdgeThreshold=10000 -XX:-AOTReplayTraining "
            + "-XX:C1MaxInlineSize=14 -XX:C1MaxInlineLevel=3";

    private TestLauncher() {}

    /** Writes the script into a folder. */
    public static Path writeTo(Path folder) throws IOException {
        String distribution = System.getProperty("granary.dist");
        return write(folder.resolve("granary-server"), distribution != null ? scriptFor(distribution) : """
                #!/bin/sh
                exec "%s/bin/java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx128m --enable-native-access=ALL-UNNAMED \\
                    --sun-misc-unsafe-memory-access=allow --add-opens=java.base/java.nio=ALL-UNNAMED \\
                    -cp '%s' io.granary.node.Main "$@"
                """.formatted(System.getProperty("java.home"), System.getProperty("java.class.path")));
    }

    /** Writes a script that starts nodes of the last release. */
    public static Path ofLastRelease(Path folder) throws IOException {
        return write(folder.resolve("released-server"), scriptFor(Programs.lastRelease().toString()));
    }

    private static String scriptFor(String distribution) {
        return """
                #!/bin/sh
                export JAVA25_HOME='%s' JAVA_OPTS='%s -Xmx128m'
                exec '%s/bin/granary-server' "$@"
                """.formatted(System.getProperty("java.home"), SHORT_LIFE, distribution);
    }

    private static Path write(Path launcher, String script) throws IOException {
        Files.writeString(launcher, script);
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
        return launcher;
    }
}
