package io.granary.node.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripts on embedded nodes. Their JVM usually lacks the option that allows Granary to use continuations. */
@Tag("system")
class EmbeddedScriptsTest {

    @Test
    void aScriptThatDoesNotEndIsEndedWithTheReason() throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(), "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow",
                "-cp", System.getProperty("java.class.path"), EndlessScriptProgram.class.getName())
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        // this variable would add the options of the tests' own JVM
        builder.environment().remove("JDK_JAVA_OPTIONS");
        Process program = builder.start();
        String replies = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(replies).contains("-ERR Script ended after ", "--add-exports=java.base/jdk.internal.vm=ALL-UNNAMED")
                .endsWith("+PONG\n");
        assertThat(program.waitFor()).isZero();
    }
}
