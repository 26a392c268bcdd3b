package io.granary.node.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.kit.TestNode;
import io.granary.resp.RequestEncoder;
import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.kit.Connection;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The directive {@code hide-user-data-from-log}. */
class HiddenUserDataTest {

    private static final String HIDE = "hide-user-data-from-log";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final NodeLog log = NodeLog.open(Configuration.of("--" + HIDE, "yes"), out);

    @ParameterizedTest
    @ValueSource(strings = {"yes", "no"})
    void aFailedWriteOfTheAppendOnlyFileNamesItsKeyUnlessItIsHidden(String hide, @TempDir Path folder) throws IOException {
        Path file = Files.write(folder.resolve("appendonly.aof"), RequestEncoder.encode("SET", "session:4111", "text"));
        Files.write(file, RequestEncoder.encode("INCR", "session:4111"), StandardOpenOption.APPEND);
        try (TestNode node = TestNode.start(
                "--dir", folder.toString(), "--appendonly", "yes", "--skip-damaged-values", "yes", "--" + HIDE, hide)) {
            assertThat(node.log()).contains("INCR of the key " + (hide.equals("yes") ? "*redacted*" : "\"session:4111\""));
        }
    }

    @Test
    void configSetHidesValuesAtOnce() {
        try (TestNode node = TestNode.start(); Connection client = Connection.raw(node)) {
            client.ask("RPUSH", "list", "first-card");
            client.ask("DEBUG", "LISTPACK", "list");
            client.configure(HIDE, "yes");
            client.ask("RPUSH", "list", "second-card");
            client.ask("DEBUG", "LISTPACK", "list");
            assertThat(node.log()).contains("first-card", "*redacted*").doesNotContain("second-card");
        }
    }

    @Test
    void quotesInAKeyDoNotEndItsRedaction() {
        byte[] key = "a\"4111'\\4111\n".repeat(20).getBytes(StandardCharsets.UTF_8);
        log.warning("the key " + DamagedKeys.shown(MemorySegment.ofArray(key), 0, key.length) + " is damaged");
        log.notice("at key 'a'4111', a length is wrong");
        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("the key *redacted* is damaged", "at key *redacted*, a length is wrong").doesNotContain("'", "\"");
    }

    @Test
    void aCrashReportKeepsTheTypesAndStacksOfExceptionsButNotTheirMessages() {
        Exception fault = new IllegalStateException("card-one", new NumberFormatException("card-two"));
        fault.addSuppressed(new IOException("card-three"));
        log.warning("fault", fault);
        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("IllegalStateException", "NumberFormatException", "HiddenUserDataTest.aCrashReport").doesNotContain("card-");
    }
}
