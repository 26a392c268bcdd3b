package io.granary.node.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.internal.logging.InternalLoggerFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("system")
class LibraryLogsTest {

    /** A provider can be installed only once in a JVM. */
    public static final class Program {

        public static void main(String[] arguments) throws Exception {
            LibraryLogs.install();
            InternalLoggerFactory.getInstance("io.netty.Example").warn("early {}", 1);
            LibraryLogs.writeTo(NodeLog.open(Configuration.initial(), System.out));
            InternalLoggerFactory.getInstance("io.netty.Example").info("hidden");
            LoggerFactory.getLogger("com.zaxxer.hikari.Example").error("hidden");
            Thread.currentThread().setUncaughtExceptionHandler((_, fault) -> System.out.println("reported " + fault.getMessage()));
            ImmediateEventExecutor.INSTANCE.newSucceededFuture("").addListener(_ -> {
                throw new IllegalStateException("a bug");
            });
        }
    }

    @Test
    void onlyWarningsOfNettyReachTheLogAndTheFaultOfAListenerIsReported() throws IOException, InterruptedException {
        Process program = new ProcessBuilder(ProcessHandle.current().info().command().orElseThrow(), "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1", "--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow",
                "-cp", System.getProperty("java.class.path"), Program.class.getName()).redirectErrorStream(true).start();

        assertThat(new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("# early 1", "# An exception was thrown by", "reported a bug").doesNotContain("hidden", "SLF4J");
        assertThat(program.waitFor()).isZero();
    }
}
