package io.granary.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.LiveServer.Kind;
import io.granary.resp.RequestEncoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Redis does not record its {@code bf-*} and {@code cf-*} directives, so a node refuses a request of Redis that depends on them. */
@Tag("system")
class FilterDefaultsOfRedisTest {

    private static final List<String> UNKNOWN_TO_REDIS = List.of("get", "version");

    @TempDir
    private Path folder;

    private static String encoded(String request) {
        return new String(RequestEncoder.encode(request.split(" ")), StandardCharsets.ISO_8859_1);
    }

    private static ScriptedPrimary primary(List<String> unknownOptions, String stream) {
        String rdb = "REDIS0011\377" + "\0".repeat(8);
        return new ScriptedPrimary(dialogue -> {
            dialogue.untilPsync(unknownOptions);
            dialogue.say("+FULLRESYNC " + ScriptedPrimary.ID + " 0\r\n$" + rdb.length() + "\r\n" + rdb).say(stream).listen();
        });
    }

    private static String capacity(Peer node) {
        return node.ask("BF.INFO", "k", "CAPACITY").items().getFirst().text();
    }

    @ParameterizedTest
    @CsvSource({
        "bf-initial-size, 1000000, BF.ADD k a", "bf-error-rate, 0.001, BF.INSERT k CAPACITY 9 ITEMS a",
        "bf-expansion-factor, 4, BF.RESERVE k 0.1 10", "cf-bucket-size, 1, CF.RESERVE k 2", "cf-initial-size, 64, CF.ADD k a",
        "cf-max-iterations, 5, CF.INSERT k CAPACITY 64 ITEMS a", "cf-expansion-factor, 2, CF.RESERVE k 64 BUCKETSIZE 4"})
    void aReplicaDoesNotCreateAnotherFilterThanRedis(String directive, String value, String request) {
        try (Peer node = Peer.start(Kind.GRANARY, "--" + directive, value);
                ScriptedPrimary primary = primary(UNKNOWN_TO_REDIS, encoded(request))) {
            node.follow(primary.port());
            await().until(() -> node.offset() > 0 || node.log().contains("CRITICAL"));
            assertThat(node.log()).contains("depends on " + directive);
            assertThat(node.offset()).isZero();
        }
    }

    @Test
    void aRequestThatDoesNotDependOnTheDirectivesIsApplied() {
        String stream = encoded("BF.RESERVE k 0.1 10") + encoded("BF.ADD k a") + encoded("CF.RESERVE c 64 BUCKETSIZE 2");
        try (Peer node = Peer.start(Kind.GRANARY, "--bf-initial-size", "500", "--cf-bucket-size", "4");
                ScriptedPrimary primary = primary(UNKNOWN_TO_REDIS, stream)) {
            node.follow(primary.port());
            await().until(() -> node.offset() == stream.length());
            assertThat(capacity(node)).isEqualTo("10");
        }
    }

    @Test
    void aReplicaOfGranaryIgnoresItsOwnDirectives() {
        try (Peer primary = Peer.start(Kind.GRANARY); Peer node = Peer.start(Kind.GRANARY, "--bf-initial-size", "500")) {
            node.follow(primary.port());
            node.awaitLink();
            primary.ask("BF.ADD", "k", "a");
            await().until(() -> node.text("EXISTS", "k").equals("1"));
            assertThat(capacity(node)).isEqualTo("100");
            assertThat(node.log()).doesNotContain("CRITICAL");
        }
    }

    @Test
    void anAppendOnlyFileOfRedisIsRefusedUnlessGranaryHasContinuedIt() throws IOException {
        Path files = Files.createDirectory(folder.resolve("appendonlydir"));
        Files.writeString(files.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.incr.aof seq 1 type i\n");
        Files.writeString(files.resolve("appendonly.aof.1.incr.aof"), encoded("SELECT 0") + encoded("BF.ADD k a"));

        assertThatThrownBy(() -> startWithCapacity("500").close()).hasMessageContaining("depends on bf-initial-size");
        startWithCapacity("100").close();
        try (Peer node = startWithCapacity("500")) {
            assertThat(capacity(node)).isEqualTo("100");
        }
    }

    private Peer startWithCapacity(String capacity) {
        return Peer.start(Kind.GRANARY, "--dir", folder.toString(), "--appendonly", "yes", "--bf-initial-size", capacity);
    }
}
