package io.granary.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.granary.node.kit.TestNode;
import io.granary.persistence.rdb.Crc64;
import io.granary.resp.RequestEncoder;
import io.granary.slots.kit.Connection;
import io.granary.slots.memory.Layouts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts from files with a right checksum and damaged values. */
class SpoiledFilesTest {

    @TempDir
    private Path folder;

    private TestNode start(String... directives) {
        return TestNode.start(Stream.concat(Stream.of("--dir", folder.toString(), "--save", ""), Stream.of(directives))
                .toArray(String[]::new));
    }

    private static String ask(Connection client, String line) {
        return client.cli(line.split(" "));
    }

    @Test
    void aStartNamesTheKeyAndTheWayToLoadTheRest() throws IOException {
        try (TestNode node = start("--rdbcompression", "no"); Connection client = node.connect()) {
            IntStream.range(0, 50).forEach(i -> ask(client, "SET healthy" + i + " value"));
            ask(client, "JSON.SET document $ [\"before\"]");
            ask(client, "HSET hash twin1 a twin2 b");
            ask(client, "RPUSH list needle");
            ask(client, "XADD stream 1 field needle");
            ask(client, "XADD counted 1 marked value");
            String members = IntStream.range(0, 200).mapToObj(i -> " 1.5 " + "m".repeat(1000) + i).collect(Collectors.joining());
            ask(client, "SADD large twin1 twin2" + members);
            ask(client, "ZADD scored" + members);
            ask(client, "SAVE");
        }
        Path file = folder.resolve("dump.rdb");
        byte[] spoiled = Files.readString(file, StandardCharsets.ISO_8859_1).replace("before\"]", "before\"}").replace("twin2", "twin1")
                .replace("\u0086needle", "\u00f8needle").replace("\1\1\u0086marked", "\2\1\u0086marked")
                .replace("m7\0\0\0\0\0\0\u00f8?", "m7\0\0\0\0\0\0\u00f8\177").getBytes(StandardCharsets.ISO_8859_1);
        Files.write(file, spoiled);
        assertThatThrownBy(() -> start("--skip-damaged-values", "yes")).hasMessageContaining("the checksum is wrong");

        int summed = spoiled.length - Long.BYTES;
        ByteBuffer.wrap(spoiled).order(ByteOrder.LITTLE_ENDIAN).putLong(summed, Crc64.update(0, Layouts.nativeCopy(spoiled), 0, summed));
        Files.write(file, spoiled);
        assertThatThrownBy(this::start).hasMessageContainingAll("7 values are damaged", "the key \"", "--skip-damaged-values yes");
        try (TestNode node = start("--skip-damaged-values", "yes"); Connection client = node.connect()) {
            assertThat(ask(client, "DBSIZE")).isEqualTo("(integer) 50");
            for (String key : List.of("document", "hash", "list", "stream", "counted", "large", "scored")) {
                assertThat(node.log()).contains("Cannot load the key \"" + key + "\" in database 0");
            }
            assertThat(ask(client, "SAVE")).isEqualTo("OK");
        }
        assertThat(folder.resolve("dump.rdb.damaged")).hasBinaryContent(spoiled);
    }

    /** With {@code aof-use-rdb-preamble no}, release 0.4.0 has written a damaged document as a RESTORE. */
    @Test
    void anAppendOnlyFileNamesTheKeyOfAWriteThatFails() throws IOException {
        Path files = Files.createDirectory(folder.resolve("appendonlydir"));
        ByteArrayOutputStream base = new ByteArrayOutputStream();
        for (String line : List.of("SET before 1", "RESTORE document 0 \7\0\11\0\0\0\0\0\0\0\0\0", "JSON.SET document $.a 1", "SET z 1")) {
            base.write(RequestEncoder.encode(line.split(" ")));
        }
        Files.write(files.resolve("appendonly.aof.1.base.aof"), base.toByteArray());
        Files.writeString(files.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.base.aof seq 1 type b\n");

        assertThatThrownBy(() -> start("--appendonly", "yes"))
                .hasMessageContainingAll("RESTORE of the key \"document\"", "--skip-damaged-values yes");
        try (TestNode node = start("--appendonly", "yes", "--skip-damaged-values", "yes"); Connection client = node.connect()) {
            assertThat(ask(client, "DBSIZE")).isEqualTo("(integer) 2");
            assertThat(node.log()).contains("RESTORE of the key \"document\"", "JSON.SET of the key \"document\"");
        }
        assertThat(folder.resolve("appendonly.aof.1.base.aof.damaged")).hasBinaryContent(base.toByteArray());
    }

    /** Release 0.4.0 had no limit for the size of a regular expression. */
    @Test
    void aStoredWriteBeyondTheLimitsOfClientsIsNoDamage() throws IOException {
        String path = "$[?(@=~\"" + "[a-z]{1000}|".repeat(11) + "old\")]";
        ByteArrayOutputStream writes = new ByteArrayOutputStream();
        writes.write(RequestEncoder.encode("JSON.SET", "document", "$", "[\"old\",\"new\"]"));
        writes.write(RequestEncoder.encode("JSON.DEL", "document", path));
        Path files = Files.createDirectory(folder.resolve("appendonlydir"));
        Files.write(files.resolve("appendonly.aof.1.base.aof"), writes.toByteArray());
        Files.writeString(files.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.base.aof seq 1 type b\n");

        try (TestNode node = start("--appendonly", "yes"); Connection client = node.connect()) {
            assertThat(client.ask("JSON.GET", "document").text()).isEqualTo("[\"new\"]");
            assertThat(client.cli("JSON.DEL", "document", path)).contains("a regular expression may have a size");
        }
    }

    /** Release 0.4.0 took the name of a new member from the path, without a check. */
    @Test
    void aStoredNameThatIsNotUtf8IsNoDamage() throws IOException {
        String small = "{\"\u00ff\":1}";
        String large = "{\"\\n\u00c3\":\"" + "v".repeat(20_000) + "\"}";
        StringBuilder writes = new StringBuilder();
        for (String line : List.of("JSON.SET small $ {}", "JSON.SET small $[\"\u00ff\"] 1", "JSON.SET large $ " + large)) {
            writes.append("*4\r\n");
            Stream.of(line.split(" ")).forEach(word -> writes.append("$" + word.length() + "\r\n" + word + "\r\n"));
        }
        Path files = Files.createDirectory(folder.resolve("appendonlydir"));
        Files.writeString(files.resolve("appendonly.aof.1.base.aof"), writes, StandardCharsets.ISO_8859_1);
        Files.writeString(files.resolve("appendonly.aof.manifest"), "file appendonly.aof.1.base.aof seq 1 type b\n");
        try (TestNode node = start("--appendonly", "yes"); Connection client = node.connect()) {
            assertThat(ask(client, "SAVE")).isEqualTo("OK");
        }

        try (TestNode node = start(); Connection client = node.connect()) {
            assertThat(client.ask("JSON.GET", "small").text()).isEqualTo(small);
            assertThat(client.ask("JSON.GET", "large").text()).isEqualTo(large);
            assertThat(client.cli("RESTORE", "moved", "0", client.ask("DUMP", "small").text())).isEqualTo("OK");
            assertThat(ask(client, "JSON.SET new $ " + small)).contains("Couldn't parse as UTF-8 string");
            assertThat(ask(client, "JSON.SET small $[\"\u00fe\"] 1")).contains("Couldn't parse as UTF-8 string");
            assertThat(ask(client, "JSON.DEL small $[\"\u00ff\"]")).isEqualTo("(integer) 1");
        }
    }
}
